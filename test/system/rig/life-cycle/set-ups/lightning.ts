import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { listen } from '../../../../../local/loopback.ts';
import { Guide } from '../../../../support/guide.ts';
import { LightningNet } from '../../../clients/lightning-net.ts';
import { fundedPeer, makeWallet, password } from '../../../clients/lightning.ts';
import { nodeAddress, nodePair } from '../../net.ts';
import { eventually } from '../eventually.ts';
import { type Machine } from '../machine.ts';
import type { SetUp, SetUpOptions } from '../set-up.ts';
import { findOther, startTwin } from '../twin.ts';
import { callLnd, createWitness } from './lightning-witness.ts';

/** The guide's section on Lightning, with real lnd, etcd and btcd. */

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

/** Leads to bitcoind, and to whichever lnd runs. */
const startProxy = (readHeight: () => number): Promise<string> =>
  listen(
    createServer(({ url = '' }, response) => {
      const reply =
        url === '/rest/chaininfo.json'
          ? Promise.resolve({ blocks: readHeight() })
          : Promise.any(nodePair.map((name) => callLnd(nodeAddress[name], url)));
      reply.then(
        (body) => response.end(JSON.stringify(body)),
        () => response.writeHead(502).end(),
      );
    }),
  );

export const startLightning = async ({ installation, operator }: SetUpOptions): Promise<SetUp> => {
  const net = new LightningNet();
  await net.start(() => undefined);
  const peer = await fundedPeer(net);
  let height = Number(await net.btcctl('getblockcount'));
  setInterval(() => void net.btcctl('generate', '1').then(() => (height += 1)), blockMs);
  const east = await startProxy(() => height);
  const guide = Guide.read('docs/guides/lightning.md');
  guide.substitute({
    // etcd signs its own certificate here.
    'etcd.internal:2379': `${net.etcd}\ndb.etcd.insecure_skip_verify=true`,
    'https://east.example.com': east,
    'https://west.example.com': await startProxy(() => height),
    ETCD_CLUSTER_ID: await net.clusterId(),
  });
  const shown = guide.block('Configure lnd', 'ini');
  const certificates = join(net.folder, 'etcd/fixtures/client');
  await makeWallet(await net.node('wallet', shown.replaceAll('/etc/lnd/etcd', certificates)));
  const configure = async (machine: Machine, key?: string): Promise<void> => {
    const own = key ? shown.replace(guardedFile, passwordFile) : shown;
    const lines = [own.replace('amber', machine.name), ...net.listSettings('/etc/lnd/btcd.cert')];
    machine.write(`${home}/lnd.conf`, `${lines.join('\n')}\nrestlisten=${machine.address}:8080\n`);
    if (key) machine.write(passwordFile, key, 0o600);
    await machine.type('chown -R lnd: /home/lnd /etc/lnd');
  };
  const witness = createWitness(peer);
  /** A second lnd runs on an old copy of etcd, and publishes that state. Each must be noticed. */
  const signTwice: SetUp['signTwice'] = async (holder, machines) => {
    const other = findOther(holder, machines);
    const copy = await net.copyOfEtcd();
    await eventually(() => witness.pay(holder));
    other.forward(`https://${copy}`);
    await configure(other, password);
    const conf = other.read(`${home}/lnd.conf`).replace(net.etcd, copy);
    other.write(`${home}/lnd.conf`, conf.replace('election=true', 'election=false'));
    await startTwin(other, unit);
    await eventually(async () => assert(await witness.countConflicts(), 'two lnd go unnoticed'));
    assert.equal(await witness.countLostChannels(), 0);
    const channel = "$(lncli listchannels | jq -r '.channels[0].channel_point' | tr : ' ')";
    await eventually(() => other.type(`lncli closechannel --force ${channel}`), blockMs);
    await eventually(async () => {
      assert.match(JSON.stringify(await peer.ask('closedchannels')), /BREACH_CLOSE/);
      assert.equal(await witness.countLostChannels(), 1);
    }, blockMs);
  };
  const scripts = {
    lncli: `/opt/lncli --lnddir=${home} --network=simnet --no-macaroons "$@"`,
    'bitcoin-cli': `curl -sSf ${east}/rest/chaininfo.json`,
  };
  const examples = join(installation, 'lib/node_modules/baton-failover/chains/systemd/examples');
  return {
    ...names,
    ...witness,
    signTwice,
    binds: [
      [`${net.bin.lnd}/lnd`, names.program],
      [`${net.bin.lnd}/lncli`, '/opt/lncli'],
      [`${net.bin.etcd}/etcdctl`, '/usr/bin/etcdctl'],
      [join(net.folder, 'btcd.cert'), '/opt/btcd.cert'],
      [examples, '/usr/local/lib/baton'],
    ],
    isDaemon: true,
    writeFiles: () => {
      operator.write('validators.yaml', guide.block('Write the files', 'yaml'));
      operator.write('guards/ln-1.json', guide.file('guards/ln-1.json'));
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
