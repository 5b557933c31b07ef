import { join } from 'node:path';
import { FakePolkadot, listKeys } from '../../../chains/fakes/polkadot/server.ts';
import { catchUp, sessionKeys } from '../clients/polkadot.ts';
import { blockMs, getHead } from '../clients/timeline.ts';
import {
  formatUnit,
  listLoggedDuties,
  paths,
  startTimeline,
  toMachineUrl,
  unitFile,
  writeTimeline,
  type Site,
  type SiteOptions,
} from '../site.ts';

/** A fake Polkadot node with its keystore under `--base-path`. */

const program = '/usr/local/bin/polkadot';
const basePath = '/srv/polkadot';

const formatNodeUnit = (flags = ''): string =>
  formatUnit(
    'User=polkadot',
    `ExecStart=${program} --validator --base-path ${basePath} --rpc-methods unsafe ${flags}`,
  );

export const toKeyFile = (base: string, key: { type: string; public: string }): string =>
  `${base}/chains/polkadot/keystore/${Buffer.from(key.type).toString('hex')}${key.public.slice(2)}`;

export const createPolkadotSite = async (
  { dir, fakeClient }: SiteOptions,
  mode: 'insert-key' | 'distinct-keys',
): Promise<Site> => {
  const isDistinct = mode === 'distinct-keys';
  let timeline = startTimeline();
  const chain = new FakePolkadot(sessionKeys.amber);
  setInterval(() => catchUp(chain, timeline), blockMs);
  const witness = chain.node({ name: 'witness', keystore: join(dir, 'witness') });
  await witness.start();
  const site: Site = {
    programs: [[fakeClient, program]],
    settings: { [unitFile]: formatNodeUnit() },
    edits: {},
    keyFiles: listKeys(sessionKeys.amber).map((key) => toKeyFile(basePath, key)),
    key: '{}',
    setUp: async (node) => {
      writeTimeline(node, timeline);
      const keys = isDistinct || node.name === 'amber' ? listKeys(sessionKeys[node.name]) : [];
      for (const key of keys) node.write(toKeyFile(basePath, key), JSON.stringify(key.suri), 0o600);
      await node.must(`useradd polkadot && mkdir -p ${basePath} && chown -R polkadot: ${basePath}`);
    },
    getGuardChain: () => {
      const { all, babe } = sessionKeys.amber;
      return {
        kind: 'polkadot',
        mode,
        stash: chain.stash,
        ...(!isDistinct && { sessionKeys: all, babeKey: babe }),
        rpc: 'http://127.0.0.1:9944',
        witness: toMachineUrl(witness.url),
      };
    },
    readHead: async () => getHead(timeline),
    listDuties: listLoggedDuties,
  };
  if (isDistinct) {
    return {
      ...site,
      registerStandby: (nodes) => {
        timeline = { ...timeline, setKeys: { [getHead(timeline) + 20]: sessionKeys.birch } };
        for (const node of nodes) writeTimeline(node, timeline);
      },
    };
  }
  return {
    ...site,
    edits: { [unitFile]: formatNodeUnit(`--keystore-path ${paths.keyDir}`) },
    wrongEdits: [{}],
    key: JSON.stringify({ keys: listKeys(sessionKeys.amber) }),
  };
};
