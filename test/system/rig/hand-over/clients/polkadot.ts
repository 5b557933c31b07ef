import { homedir, hostname } from 'node:os';
import { parseArgs } from 'node:util';
import { createSessionKeys, FakePolkadot } from '../../../chains/fakes/polkadot/server.ts';
import { deriveSessionKeys } from '../../../chains/fakes/polkadot/session-keys.ts';
import { followChain, getHead, openDatabase, readTimeline, type Timeline } from './timeline.ts';

export const sessionKeys = { amber: deriveSessionKeys(), birch: createSessionKeys('birch') };

export const catchUp = (chain: FakePolkadot, timeline: Timeline): void => {
  while (chain.height < getHead(timeline)) {
    const keys = timeline.setKeys?.[chain.height];
    if (keys) chain.setKeys(keys);
    chain.tick();
  }
};

/** `polkadot`. It does not start if it cannot create its keystore. */
export const polkadot = async (args: string[]): Promise<void> => {
  const { values } = parseArgs({
    args,
    options: {
      validator: { type: 'boolean', default: false },
      'base-path': { type: 'string', default: `${homedir()}/.local/share/polkadot` },
      'keystore-path': { type: 'string' },
      'rpc-methods': { type: 'string' },
    },
  });
  await openDatabase();
  const chain = new FakePolkadot(sessionKeys.amber);
  catchUp(chain, readTimeline());
  const keystore = values['keystore-path'] ?? `${values['base-path']}/chains/polkadot/keystore`;
  // The keys that it creates follow from its name.
  const node = chain.node({ name: hostname(), keystore });
  node.authority = values.validator;
  await node.start(9944);
  await followChain(async () => {
    node.readKeystore();
    catchUp(chain, readTimeline());
    return chain.voted.splice(0).map(({ height }) => height);
  });
};
