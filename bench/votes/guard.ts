import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { estimateWatermark } from '../../core/safety/watermark.ts';
import { listen } from '../../local/loopback.ts';
import { hubKey } from '../../test/support/core.ts';
import { chainId } from '../failover/guard-socket.ts';
import { GuardProcess } from '../guard/guard-process.ts';
import { startStack, waitFor } from '../guard/stack.ts';
import { getSocketPath, type RunningSigner } from './signers.ts';

/** The shipped guard at its default timing, with as much other work as it ever has. */

export const searchedFiles = 2_000;

export interface BusyGuard extends RunningSigner {
  /** Removes the copy of the key, so that the guard searches only every ten minutes again. */
  readonly calmDown: () => Promise<void>;
}

/** @returns a copy of the key, because of which the guard repeats its search as often as it may. */
const writeHome = (home: string, socket: string): string => {
  for (const name of ['config', 'data', 'backup']) mkdirSync(join(home, name), { recursive: true });
  writeFileSync(join(home, 'config', 'config.toml'), `priv_validator_laddr = "${socket}"\n`);
  for (let index = 0; index < searchedFiles; index += 1) {
    const peers = Array.from({ length: 50 }, (_, peer) => ({ id: `${index}-${peer}` }));
    writeFileSync(join(home, 'backup', `addrbook-${index}.json`), JSON.stringify({ peers }));
  }
  const copy = join(home, 'backup', 'priv_validator_key.json');
  writeFileSync(copy, hubKey.file);
  return copy;
};

export const startGuard = async (
  { folder, program }: { readonly folder: string; readonly program: string },
  getHeight: () => number,
): Promise<BusyGuard> => {
  const socket = `unix://${getSocketPath(folder)}`;
  const home = join(folder, 'home');
  const copy = writeHome(home, socket);
  const rpc = createServer((request, response) => {
    const result = { sync_info: { latest_block_height: String(getHeight()), catching_up: false } };
    response.writeHead(request.url === '/status' ? 200 : 404).end(JSON.stringify({ result }));
  });
  const client = {
    chain: { kind: 'cometbft', chainId, publicKey: hubKey.publicKey },
    settings: { socket, rpc: await listen(rpc) },
    key: Buffer.from(hubKey.seed),
  };
  const stack = await startStack(client);
  const command = `/usr/local/bin/gaiad start --home ${home}`;
  const guard = new GuardProcess({ program, folder, client, stack, timing: {}, command });
  await stack.enrol(estimateWatermark(1, { kind: 'consensus' }));
  const seesCopy = async (): Promise<boolean> => (await stack.listKeyFiles()).includes(copy);
  await waitFor('a search that finds the copy', seesCopy);
  return {
    pid: guard.pid,
    stop: () => guard.kill(),
    calmDown: async () => {
      rmSync(copy);
      await waitFor('a search without the copy', async () => !(await seesCopy()));
    },
  };
};
