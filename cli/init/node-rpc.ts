import { homedir } from 'node:os';
import { join } from 'node:path';
import { parse as parseToml } from 'smol-toml';
import { z } from 'zod';
import { readClientFile } from '../../adapters/os/client-files.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';

/** The address at which a guard reaches its own node. */

const rpcSettings = z.object({ rpc: z.object({ laddr: z.string().startsWith('tcp://') }) });

/** Takes a port, a URL, or a listen address such as `tcp://0.0.0.0:14957`. */
export const toRpcUrl = (text: string): string => {
  const [, host = '', port] = /^(?:tcp:\/\/)?(?:([^/,]*):)?(\d+)(?:,.*)?$/.exec(text) ?? [];
  if (port === undefined) return text;
  return `http://${['', '0.0.0.0', '[::]'].includes(host) ? '127.0.0.1' : host}:${port}`;
};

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
