import { execFile } from 'node:child_process';
import { cgroupsEmpty, getCgroupPaths } from './cgroup.ts';

export interface CommandResult {
  readonly exitCode: number;
  readonly stdout: string;
}

const maxOutputBytes = 65_536;
/**
 * Hidden from child processes. With the first two, a child could feed the guard's watchdog, and
 * with the AWS ones it could act as the node.
 */
const privateVariables = /^(NOTIFY_SOCKET|WATCHDOG_|AWS_)/;

const environment = (extra: Readonly<Record<string, string>> | undefined): NodeJS.ProcessEnv => ({
  ...Object.fromEntries(
    Object.entries(process.env).filter(([name]) => !privateVariables.test(name)),
  ),
  ...extra,
});

const getExitCode = (error: { readonly code?: unknown } | null): number => {
  if (error === null) return 0;
  return typeof error.code === 'number' ? error.code : 127;
};

/**
 * Runs a program without a shell, with limits on time and output. Never rejects: a program that
 * cannot start, or is killed, has exit code 127.
 * @param options.input its standard input, which is then closed. Secrets go here, never into
 * arguments or files.
 */
export const runCommand = (
  argv: readonly string[],
  options: {
    timeoutMs: number;
    env?: Readonly<Record<string, string>>;
    input?: Buffer;
    maxOutputBytes?: number;
    /** Appends its standard error to `stdout` if it fails. */
    includesErrors?: boolean;
    signal?: AbortSignal | undefined;
  },
): Promise<CommandResult> =>
  new Promise((resolve) => {
    const [program = '', ...args] = argv;
    // Zero would mean no timeout.
    const timeout = Math.max(1, Math.ceil(options.timeoutMs));
    const child = execFile(
      program,
      args,
      {
        timeout,
        killSignal: 'SIGKILL',
        maxBuffer: options.maxOutputBytes ?? maxOutputBytes,
        env: environment(options.env),
        signal: options.signal,
      },
      (error, stdout, stderr) => {
        const errors = error !== null && options.includesErrors === true ? stderr : '';
        resolve({ exitCode: getExitCode(error), stdout: stdout + errors });
      },
    );
    // A program may exit without reading its input. Only its exit code matters.
    child.stdin?.on('error', () => undefined);
    child.stdin?.end(options.input ?? '');
  });

/** Returns true only if none of these cgroups has a process. */
export type CgroupsEmpty = (paths: readonly string[]) => boolean;

// The last value is what systemd before version 240 prints for "none".
const noTasks: readonly string[] = ['0', '[not set]', '18446744073709551615'];
// Between two Restart= attempts, systemd also reports a unit as inactive. Only the substate shows
// that it stays down.
const stoppedSubStates: readonly string[] = ['dead', 'failed', 'dead-resources-pinned'];

/** The properties that show whether a unit is down. */
const downProperties = [
  'LoadState',
  'ActiveState',
  'SubState',
  'Job',
  'TasksCurrent',
  'ControlGroup',
  'Slice',
] as const;

/** Parses the `Name=value` lines of `systemctl show`. */
export const parseProperties = (stdout: string): ReadonlyMap<string, string> =>
  new Map(
    stdout
      .split('\n')
      .filter((line) => line.includes('='))
      .map((line) => [line.slice(0, line.indexOf('=')), line.slice(line.indexOf('=') + 1).trim()]),
  );

/**
 * True only if systemd reports that the unit is down and stays down, and none of its processes is
 * running. A missing property counts as not down.
 */
export const isUnitDown = (
  unit: string,
  properties: ReadonlyMap<string, string>,
  areEmpty: CgroupsEmpty,
): boolean => {
  // A unit that systemd does not know may be misnamed, with the validator running under another
  // name.
  if (!['loaded', 'masked'].includes(properties.get('LoadState') ?? '')) return false;
  if (!['inactive', 'failed'].includes(properties.get('ActiveState') ?? '')) return false;
  if (!stoppedSubStates.includes(properties.get('SubState') ?? '')) return false;
  if (!['', '0'].includes(properties.get('Job') ?? 'unknown')) return false;
  const tasks = properties.get('TasksCurrent') ?? 'unknown';
  if (!noTasks.includes(tasks)) return false;
  // A running unit also shows "[not set]" if task accounting is off, so check the cgroups directly.
  return (
    tasks === '0' ||
    areEmpty(
      getCgroupPaths(unit, {
        controlGroup: properties.get('ControlGroup') ?? '',
        slice: properties.get('Slice') ?? '',
      }),
    )
  );
};

