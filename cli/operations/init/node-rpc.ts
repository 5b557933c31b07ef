import { homedir } from 'node:os';
import { join } from 'node:path';
import { parse as parseToml } from 'smol-toml';
import { z } from 'zod';
import { readClientFile } from '../../../adapters/os/client-files.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { toRpcUrl } from '../../../chains/cometbft/node/node-home.ts';

/** The address at which a guard reaches its own node. */

const rpcSettings = z.object({ rpc: z.object({ laddr: z.string().startsWith('tcp://') }) });

/** Reads CometBFT's config.toml, in case init runs on a node. `gaiad` has its home in ~/.gaia. */
export const findLocalRpc = (unit: string): { file: string; url: string } | undefined => {
  const daemon = unit.replace(/\.service$/, '');
  const named = process.env['DAEMON_HOME'];
  const usual = [daemon, daemon.replace(/d$/, '')].map((name) => join(homedir(), `.${name}`));
  for (const home of named ? [...usual, named] : usual) {
    const file = join(home, 'config', 'config.toml');
    try {
      const settings = rpcSettings.safeParse(parseToml(readClientFile(file) ?? '')).data;
      if (settings) return { file, url: toRpcUrl(settings.rpc.laddr) };
    } catch (error) {
      logFailure(`Reading ${file}`, error);
    }
  }
  return undefined;
};
