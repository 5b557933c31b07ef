import { runCommand, type CommandResult } from '../../adapters/os/commands.ts';
import { toTransientUnit } from '../unit/unit-host.ts';
import { findUser } from './user.ts';

/** The machine, as the launch reader queries it. */

export interface LaunchHost {
  /** Returns the output, which is empty if systemd does not respond. */
  readonly systemctl: (...args: string[]) => Promise<string>;
  /** Runs a command as root, outside the guard's sandbox. */
  readonly run: (argv: readonly string[], signal?: AbortSignal) => Promise<CommandResult>;
  readonly findUser: typeof findUser;
  /** Where systemd looks for units. An earlier folder takes precedence. */
  readonly unitFolders: readonly string[];
  /** The folder that holds /home, /var and /proc. */
  readonly root: string;
}

const timeoutSeconds = 10;
const limits = { timeoutMs: timeoutSeconds * 1_000, maxOutputBytes: 16 * 1024 * 1024 };

/** The command goes through standard input, because systemd logs arguments, and they hold secrets. */
const runOutsideSandbox: LaunchHost['run'] = (argv, signal) =>
  runCommand(
    toTransientUnit(
      ['xargs', '--null', '--exit', 'timeout', '--signal=KILL', String(timeoutSeconds)],
      [`RuntimeMaxSec=${timeoutSeconds}`],
    ),
    { ...limits, signal, input: Buffer.from(argv.map((arg) => `${arg}\0`).join('')) },
  );

export const createLaunchHost = ({ isSandboxed }: { isSandboxed: boolean }): LaunchHost => ({
  systemctl: async (...args) => (await runCommand(['systemctl', ...args], limits)).stdout,
  run: isSandboxed ? runOutsideSandbox : (argv, signal) => runCommand(argv, { ...limits, signal }),
  findUser,
  root: '/',
  unitFolders: ['/etc', '/run', '/usr/local/lib', '/usr/lib', '/lib'].map(
    (prefix) => `${prefix}/systemd/system`,
  ),
});
