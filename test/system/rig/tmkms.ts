/** A script that moves a stopped node's key into tmkms, which then dials the node over TCP. */
export const buildTmkmsSetup = (node: {
  readonly home: string;
  readonly chainId: string;
  readonly port: number;
}): string => `
useradd --system --create-home --home-dir /var/lib/tmkms tmkms
cd /var/lib/tmkms
/usr/local/bin/tmkms softsign import ${node.home}/config/priv_validator_key.json consensus.key
rm ${node.home}/config/priv_validator_key.json
head -c 32 /dev/urandom | base64 >identity.key
cat >tmkms.toml <<EOF
[[chain]]
id = "${node.chainId}"
key_format = { type = "cosmos-json" }
state_file = "/var/lib/tmkms/state.json"

[[validator]]
chain_id = "${node.chainId}"
addr = "tcp://127.0.0.1:${node.port}"
secret_key = "/var/lib/tmkms/identity.key"

[[providers.softsign]]
chain_ids = ["${node.chainId}"]
path = "/var/lib/tmkms/consensus.key"
EOF
chown -R tmkms: .
cat >/etc/systemd/system/tmkms.service <<EOF
[Service]
User=tmkms
ExecStart=/usr/local/bin/tmkms start -c /var/lib/tmkms/tmkms.toml
Restart=on-failure

[Install]
WantedBy=multi-user.target
EOF
sed -i 's|^priv_validator_laddr = .*|priv_validator_laddr = "tcp://127.0.0.1:${node.port}"|' ${node.home}/config/config.toml
systemctl enable --now tmkms`;
