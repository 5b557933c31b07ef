import { lchownSync } from 'node:fs';
import {
  addMs,
  durationMs,
  elapsedMs,
  type Clock,
  type DurationMs,
  type MonotonicMs,
} from '../../../core/safety/time.ts';
import { runCommand } from '../../../adapters/os/commands.ts';
import type { Activation, DriverOptions } from '../../interface/node/driver.ts';
import { NotReadyError } from '../../../core/guard/distress.ts';

/**
 * Building blocks for drivers: the node's systemd, programs and folders. The guard passes real
 * adapters, and tests pass fakes.
 */

/**
 * A unit and everything that it launches. `isDown` is true only if systemd reports the unit down
 * and none of its processes or containers is known to run (guard/unit/validator-unit.ts).
 */
export interface Units {
  start(unit: string): Promise<boolean>;
  stop(unit: string): Promise<void>;
  kill(unit: string): Promise<void>;
  isDown(unit: string): Promise<boolean>;
  property(unit: string, name: string): Promise<string>;
  properties(unit: string, names: readonly string[]): Promise<ReadonlyMap<string, string>>;
}

/**
 * Runs a program without a shell, with limits on time and output. Never rejects. `input` is its
 * standard input: keys are passed there, not in files.
 */
export type RunProgram = (
  argv: readonly string[],
  options: { timeoutMs: number; input?: Buffer },
) => Promise<{ readonly exitCode: number; readonly stdout: string }>;

export interface NodeDeps extends Pick<DriverOptions, 'readLaunch'> {
  readonly unit: string;
  readonly stopMs: DurationMs;
  readonly paths: { readonly keyDir: string; readonly stateDir: string };
  readonly clock: Clock;
  readonly units: Units;
  readonly run: RunProgram;
  readonly startsWithoutKey: () => boolean;
  /**
   * Deletes the stored watermark, which would be mistaken for exact while the daemon signs on its
   * own.
   */
  readonly clearWatermark: () => void;
}

export const buildNodeDeps = ({
  config,
  state,
  clock,
  systemctl,
  run = runCommand,
  startsWithoutKey = () => false,
  readLaunch,
}: Omit<DriverOptions, 'maySign'>): NodeDeps => ({
  unit: config.unit,
  stopMs: config.timing.stopMs,
  paths: config.paths,
  clock,
  units: systemctl,
  run,
  startsWithoutKey,
  readLaunch,
  clearWatermark: () => {
    state.remove();
  },
});

/** The user that the unit runs as; null if it cannot be determined. */
export const findUnitUser = async ({
  unit,
  units,
  run,
  stopMs,
}: Pick<NodeDeps, 'unit' | 'units' | 'run' | 'stopMs'>): Promise<{
  uid: number;
  gid: number;
} | null> => {
  const name = await units.property(unit, 'User');
  const user = name === '' ? 'root' : name;
  const [uid, gid] = await Promise.all(
    ['-u', '-g'].map(async (flag) =>
      (await run(['id', flag, user], { timeoutMs: stopMs })).stdout.trim(),
    ),
  );
  return /^\d+$/.test(uid ?? '') && /^\d+$/.test(gid ?? '')
    ? { uid: Number(uid), gid: Number(gid) }
    : null;
};

/** Makes the node's user the owner, so that only that user and root can read the files. */
export const chownToUser = (
  user: { uid: number; gid: number } | null,
  ...paths: readonly string[]
): void => {
  if (user === null) return;
  for (const path of paths) lchownSync(path, user.uid, user.gid);
};

const pollMs = durationMs(50);
/** Matches how long the guard waits for a stop that overruns `stopMs`. */
const stopOverrunFactor = 4;

/**
 * Stops the unit, and kills what remains after half of `stopMs`.
 * @throws if systemd does not report it down.
 */
