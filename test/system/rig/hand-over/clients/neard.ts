import { homedir } from 'node:os';
import { parseArgs } from 'node:util';
import { FakeNear } from '../../../chains/fakes/near/server.ts';
import { followChain, getHead, openDatabase } from './timeline.ts';

/** `neard run`. Without its key file it follows the chain as no validator. */
export const neard = async (args: string[]): Promise<void> => {
  const { values } = parseArgs({
    args,
    options: { home: { type: 'string', default: `${homedir()}/.near` } },
    allowPositionals: true,
  });
  await openDatabase();
  const chain = new FakeNear();
  chain.height = getHead();
  const node = chain.node({ name: 'local', home: values.home });
  process.on('SIGHUP', () => void node.hangUp());
  await node.start(3030);
  await followChain(async (head) => {
    while (chain.height < head) await chain.tick();
    return chain.produced.splice(0).map(({ height }) => height);
  });
};
