import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Launches } from '../../../core/guard/launches.ts';
import { monotonicMs } from '../../../core/safety/time.ts';
import type { LaunchHost } from '../../../guard/launch/host.ts';
import { createLaunchReader } from '../../../guard/launch/read-launch.ts';
import { tempDirForTest } from '../temp-dir.ts';

export type Files = Readonly<Record<string, string>>;

/**
 * A folder with the stopped unit `node.service`, which is also the home of the user `sol`. In every
 * text, `/T` stands for that folder.
 */
export const createLaunchSite = (
  overrides: Partial<LaunchHost> = {},
  deadline = new AbortController().signal,
) => {
  const dir = tempDirForTest('launch-');
  const expand = (text: string): string => text.replaceAll(/\/T\b/g, dir);
  const write = (files: Files): void => {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(join(dir, name)), { recursive: true });
      writeFileSync(join(dir, name), expand(text), { mode: 0o755 });
    }
  };
  const homes: Files = { '': '/root', sol: dir, nobody: '/nonexistent' };
  const reader = createLaunchReader(
    {
      systemctl: async (verb) => (verb === 'show' ? 'MainPID=0\n' : ''),
      run: async () => ({ exitCode: 127, stdout: '' }),
      findUser: async (name) => {
        const home = homes[name];
        return home === undefined ? null : { name, home, uid: process.getuid?.() ?? 0, gid: 0 };
      },
      unitFolders: [join(dir, 'etc'), join(dir, 'lib')],
      root: dir,
      ...overrides,
    },
    { monotonicMs: () => monotonicMs(0), timeout: () => deadline },
  );
  return {
    dir,
    expand,
    abbreviate: (text: string): string => text.replaceAll(dir, '/T'),
    write,
    writeUnit: (lines: string): void =>
      write({ 'lib/node.service': `[Service]\nUser=sol\n${lines}\n` }),
    read: (config: { unit?: string; launches?: Launches } = {}) =>
      reader({ unit: 'node.service', ...config }),
  };
};