/** The processes in the tree that `systemctl status` draws, with or without Unicode. */
export const parseCommandLines = (status: string): string[] =>
  [...status.matchAll(/^[ │|]*(?:[├└]─|[|`]-) *\d+ (.+)$/gm)].map(([, line = '']) => line);

/** Older systemd versions print this for a unit without a user. */
const noUid = 4_294_967_295;

/** Queries and controls units through `systemctl`. A property that cannot be read is `unknown`. */
export class Systemctl {
  readonly #timeoutMs: number;
  readonly #cgroupsEmpty: CgroupsEmpty;
  readonly #run: typeof runCommand;

  constructor(options: {
    timeoutMs: number;
    cgroupsEmpty?: CgroupsEmpty;
    run?: typeof runCommand;
  }) {
    this.#run = options.run ?? runCommand;
    this.#timeoutMs = options.timeoutMs;
    this.#cgroupsEmpty = options.cgroupsEmpty ?? cgroupsEmpty;
  }

  async property(unit: string, name: string): Promise<string> {
    return (await this.properties(unit, [name])).get(name) ?? 'unknown';
  }

  /** Empty if systemd does not respond. */
  async properties(unit: string, names: readonly string[]): Promise<ReadonlyMap<string, string>> {
    return parseProperties(await this.show(unit, names));
  }

  /** The raw output, in which a property may have several lines. */
  async show(unit: string, names: readonly string[]): Promise<string> {
    const { exitCode, stdout } = await this.#run(
      ['systemctl', 'show', '-p', names.join(','), unit],
      { timeoutMs: this.#timeoutMs },
    );
    return exitCode === 0 ? stdout : '';
  }

  /**
   * The uid that the unit runs as. Null if systemd does not respond, or if the unit has a user but
   * is not running.
   */
  async uid(unit: string): Promise<number | null> {
    const properties = await this.properties(unit, ['User', 'UID']);
    const uid = Number.parseInt(properties.get('UID') ?? '', 10);
    if (uid < noUid) return uid;
    return ['', 'root', '0'].includes(properties.get('User') ?? 'unknown') ? 0 : null;
  }

  /**
   * The command lines of the unit's processes. They come from systemd, because the guard cannot see
   * them in /proc.
   */
  async commandLines(unit: string): Promise<string[]> {
    const argv = ['systemctl', 'status', '--full', '--no-pager', '--lines=0', unit];
    return parseCommandLines((await this.#run(argv, { timeoutMs: this.#timeoutMs })).stdout);
  }

  /** Only queues the start, because a unit may take minutes to become active. */
  async start(unit: string): Promise<boolean> {
    const argv = ['systemctl', 'start', '--no-block', unit];
    return (await this.#run(argv, { timeoutMs: this.#timeoutMs })).exitCode === 0;
  }

  async stop(unit: string): Promise<void> {
    await this.#run(['systemctl', 'stop', unit], { timeoutMs: this.#timeoutMs });
  }

  /**
   * Restarts the unit if it is running. This is a single systemd job, so it completes even if the
   * caller exits first.
   */
  async restart(unit: string): Promise<boolean> {
    return (
      (await this.#run(['systemctl', 'try-restart', unit], { timeoutMs: this.#timeoutMs }))
        .exitCode === 0
    );
  }

  /**
   * Sends SIGKILL to all of the unit's processes. That is the default, and the explicit option has
   * another name before systemd 252. Use `isDown` to verify the result.
   */
  async kill(unit: string): Promise<void> {
    await this.#run(['systemctl', 'kill', '--signal=SIGKILL', unit], {
      timeoutMs: this.#timeoutMs,
    });
  }

  /** True only if systemd reports the unit down and none of its processes is running. */
  async isDown(unit: string): Promise<boolean> {
    return isUnitDown(unit, await this.properties(unit, downProperties), this.#cgroupsEmpty);
  }
}
