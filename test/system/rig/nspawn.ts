import { execFile, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import type { ScriptResult } from '../../../local/machines.ts';

/** Boots machines with systemd-nspawn, and runs scripts inside them. */

/** A boot waits for units of `Type=notify`, such as an lnd that has to win its election. */
const bootMs = 180_000;
const statusTimeoutMs = 30_000;
const pollMs = durationMs(100);

/** What systemd-nspawn needs for a machine that runs containers. */
export const forContainers = {
  flags: ['--capability=all', '--system-call-filter=add_key keyctl bpf'],
  // Otherwise the cgroup v1 controllers and the settings of its own network would be read-only.
  env: { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1', SYSTEMD_NSPAWN_API_VFS_WRITABLE: 'network' },
};

export const bootArgv = (options: {
  readonly name: string;
  readonly root: string;
  readonly network: string;
  readonly binds: readonly string[];
}): string[] => [
  ...[
    '--quiet',
    '--register=no',
    '--keep-unit',
    options.network,
    '-M',
    options.name,
    '-D',
    options.root,
    '-b',
  ],
  ...options.binds.map((bind) => `--bind-ro=${bind}`),
];

export const listChildPids = (pid: number): number[] => {
  const file = `/proc/${pid}/task/${pid}/children`;
  return existsSync(file) ? (readFileSync(file, 'utf8').match(/\d+/g) ?? []).map(Number) : [];
};

/** The machine's init is the only child of nspawn. Returns 0 while there is none. */
export const findInitPid = ({ pid = 0 }: ChildProcess): number => listChildPids(pid)[0] ?? 0;

/** Runs a script as root in the machine with this init, as the SSM agent would. */
export const runIn = (
  init: number,
  script: string,
  env: Readonly<Record<string, string>>,
  timeoutMs: number,
): Promise<ScriptResult> => {
  const argv = [
    '-t',
    String(init),
    '-a',
    '/usr/bin/env',
    '-i',
    'PATH=/usr/sbin:/usr/bin:/sbin:/bin',
  ];
  for (const [name, value] of Object.entries(env)) argv.push(`${name}=${value}`);
  return new Promise((resolve) => {
    execFile(
      'nsenter',
      [...argv, '/bin/sh', '-c', script],
      { timeout: timeoutMs, killSignal: 'SIGKILL' },
      (error, stdout, stderr) => {
        const exitCode = error === null ? 0 : typeof error.code === 'number' ? error.code : 137;
        resolve({ exitCode, stdout, stderr });
      },
    );
  });
};

/**
 * Returns the pid of its init once systemd reports that it is up.
 * @throws Error if it exits or does not boot in time.
 */
export const waitForBoot = async (
  nspawn: ChildProcess,
  name: string,
  clock: Clock,
): Promise<number> => {
  for (let poll = 0; poll < bootMs / pollMs; poll += 1) {
    if (nspawn.exitCode !== null || nspawn.signalCode !== null) {
      throw new Error(`machine ${name} ended while it booted`);
    }
    const init = findInitPid(nspawn);
    if (
      init > 0 &&
      ['running', 'degraded'].includes(
        (await runIn(init, 'systemctl is-system-running', {}, statusTimeoutMs)).stdout.trim(),
      )
    ) {
      return init;
    }
    await clock.sleep(pollMs);
  }
  throw new Error(`machine ${name} is not up after ${bootMs / 1_000} s`);
};
