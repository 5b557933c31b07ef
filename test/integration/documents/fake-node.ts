import { spawnSync, type SpawnSyncReturns } from 'node:child_process';
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { getScript } from '../../../local/aws/ssm.ts';
import { formatFacts } from '../../../local/node/facts.ts';
import { loadSsmDocument, makeEnvironment, toScriptResult, type ScriptResult } from './document.ts';

/**
 * The oldest systemd that Baton supports (RHEL 8), those of Debian 11 and 12, and a current
 * version.
 */
export const systemdVersions = [239, 247, 252, 259] as const;
export type SystemdVersion = (typeof systemdVersions)[number];

/**
 * A fake systemctl of the given version. Unit state is kept in files, and failures can be injected.
 * Like the real program, it refuses options that its version lacks, and accepts unambiguous
 * prefixes.
 */
const buildSystemctl = (version: SystemdVersion): string => `#!/bin/sh
state="$BATON_ROOT/state"
refuse() { echo "systemctl: $1" >&2; exit 1; }
since() { [ ${version} -ge "$1" ] || refuse "unrecognized option '$2'"; }
verb='' unit='' property='' value=no
while [ $# -gt 0 ]; do
  case "$1" in
    -p) property=$2; shift ;;
    --property=*) property=\${1#*=} ;;
    -P) since 246 "$1"; property=$2; value=yes; shift ;;
    --value) value=yes ;;
    -s) shift ;;
    --signal=* | --kill-who=* | --no-pager | --no-legend | --no-block | --now | --force | --quiet | -q | --runtime | --full | --lines=*) ;;
    --kill-whom=*) since 252 "$1" ;;
    --what=*) since 243 "$1" ;;
    --legend=*) since 247 "$1" ;;
    --timestamp=*) since 247 "$1" ;;
    --no-warn) since 252 "$1" ;;
    --kill-value=*) since 254 "$1" ;;
    -*) refuse "unrecognized option '$1'" ;;
    *) if [ -z "$verb" ]; then verb=$1; else unit=$1; fi ;;
  esac
  shift
done
print_properties() {
  while read -r line || [ -n "$line" ]; do
    if [ "$value" = yes ]; then printf '%s\\n' "$line"; else printf '%s=%s\\n' "$1" "$line"; fi
  done
}
case "$verb" in
  stop) echo "stop $unit" >> "$state/log"; [ ! -e "$state/$unit.stubborn" ] || exit 1; echo inactive > "$state/$unit.active" ;;
  start) echo active > "$state/$unit.active" ;;
  mask) [ -e "$state/$unit.nomask" ] || [ -e "$BATON_ROOT/etc/systemd/system/$unit" ] || touch "$state/$unit.masked" ;;
  unmask) rm -f "$state/$unit.masked" ;;
  kill)
    echo "kill $unit" >> "$state/log"
    [ ! -e "$state/$unit.unkillable" ] || refuse "Failed to kill unit $unit: Connection timed out"
    [ -e "$state/$unit.immortal" ] || echo failed > "$state/$unit.active" ;;
  is-active) [ "$(cat "$state/$unit.active")" = active ] ;;
  daemon-reload) ;;
  status) cat "$state/$unit.status" ;;
  show) for one in $(echo "$property" | tr ',' ' '); do case "$one" in
      ActiveState) cat "$state/$unit.active" ;;
      TasksCurrent) cat "$state/$unit.tasks" 2>/dev/null || echo '${version < 240 ? '18446744073709551615' : '[not set]'}' ;;
      SubState) cat "$state/$unit.sub" 2>/dev/null || sed 's/^inactive$/dead/' "$state/$unit.active" ;;
      ExecStart) [ -e "$state/$unit.masked" ] || cat "$state/$unit.exec" 2>/dev/null ;;
      LoadState) if [ -e "$state/$unit.masked" ]; then echo masked; else echo loaded; fi ;;
      Transient) if [ -e "$state/$unit.transient" ]; then echo yes; else echo no; fi ;;
      MainPID) cat "$state/$unit.pid" 2>/dev/null || echo 0 ;;
      Job | ControlGroup | Slice) echo ;;
      *) [ -e "$state/$unit.masked" ] || [ ! -e "$state/$unit.properties" ] ||
        while IFS='=' read -r name text; do [ "$name" != "$one" ] || echo "$text"; done < "$state/$unit.properties" ;;
    esac > "$state/shown.$$"; print_properties "$one" < "$state/shown.$$"; done ;;
  *) refuse "Unknown operation $verb." ;;
esac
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
    writeFileSync(join(root, 'bin', 'systemctl'), buildSystemctl(version));
    chmodSync(join(root, 'bin', 'systemctl'), 0o755);
    writeFileSync(
      join(root, 'etc/baton/hub-1.env'),
      formatFacts({ validator: 'hub-1', unit: 'x.service', standbyRuns: false }),
    );
    writeFileSync(join(root, 'run/baton/hub-1/key'), 'secret', { mode: 0o400 });
    this.state(
      'x.service.exec',
      '{ path=/bin/sleep ; argv[]=/bin/sleep 60 ; ignore_errors=no ; pid=7 }',
    );
    this.state('x.service.active', 'active');
    this.state('baton-guard@hub-1.service.active', 'active');
  }

  state(name: string, content = ''): void {
    writeFileSync(join(this.root, 'state', name), content);
  }

  /** @param service the lines of its `[Service]`, which `systemctl show` then reports. */
  defineUnit(unit: string, service: string): void {
    const shown = service.replaceAll(
      /^(Exec\w+)=((\S+).*)$/gm,
      '$1={ path=$3 ; argv[]=$2 ; ignore_errors=no ; pid=0 }',
    );
    this.state(`${unit}.exec`, /^ExecStart=(.*)$/m.exec(shown)?.[1]);
    this.state(`${unit}.properties`, `${shown}\n`);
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
      timeout: 20_000,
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