export const ensureStopped = async ({
  unit,
  units,
  stopMs,
  clock,
}: Pick<NodeDeps, 'unit' | 'stopMs' | 'clock'> & {
  readonly units: Pick<Units, 'stop' | 'kill' | 'isDown'>;
}): Promise<void> => {
  const startedMs = clock.monotonicMs();
  if (await units.isDown(unit)) return;
  await Promise.race([units.stop(unit), clock.sleep(durationMs(stopMs / 2))]);
  if (!(await units.isDown(unit))) {
    await units.kill(unit);
    // systemd may restart a killed unit. Only a stop keeps it down.
    await Promise.race([units.stop(unit), clock.sleep(durationMs(stopMs / 2))]);
  }
  while (
    !(await units.isDown(unit)) &&
    elapsedMs(startedMs, clock.monotonicMs()) < stopMs * stopOverrunFactor
  ) {
    if (elapsedMs(startedMs, clock.monotonicMs()) > stopMs) await units.kill(unit);
    await clock.sleep(pollMs);
  }
  if (!(await units.isDown(unit))) throw new Error(`${unit} did not stop`);
};

/**
 * The starting watermark for a daemon that signs on its own, in a term that an earlier guard on
 * this node already activated. The daemon may have signed up to the head, and a power cut may have
 * erased its record, so it starts above the head plus a margin. That value is computed once, or
 * else each retry would move it.
 */
export class RestartWatermark {
  readonly #margin: number;
  #cached: { readonly term: number | undefined; readonly slot: number } | null = null;

  /** @param margin how far the daemon may have been ahead of the head that its node reports now. */
  constructor(margin: number) {
    this.#margin = margin;
  }

  /**
   * The height or slot that the chain must pass.
   * @param readHead called only if the head is needed.
   */
  async resolve(
    { floor, isResumed, term }: Pick<Activation, 'floor' | 'isResumed' | 'term'>,
    readHead: () => Promise<number>,
  ): Promise<number> {
    if (floor.kind !== 'slot')
      throw new Error(`the starting watermark is of kind ${floor.kind}: expected a height`);
    if (isResumed !== true) return floor.slot;
    if (this.#cached === null || this.#cached.term !== term) {
      this.#cached = { term, slot: (await readHead()) + this.#margin };
    }
    return Math.max(floor.slot, this.#cached.slot);
  }
}

/** A client has no gate that closes at once, so an activation calls this between its steps. */
export const throwIfClosing = (isClosing: boolean): void => {
  if (isClosing) throw new Error('the gate closed before the activation finished');
};

const maxWaitMs = 30_000;

/**
 * Keeps a daemon whose last duty is unknown down for a while after its guard starts. By then,
 * anything that it signed earlier is too old to conflict.
 */
export class StartupDelay {
  readonly #clock: Clock;
  readonly #endMs: MonotonicMs;

  constructor(clock: Clock, lengthMs: DurationMs) {
    this.#clock = clock;
    this.#endMs = addMs(clock.monotonicMs(), lengthMs);
  }

  /**
   * @throws Error if the delay outlasts the time allowed for an action. The next lease read
   * retries.
   */
  async wait(requireOpening: () => void, signal: AbortSignal): Promise<void> {
    const clock = this.#clock;
    const leftMs = (): number => this.#endMs - clock.monotonicMs();
    const ended = await pollUntil({ clock, timeoutMs: maxWaitMs, signal }, async () => {
      requireOpening();
      return leftMs() <= 0;
    });
    if (!ended) {
      throw new NotReadyError(
        'Starting',
        `the validator may have signed just before it stopped, so it stays down for another ${Math.ceil(leftMs() / 1_000)} s`,
      );
    }
  }
}

/** Polls until `condition` is true. Returns false on timeout or abort. */
export const pollUntil = async (
  options: { clock: Clock; timeoutMs: number; signal: AbortSignal; intervalMs?: DurationMs },
  condition: () => Promise<boolean>,
): Promise<boolean> => {
  const startedMs = options.clock.monotonicMs();
  while (!options.signal.aborted) {
    if (await condition()) return true;
    if (elapsedMs(startedMs, options.clock.monotonicMs()) >= options.timeoutMs) return false;
    await options.clock.sleep(options.intervalMs ?? pollMs, options.signal).catch(() => undefined);
  }
  return false;
};
