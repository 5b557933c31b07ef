import { spawn } from 'node:child_process';
import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '../../adapters/os/clock.ts';
import { durationMs } from '../../core/safety/time.ts';
import { lowerPriority } from '../priority.ts';
import { UnitDefinition } from '../systemd/definition.ts';
import type {
  After,
  ExitStatus,
  Properties,
  Signal,
  SpawnedProcess,
  SpawnRequest,
  SystemdHost,
} from '../systemd/host.ts';

export const unitFolder = 'usr/lib/systemd/system';
/** For masks and drop-ins. */
export const overrideFolder = 'etc/systemd/system';
/** systemd's status for a program that it cannot execute. */
const execFailure = 203;

/** For a file that other processes may read at any time. */
export const replaceFile = (file: string, text: string): void => {
  writeFileSync(`${file}.new`, text);
  renameSync(`${file}.new`, file);
};

/** A negative pid names a process group. */
export const sendSignal = (pid: number, signal: Signal): void => {
  try {
    process.kill(pid, signal);
  } catch {
    // It has already exited.
  }
};

const isMask = (file: string): boolean => existsSync(file) && realpathSync(file) === '/dev/null';

/** Runs the units in a sandbox's folder as real processes. A process group stands for a cgroup. */
export class ProcessHost implements SystemdHost {
  readonly boot = systemClock.epochMs();
  readonly onChange: () => void;
  /** By pid. */
  readonly running = new Map<number, SpawnRequest>();
  readonly #root: string;
  readonly #definitions = new Map<string, UnitDefinition>();

  constructor(root: string, onChange: () => void) {
    this.#root = root;
    this.onChange = onChange;
  }

  readonly after: After = (lengthMs, action) => {
    void systemClock.sleep(durationMs(lengthMs)).then(action);
  };

  nowMs(): number {
    return systemClock.monotonicMs();
  }

  exists(path: string): boolean {
    return existsSync(path);
  }

  reload(): void {
    this.#definitions.clear();
  }

  readUnit(unit: string): UnitDefinition {
    const definition = this.#definitions.get(unit) ?? this.#load(unit);
    this.#definitions.set(unit, definition);
    return definition;
  }

  #load(unit: string): UnitDefinition {
    const override = join(this.#root, overrideFolder, unit);
    const file = [override, join(this.#root, unitFolder, unit)].find(existsSync);
    if (file === undefined) return UnitDefinition.missing;
    if (isMask(file)) return UnitDefinition.masked;
    const folder = `${override}.d`;
    const dropIns = existsSync(folder) ? readdirSync(folder).sort() : [];
    const paths = [file, ...dropIns.map((name) => join(folder, name))];
    return new UnitDefinition(paths.map((path) => ({ path, text: readFileSync(path, 'utf8') })));
  }

  setMask(unit: string, isMasked: boolean): boolean {
    const file = join(this.#root, overrideFolder, unit);
    if (isMasked && !existsSync(file)) symlinkSync('/dev/null', file);
    if (!isMasked && isMask(file)) rmSync(file);
    this.reload();
    return isMask(file) === isMasked;
  }

  /** Nothing may look for these units in the cgroups of the computer that runs the sandbox. */
  getProperties(unit: string): Properties {
    const tasks = [...this.running.values()].filter((request) => request.unit === unit);
    return { TasksCurrent: tasks.length, ControlGroup: '', Slice: '' };
  }

  spawn(request: SpawnRequest): SpawnedProcess {
    const { unit, argv } = request;
    const [program = '', ...args] = argv;
    const log = openSync(join(this.#root, 'log', `${unit}.log`), 'a');
    const child = spawn(program, args, {
      cwd: this.#root,
      env: this.#getEnvironment(unit),
      stdio: ['ignore', log, log],
      detached: true,
    });
    closeSync(log);
    child.once('error', () => request.onExit(execFailure));
    const { pid } = child;
    if (pid === undefined) return { pid: 0, signal: () => undefined };
    const nice = this.readUnit(unit).get('Nice');
    if (nice !== undefined) lowerPriority(pid, Number(nice));
    this.running.set(pid, request);
    this.#savePids();
    child.once('exit', (code, signal) => {
      const status: ExitStatus = signal ?? code ?? 0;
      sendSignal(-pid, 'SIGKILL');
      this.running.delete(pid);
      this.#savePids();
      request.onExit(status);
    });
    return { pid, signal: (name, whom) => sendSignal(whom === 'all' ? -pid : pid, name) };
  }

  #getEnvironment(unit: string): NodeJS.ProcessEnv {
    const definition = this.readUnit(unit);
    const env: NodeJS.ProcessEnv = {
      ...process.env,
      // The sandbox's `systemd-notify` passes it to the supervisor.
      NOTIFY_SOCKET: definition.get('Type') === 'notify' ? unit : undefined,
    };
    for (const assignment of definition.listWords('Environment')) {
      const [name = '', ...value] = assignment.split('=');
      env[name] = value.join('=');
    }
    return env;
  }

  #savePids(): void {
    replaceFile(join(this.#root, 'run', 'pids.json'), JSON.stringify([...this.running.keys()]));
  }
}
