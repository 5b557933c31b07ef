import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { getScript } from '../../../local/aws/ssm.ts';
import { formatFacts } from '../../../core/guard/installed-facts.ts';
import { loadSsmDocument, makeEnvironment, toScriptResult, type ScriptResult } from './document.ts';
import { hangMs } from '../../support/wait.ts';

/**
 * The oldest systemd that Baton supports (RHEL 8), those of Debian 11 and 12, and a current
 * version.
 */
export const systemdVersions = [239, 247, 252, 259] as const;
export type SystemdVersion = (typeof systemdVersions)[number];

const worker = new Worker(join(import.meta.dirname, 'systemd-worker.ts'), { execArgv: [] });
const [port] = (await once(worker, 'message')) as [number];
worker.unref();

/** A script calls it dozens of times, and bash opens a socket much sooner than Node starts. */
const buildSystemctl = (root: string, version: SystemdVersion): string => `#!/bin/bash
exec 3<>/dev/tcp/127.0.0.1/${port} || exit 1
IFS=$'\\t'
printf '%s\\t%s\\t%s\\n' '${root}' ${version} "$*" >&3
for part in stdout stderr code; do IFS= read -r -d '' "$part" <&3 || exit 1; done
printf %s "$stdout"
printf %s "$stderr" >&2
exit "$code"
`;

export interface FakeProcess {
  readonly exe: string;
  readonly cmdline?: string;
  readonly cgroup?: string;
  readonly cwd?: string;
  /** Its root folder. */
  readonly top?: string;
  readonly open?: readonly string[];
  /** The pid of another process whose mount namespace it shares. */
  readonly beside?: string;
  /** Gives it its own mount namespace, with these mountinfo lines in addition to the host's. */
  readonly mounts?: readonly string[];
}

const hostMounts: readonly string[] = [
  '22 1 8:1 / / rw - ext4 /dev/sda1 rw',
  '25 22 0:23 / /run rw - tmpfs tmpfs rw',
];

const folders = [
  'bin',
  'state',
  'etc/baton',
  'etc/systemd/system',
  'run/baton/hub-1',
  'var/lib/baton/hub-1',
  'sys/fs/cgroup/systemd',
  'proc/self',
];

/** A fake node on which validator hub-1 runs as x.service and holds its key. */
export class FakeNode {
  readonly root = mkdtempSync(join(tmpdir(), 'doc-'));

  constructor(version: SystemdVersion = 239) {
    const { root } = this;
    for (const folder of folders) mkdirSync(join(root, folder), { recursive: true });
    writeFileSync(join(root, 'sys/fs/cgroup/systemd/cgroup.procs'), '1\n');
    writeFileSync(join(root, 'proc/self/mountinfo'), hostMounts.join('\n'));
    // Shorten the scripts' sleeps, to keep the tests fast.
    writeFileSync(join(root, 'bin', 'sleep'), '#!/bin/sh\nexec /bin/sleep 0.01\n', { mode: 0o755 });
    writeFileSync(join(root, 'bin', 'systemctl'), buildSystemctl(root, version));
    chmodSync(join(root, 'bin', 'systemctl'), 0o755);
    writeFileSync(
      join(root, 'etc/baton/hub-1.env'),
      formatFacts({ validator: 'hub-1', unit: 'x.service', standbyRuns: false }),
    );
    writeFileSync(join(root, 'run/baton/hub-1/key'), 'secret', { mode: 0o400 });
    this.defineUnit('x.service', 'ExecStart=/bin/sleep 60');
    this.defineUnit('baton-guard@hub-1.service', 'ExecStart=/opt/baton/hub-1/current/run');
  }

  /** systemd-worker.ts lists the names that concern a unit. */
  state(name: string, content = ''): void {
    writeFileSync(join(this.root, 'state', name), content);
  }

  /** @param service the lines of its `[Service]`, which `systemctl show` then reports. */
  defineUnit(unit: string, service: string): void {
    this.state(`${unit}.unit`, `[Service]\n${service}`);
  }

  /** Sets the processes in a cgroup, as the kernel would list them. */
  inCgroup(path: string, processes: string): void {
    const folder = join(this.root, 'sys/fs/cgroup/systemd', path);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'cgroup.procs'), processes);
  }

  /** Adds a process to /proc. */
  inProc(pid: string, process: FakeProcess): void {
    const folder = join(this.root, 'proc', pid);
    for (const item of ['fd', 'ns']) mkdirSync(join(folder, item), { recursive: true });
    symlinkSync(process.exe, join(folder, 'exe'));
    symlinkSync(process.cwd ?? '/', join(folder, 'cwd'));
    symlinkSync(process.top ?? '/', join(folder, 'root'));
    symlinkSync(
      process.mounts === undefined ? 'mnt:[1]' : `mnt:[${process.beside ?? pid}]`,
      join(folder, 'ns/mnt'),
    );
    (process.open ?? []).forEach((file, index) => {
      symlinkSync(file, join(folder, 'fd', String(index)));
    });
    writeFileSync(join(folder, 'mountinfo'), [...hostMounts, ...(process.mounts ?? [])].join('\n'));
    writeFileSync(join(folder, 'cmdline'), process.cmdline ?? '');
    writeFileSync(
      join(folder, 'cgroup'),
      process.cgroup ?? '0::/user.slice/user-0.slice/session-1.scope\n',
    );
  }

  /** Sets the Unix sockets in /proc/net/unix. */
  inNet(lines: string): void {
    mkdirSync(join(this.root, 'proc/net'), { recursive: true });
    writeFileSync(join(this.root, 'proc/net/unix'), lines);
  }

  /** Installs a shell script as a program, such as `docker` or `podman`. */
  program(name: string, script: string): string {
    const file = join(this.root, 'bin', name);
    writeFileSync(file, `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    return file;
  }

  runScript(
    script: string,
    variables: Record<string, string>,
    args: readonly string[] = [],
  ): SpawnSyncReturns<string> {
    const env = {
      PATH: [join(this.root, 'bin'), process.env['PATH'] ?? ''].join(delimiter),
      BATON_ROOT: this.root,
      ...variables,
    };
    return spawnSync('/bin/sh', ['-c', script, 'sh', ...args], {
      env,
      encoding: 'utf8',
      timeout: hangMs,
    });
  }

  run(name: string, options: Record<string, string> = {}): ScriptResult {
    const done = this.runScript(
      getScript(loadSsmDocument(name)),
      makeEnvironment('hub-1', options),
    );
    return toScriptResult(done.status, done.stdout);
  }

  remove(): void {
    rmSync(this.root, { recursive: true, force: true });
  }
}
