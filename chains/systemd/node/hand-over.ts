import type { HandOverRules } from '../../interface/node/hand-over.ts';
import { parseNode } from '../config.ts';
import { parseHealth } from './driver.ts';
import { inspectLayout } from './layout.ts';

export const systemdHandOver: HandOverRules = {
  readProgress: async ({ chain, timing }, run) => {
    const { exitCode, stdout } = await run(parseNode(chain).healthCommand, {
      timeoutMs: timing.stopMs,
    });
    return (exitCode === 0 ? parseHealth(stdout) : null) ?? { synced: false, height: null };
  },
  inspectLayout,
  linksKeyFile: true,
};
