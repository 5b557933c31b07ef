import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { listen } from '../../../../../local/loopback.ts';
import { Guide } from '../../../../support/guide.ts';
import { LightningNet } from '../../../clients/lightning-net.ts';
import { fundedPeer, makeWallet, password } from '../../../clients/lightning.ts';
import { nodeAddress } from '../../net.ts';
import { machineIds, type Machine } from '../machine.ts';
import type { SetUp, SetUpOptions, Witness } from '../set-up.ts';

/** The guide's section on Lightning, with real lnd, etcd and btcd. A duty is to accept a payment. */

const names = { validator: 'ln-1', unit: 'lnd.service', program: '/usr/local/bin/lnd' };
const home = '/home/lnd/.lnd';
const passwordFile = '/home/lnd/password';
const guardedFile = '/run/baton/ln-1/key';
const blockMs = 10_000;
/** The guard reports the file within this time. */
const keySearchMs = 15_000;
/** The type, the timeouts and the sandbox are those of lnd's sample. */
const unit = `[Service]
Type=notify
User=lnd
ExecStart=${names.program}
ExecStop=/usr/local/bin/lncli stop
TimeoutStartSec=20min
TimeoutStopSec=1h
Restart=on-failure
RestartSec=1min
ProtectSystem=full
PrivateDevices=true
NoNewPrivileges=true

[Install]
WantedBy=multi-user.target
`;

const callLnd = async (address: string, path: string, body?: object) => {
  const response = await fetch(`http://${address}:8080${path}`, {
    signal: AbortSignal.timeout(body ? 10_000 : 1_500),
    ...(body && { method: 'POST', body: JSON.stringify(body) }),
  });
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()) as Record<string, string>;
};

/** Leads to bitcoind, and to whichever lnd runs. */
const startProxy = (readHeight: () => number): Promise<string> =>
  listen(
    createServer(({ url = '' }, response) => {
      const reply =
        url === '/rest/chaininfo.json'
          ? Promise.resolve({ blocks: readHeight() })
          : Promise.any(Object.values(nodeAddress).map((address) => callLnd(address, url)));
      reply.then(
        (body) => response.end(JSON.stringify(body)),
        () => response.writeHead(502).end(),
      );
    }),
  );

/** The channel's other end, which closes it if it ever sees an old state. */
const createWitness = (peer: Awaited<ReturnType<typeof fundedPeer>>): Witness => {
  let hasChannel = false;
  const pay = async ({ address }: Machine): Promise<void> => {
    const { identity_pubkey: id = '' } = await callLnd(address, '/v1/getinfo');
    const { peers } = await peer.ask<{ peers: { address: string }[] }>('listpeers');
    if (!peers.some((one) => one.address.startsWith(address))) {
      if (peers.length > 0) await peer.ask('disconnect', id);
      await peer.ask('connect', `${id}@${address}:9735`);
    }
    if (!hasChannel) await peer.ask('openchannel', id, '1000000');
    hasChannel = true;
    const invoice = await callLnd(address, '/v1/invoices', { value: 1_000 });
    await peer.ask('payinvoice', '--force', '--json', invoice['payment_request'] ?? '');
  };
  return {
    findSigners: async (machines) => {
      const paid = await Promise.allSettled(machines.map(pay));
      return machines
        .filter((_, index) => paid[index]?.status === 'fulfilled')
        .map(({ name }) => name);
    },
    countConflicts: async () =>
      1 - (await peer.ask<{ channels: unknown[] }>('listchannels')).channels.length,
  };
};

export const startLightning = async ({ installation, operator }: SetUpOptions): Promise<SetUp> => {
  const net = new LightningNet();
  await net.start(() => undefined);
  const peer = await fundedPeer(net);
  let height = Number(await net.btcctl('getblockcount'));
  setInterval(() => void net.btcctl('generate', '1').then(() => (height += 1)), blockMs);
  const east = await startProxy(() => height);
  const guide = Guide.read('docs/guides/other-chains.md');
  guide.substitute({
    // etcd signs its own certificate here.
    'etcd.internal:2379': `${net.etcd}\ndb.etcd.insecure_skip_verify=true`,
    'https://east.example.com': east,
    'https://west.example.com': await startProxy(() => height),
    ETCD_CLUSTER_ID: await net.clusterId(),
  });
  const shown = guide.block('Lightning', 'ini');
  const certificates = join(net.folder, 'etcd/fixtures/client');
  await makeWallet(await net.node('wallet', shown.replaceAll('/etc/lnd/etcd', certificates)));
  const configure = async (machine: Machine, key?: string): Promise<void> => {
    const own = key ? shown.replace(guardedFile, passwordFile) : shown;
    const lines = [own.replace('amber', machine.name), ...net.listSettings('/etc/lnd/btcd.cert')];
    machine.write(`${home}/lnd.conf`, `${lines.join('\n')}\nrestlisten=${machine.address}:8080\n`);
    if (key) machine.write(passwordFile, key, 0o600);
    await machine.type('chown -R lnd: /home/lnd /etc/lnd');
  };
  const scripts = {
    lncli: `/opt/lncli --lnddir=${home} --network=simnet --no-macaroons "$@"`,
    'bitcoin-cli': `curl -sSf ${east}/rest/chaininfo.json`,
  };
  const examples = join(installation, 'lib/node_modules/baton-failover/chains/systemd/examples');
  return {
    ...names,
    ...createWitness(peer),
    binds: [
      [`${net.bin.lnd}/lnd`, names.program],
      [`${net.bin.lnd}/lncli`, '/opt/lncli'],
      [`${net.bin.etcd}/etcdctl`, '/usr/bin/etcdctl'],
      [join(net.folder, 'btcd.cert'), '/opt/btcd.cert'],
      [examples, '/usr/local/lib/baton'],
    ],
    isDaemon: true,
    writeFiles: () => {
      operator.write('validators.yaml', guide.block('Lightning', 'yaml'));
      for (const name of Object.keys(machineIds)) {
        operator.write(`guards/${name}/ln-1.json`, guide.block('Lightning', 'json'));
      }
    },
    installClient: async (machine) => {
      for (const url of [east, `https://${net.etcd}`, `https://${net.rpc}`]) machine.forward(url);
      for (const file of ['cert.pem', 'key.pem']) {
        machine.write(`/etc/lnd/etcd/${file}`, readFileSync(join(certificates, file), 'utf8'));
      }
      for (const [name, line] of Object.entries(scripts)) {
        machine.write(`/usr/local/bin/${name}`, `#!/bin/sh\nexec ${line}\n`, 0o755);
      }
      machine.write(`/etc/systemd/system/${names.unit}`, unit);
      await machine.type('useradd --system --create-home lnd; cp /opt/btcd.cert /etc/lnd');
      await configure(machine, machine.name === 'amber' ? password : undefined);
      if (machine.name === 'amber') await machine.type(`systemctl enable --now ${names.unit}`);
    },
    afterGuard: async (machine) => {
      const keyFile = machine.name === 'amber' ? passwordFile : guardedFile;
      await machine.runInstaller(names, `--key-file ${keyFile}`);
      await sleep(keySearchMs);
    },
    beforeHandOver: (amber) => configure(amber),
    goBack: (holder, key) => operator.handBack(names, holder, () => configure(holder, key)),
  };
};
