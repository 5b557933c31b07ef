import { join } from 'node:path';
import { Guide } from '../../../../support/guide.ts';
import { FakePolkadot, listKeys, sessionBlocks } from '../../../chains/fakes/polkadot/server.ts';
import { sessionKeys } from '../../hand-over/clients/polkadot.ts';
import { getHead } from '../../hand-over/clients/timeline.ts';
import { toMachineUrl, writeTimeline } from '../../hand-over/site.ts';
import { toKeyFile } from '../../hand-over/sites/polkadot.ts';
import type { Machine } from '../machine.ts';
import type { SetUp, SetUpOptions } from '../set-up.ts';
import { copyFiles, findOther, startTwin } from '../twin.ts';
import { FakeNetwork, getFakeClient } from './fake-network.ts';

/** The guide's section on Polkadot, with a fake node in a sandbox like that of its Debian package. */

const names = { validator: 'dot-1', unit: 'polkadot.service', program: '/usr/bin/polkadot' };
const basePath = '/home/polkadot/.local/share/polkadot';
const unit = `[Service]
User=polkadot
EnvironmentFile=-/etc/default/polkadot
ExecStart=${names.program} $POLKADOT_CLI_ARGS
Restart=always
RestartSec=120
ProtectSystem=strict
ReadWritePaths=/home/polkadot
PrivateMounts=true
PrivateUsers=true
NoNewPrivileges=true
UMask=0027

[Install]
WantedBy=multi-user.target
`;

type Keys = ReturnType<typeof listKeys>;

/** Without keys of its own, the node uses the guard's folder. */
const configure = async (machine: Machine, keys?: Keys): Promise<void> => {
  const keystore = keys ? '' : ' --keystore-path /run/baton/dot-1';
  const flags = `--validator --rpc-methods unsafe${keystore}`;
  machine.write('/etc/default/polkadot', `POLKADOT_CLI_ARGS="${flags}"\n`);
  if (!keys) {
    const dropIn = `/etc/systemd/system/${names.unit}.d/override.conf`;
    machine.write(dropIn, '[Service]\nReadWritePaths=-/run/baton/dot-1\n');
  }
  for (const key of keys ?? []) {
    machine.write(toKeyFile(basePath, key), JSON.stringify(key.suri), 0o600);
  }
  await machine.type('chown -R polkadot: /home/polkadot; systemctl daemon-reload');
};

const rotateKeys = async (machine: Machine, stash: string) => {
  const request = { jsonrpc: '2.0', id: 1, method: 'author_rotateKeysWithOwner', params: [stash] };
  const reply = await machine.type(`curl -sS --json '${JSON.stringify(request)}' 127.0.0.1:9944`);
  const { keys, proof } = (JSON.parse(reply) as { result: { keys: string; proof: string } }).result;
  return { all: keys, proof };
};

export const startPolkadot = async (
  { dir, installation, operator }: SetUpOptions,
  mode: 'insert-key' | 'distinct-keys',
): Promise<SetUp> => {
  const isDistinct = mode === 'distinct-keys';
  const chain = new FakePolkadot(sessionKeys.amber);
  const addNode = (name: string) => chain.node({ name, keystore: join(dir, name) });
  const [signer, east, west] = [addNode('signer'), addNode('east'), addNode('west')];
  await Promise.all([east.start(), west.start()]);
  signer.keepAll(sessionKeys.amber);
  const setKeys: Record<number, Awaited<ReturnType<typeof rotateKeys>>> = {};
  const network = new FakeNetwork(chain.height, 3_000, (signers) => {
    const keys = setKeys[chain.height];
    if (keys) chain.setKeys(keys);
    signer.up = signers.length > 0;
    chain.tick();
  });
  const machines: Machine[] = [];
  const registerKeys = async (machine: Machine): Promise<void> => {
    const keys = await rotateKeys(machine, chain.stash);
    signer.keepAll(keys);
    setKeys[getHead(network.timeline) + 1] = keys;
    for (const one of machines) writeTimeline(one, { ...network.timeline, setKeys });
  };
  const guide = Guide.read('docs/guides/other-chains.md');
  guide.substitute({
    'mode: distinct-keys': `mode: ${mode}`,
    '0x91b171bb158e2d3848fa23a9f1c25182fb8e20313b2c1eb49219da7a70ce90c3': chain.genesisHash,
    YOUR_STASH_ADDRESS: `'${chain.stash}'`,
  });
  const { all, babe } = sessionKeys.amber;
  const ownKeys = listKeys(sessionKeys.amber);
  return {
    ...names,
    ...network.getWitness({
      chain: { kind: 'polkadot', mode },
      epochMs: sessionBlocks * network.timeline.blockMs,
    }),
    ...(isDistinct ? { registerKeys } : { beforeHandOver: (amber) => configure(amber) }),
    binds: [[getFakeClient(installation), names.program]],
    sealFlags: '--key-file any.txt --raw',
    writeFiles: () => {
      if (isDistinct) operator.write('any.txt', 'No key moves.');
      return operator.init({
        ...names,
        shown: `${guide.block('Polkadot', 'yaml')}timing: {verifyDeadlineMs: 900000}`,
        vantages: [east.url, west.url],
        guard: {
          witness: toMachineUrl(east.url),
          ...(!isDistinct && { sessionKeys: all, babeKey: babe }),
        },
      });
    },
    installClient: async (machine) => {
      machines.push(machine);
      writeTimeline(machine, network.timeline);
      machine.write(`/usr/lib/systemd/system/${names.unit}`, unit);
      await machine.type('useradd --system --create-home polkadot');
      await configure(machine, machine.name === 'amber' ? ownKeys : []);
      await machine.type(`systemctl enable --now ${names.unit}`);
    },
    afterGuard: async (machine) => {
      if (!isDistinct && machine.name === 'birch') await configure(machine);
    },
    signTwice: (holder, all) => {
      const other = findOther(holder, all);
      copyFiles(holder, other, [basePath, '/etc/default/polkadot']);
      return startTwin(other, unit);
    },
    goBack: (holder, recovered) => {
      const follow = async (): Promise<void> => {
        await configure(holder, []);
        await network.waitForBlocks(11);
      };
      return operator.handBack(names, holder, follow, isDistinct ? undefined : recovered);
    },
  };
};
