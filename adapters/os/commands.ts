import { execFile } from 'node:child_process';
import { cgroupsEmpty, cgroupsOf } from './cgroup.ts';

export interface Ran {
  readonly exitCode: number;
  readonly stdout: string;
}

const maxOutputBytes = 65_536;
/**
 * Not for what the guard runs: with the first two it could feed the guard's watchdog, with the
 * others act as the node.
 */
const ownVariables = /^(NOTIFY_SOCKET|WATCHDOG_|AWS_)/;

const environment = (extra: Readonly<Record<string, string>> | undefined): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => !ownVariables.test(name))),
  ...extra,
});

const exitCodeOf = (error: { readonly code?: unknown } | null): number => {
  if (error === null) return 0;
  return typeof error.code === 'number' ? error.code : 127;
};

/**
 * Runs a program without a shell, bounded in time and output. Never rejects: a program that cannot
 * run, or was killed, has exit code 127.
 * @param options.input its standard input, which it gets the end of: secrets go there, and touch
 * neither arguments nor files.
 */
export const runCommand = (
  argv: readonly string[],
  options: { timeoutMs: number; env?: Readonly<Record<string, string>>; input?: Buffer },
): Promise<Ran> =>
  new Promise((resolve) => {
    const [program = '', ...args] = argv;
    // Zero would be no bound at all.
    const timeout = Math.max(1, Math.ceil(options.timeoutMs));
    const child = execFile(
      program,
      args,
      { timeout, killSignal: 'SIGKILL', maxBuffer: maxOutputBytes, env: environment(options.env) },
      (error, stdout) => {
        const code = exitCodeOf(error);
        resolve({ exitCode: code, stdout });
      },
    );
    // A program that ends without reading its input is judged by its exit code.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(options.input ?? '');
  });

/** Says `true` only when none of these cgroups holds a process. */
export type CgroupsEmpty = (paths: readonly string[]) => boolean;

// A number that systemd prints for "none" in versions before 240.
const noTasks: readonly string[] = ['0', '[not set]', '18446744073709551615'];
// Between two tries of Restart=, systemd calls a unit inactive too: only the substate tells that it
// stays down.
const restingSubStates: readonly string[] = ['dead', 'failed', 'dead-resources-pinned'];

/** What of a unit is asked to tell whether it is down. */
const downProperties = [
  'LoadState',
  'ActiveState',
  'SubState',
  'Job',
  'TasksCurrent',
  'ControlGroup',
  'Slice',
] as const;

/** The lines `Name=value` of `systemctl show`. */
export const readProperties = (stdout: string): ReadonlyMap<string, string> =>
  new Map(
    stdout
      .split('\n')
      .filter((line) => line.includes('='))
      .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1).trim()]),
  );

/**
 * True only when systemd says that the unit is down and stays down, and nothing of it runs. What is
 * not told is not down.
 */
export const isDownBy = (
  unit: string,
  told: ReadonlyMap<string, string>,
  empty: CgroupsEmpty,
): boolean => {
  // A unit that systemd does not know may be a wrong name, and the validator runs under another
  // one.
  if (!['loaded', 'masked'].includes(told.get('LoadState') ?? '')) return false;
  if (!['inactive', 'failed'].includes(told.get('ActiveState') ?? '')) return false;
  if (!restingSubStates.includes(told.get('SubState') ?? '')) return false;
  if (!['', '0'].includes(told.get('Job') ?? 'unknown')) return false;
  const tasks = told.get('TasksCurrent') ?? 'unknown';
  if (!noTasks.includes(tasks)) return false;
  // "[not set]" is also what a running unit has where tasks are not counted: the processes
  // themselves are looked for.
  return (
    tasks === '0' ||
    empty(
      cgroupsOf(unit, {
        controlGroup: told.get('ControlGroup') ?? '',
        slice: told.get('Slice') ?? '',
      }),
    )
  );
};

/** The processes in the tree that `systemctl status` draws, with or without Unicode. */
export const commandLinesIn = (status: string): string[] =>
  [...status.matchAll(/^[ │|]*(?:[├└]─|[|`]-) *\d+ (.+)$/gm)].map(([, line = '']) => line);

/** Older versions print this for a unit without a user. */
const noUid = 4_294_967_295;

/** systemd's view of a unit. Anything that cannot be told is `unknown`. */
export class Systemctl {
  readonly #timeoutMs: number;
  readonly #empty: CgroupsEmpty;
  readonly #run: typeof runCommand;

  constructor(options: {
    timeoutMs: number;
    cgroupsEmpty?: CgroupsEmpty;
    run?: typeof runCommand;
  }) {
    this.#run = options.run ?? runCommand;
    this.#timeoutMs = options.timeoutMs;
    this.#empty = options.cgroupsEmpty ?? cgroupsEmpty;
  }

  async property(unit: string, name: string): Promise<string> {
    return (await this.properties(unit, [name])).get(name) ?? 'unknown';
  }

  /** Empty when systemd gives no answer. */
  async properties(unit: string, names: readonly string[]): Promise<ReadonlyMap<string, string>> {
    return readProperties(await this.show(unit, names));
  }

  /** The same as text, in which a property may have several lines. */
  async show(unit: string, names: readonly string[]): Promise<string> {
    const { exitCode, stdout } = await this.#run(
      ['systemctl', 'show', '-p', names.join(','), unit],
      { timeoutMs: this.#timeoutMs },
    );
    return exitCode === 0 ? stdout : '';
  }

  /**
   * The user that the unit runs as. Null when systemd gives no answer, or the unit has a user and
   * does not run.
   */
  async uid(unit: string): Promise<number | null> {
    const told = await this.properties(unit, ['User', 'UID']);
    const uid = Number.parseInt(told.get('UID') ?? '', 10);
    if (uid < noUid) return uid;
    return ['', 'root', '0'].includes(told.get('User') ?? 'unknown') ? 0 : null;
  }

  /** Of the processes in the unit. systemd tells them, because the guard cannot see into /proc. */
  async commandLines(unit: string): Promise<string[]> {
    const argv = ['systemctl', 'status', '--full', '--no-pager', '--lines=0', unit];
    return commandLinesIn((await this.#run(argv, { timeoutMs: this.#timeoutMs })).stdout);
  }

  async start(unit: string): Promise<boolean> {
    return (
      (await this.#run(['systemctl', 'start', unit], { timeoutMs: this.#timeoutMs })).exitCode === 0
    );
  }

  async stop(unit: string): Promise<void> {
    await this.#run(['systemctl', 'stop', unit], { timeoutMs: this.#timeoutMs });
  }

  /**
   * Starts it anew when it runs. One job of systemd: whoever asked may go away before the unit is
   * up again.
   */
  async restart(unit: string): Promise<boolean> {
    return (
      (await this.#run(['systemctl', 'try-restart', unit], { timeoutMs: this.#timeoutMs }))
        .exitCode === 0
    );
  }

  /**
   * SIGKILL to all of its processes: the option that says so has another name before systemd 252,
   * and is not needed. Whether they are gone `isDown` tells.
   */
  async kill(unit: string): Promise<void> {
    await this.#run(['systemctl', 'kill', '--signal=SIGKILL', unit], {
      timeoutMs: this.#timeoutMs,
    });
  }

  /** True only when systemd says that the unit is down and nothing of it runs. */
  async isDown(unit: string): Promise<boolean> {
    return isDownBy(unit, await this.properties(unit, downProperties), this.#empty);
  }
}
