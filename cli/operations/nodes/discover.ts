import * as z from 'zod';
import type { ChainConfig } from '../../../core/config/config.ts';
import { discovery, discoveryQuery, type Discovery } from '../../../core/guard/discovery.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { quoteForShell } from '../../io/shell.ts';
import type { ScriptOptions, SshHost } from '../ssh/host.ts';
import type { Ejected } from './ejected.ts';
import { setupFailed } from './step.ts';

/** Runs the guard's discovery over SSH, on a machine that has no guard yet. */

export interface DiscoverDeps {
  readonly ejected: Pick<Ejected, 'runtime' | 'discoveryScript' | 'gzippedGuard' | 'nodeArchive'>;
  readonly progress: (line: string) => void;
}

const reply = discovery.or(z.object({ needsNode: z.string().regex(/^\w{1,20}$/) }));
const discoveryMs = 300_000;
const uploadMs = 1_800_000;

/**
 * Leaves nothing on the machine, except Node if it had none.
 * @throws BatonError SetupFailed.
 */
export const discoverNode = async (
  host: SshHost,
  chain: ChainConfig,
  { ejected, progress }: DiscoverDeps,
): Promise<Discovery> => {
  const { runtime } = ejected;
  const runScript = (args: readonly string[], options: ScriptOptions): Promise<Buffer> =>
    host.run(`set -- ${args.map(quoteForShell).join(' ')}\n${ejected.discoveryScript()}`, options);
  const query = JSON.stringify(discoveryQuery.parse(chain));
  const input = ejected.gzippedGuard();
  const ask = async (): Promise<z.infer<typeof reply> | undefined> => {
    const options = { action: 'inspecting the machine', input, timeoutMs: discoveryMs };
    return tryParseJson(reply, String(await runScript(['run', runtime, query], options)));
  };

  let found = await ask();
  if (found && 'needsNode' in found) {
    progress(`Copying Node, which the guard needs, to /opt/baton on ${host.destination}.`);
    await runScript(['add-node', runtime], {
      action: 'unpacking Node',
      input: await ejected.nodeArchive(found.needsNode),
      timeoutMs: uploadMs,
    });
    found = await ask();
  }
  if (found && 'units' in found) return found;
  throw setupFailed(
    `inspecting the machine on ${host.destination} gave no valid result`,
    'Check that its login scripts print nothing after a command has begun.',
  );
};
