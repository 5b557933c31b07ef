import { RoundCache } from '../../chains/index.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import { isSameReport, type ReportName } from '../../core/watch/holder-word.ts';
import { judgeSample } from '../../core/watch/verdict.ts';
import type { Deps } from '../middleware/deps.ts';
import type { JudgedLook } from './look-again.ts';
import { lookCloser } from './look-closer.ts';
import { resume, unwatched, watchOne, type Watched, type WatchNeeds } from './watch-round.ts';

const listenMs = 250;
/** Closer looks share no answers, so more of them would crowd the rounds out at the vantages. */
const mostDoubts = 10;

const hasMissed = ({ state, samples, kept }: Watched): boolean => {
  const last = samples.at(-1);
  if (state !== 'suspect' || !last || !kept) return false;
  return judgeSample(last, kept.config.policy.verdict) === 'failing';
};

interface WatchingOptions {
  readonly vantage: string;
  /** False when the next watcher has taken over. */
  readonly isOurs: () => Promise<boolean>;
  /** Configurations that were read already. */
  readonly kept?: ReadonlyMap<ValidatorId, Watched['kept']>;
}

/**
 * All validators of one watcher, round after round. None waits for another: whose look takes longer
 * than a round is left out of the next.
 */
export class Watching {
  readonly started: ExecutionName[] = [];
  readonly #deps: Pick<Deps, WatchNeeds>;
  readonly #options: WatchingOptions;
  #fleet: readonly ValidatorId[] = [];
  readonly #known = new Map<ValidatorId, Watched>();
  readonly #busy = new Map<ValidatorId, Promise<void>>();
  readonly #doubted = new Map<ValidatorId, Promise<void>>();
  /** Null until the bell was read once: an older ring is no news. */
  #rung: ReportName | undefined | null = null;
  #hearing = false;
  readonly #over = new AbortController();
  readonly #signal: AbortSignal;

  constructor(deps: Pick<Deps, WatchNeeds>, options: WatchingOptions, signal: AbortSignal) {
    this.#deps = deps;
    this.#options = options;
    this.#signal = AbortSignal.any([signal, this.#over.signal]);
  }

  /**
   * Ends when all have been looked at, and after `mostMs` at the latest. Then those that have not
   * ended go on beside the next.
   * @param fleet those that this watcher looks at now; what it knew of another is forgotten, for
   * somebody else looks at it.
   */
  async round(fleet: readonly ValidatorId[], mostMs: DurationMs): Promise<void> {
    const round = new RoundCache();
    this.#fleet = fleet;
    const wanted = new Set(fleet);
    for (const validator of this.#known.keys()) {
      if (!wanted.has(validator)) this.#known.delete(validator);
    }
    for (const validator of fleet) if (!this.#busy.has(validator)) this.#begin(validator, round);
    const enough = new AbortController();
    const longest = this.#deps.clock.sleep(mostMs, enough.signal).catch(() => undefined);
    await Promise.race([Promise.all(this.#busy.values()), longest]);
    enough.abort();
  }

  /** Listens to the guards' bell until no time is left. */
  async listen(leftMs: () => DurationMs): Promise<void> {
    while (leftMs() > 0) {
      void this.#hear();
      await this.#deps.clock.sleep(
        durationMs(Math.min(listenMs, Math.ceil(leftMs()))),
        this.#signal,
      );
    }
  }

  /** What is known of each. */
  all(): Watched[] {
    return this.#fleet.map(
      (validator) => this.#known.get(validator) ?? { ...unwatched, unseen: true },
    );
  }

  /** Nothing that is still under way has an effect after this. */
  async end(): Promise<void> {
    this.#over.abort();
    await Promise.all([...this.#doubted.values(), ...this.#busy.values()]);
  }

  async #hear(): Promise<void> {
    if (this.#hearing) return;
    this.#hearing = true;
    try {
      const before = this.#rung;
      const rung = await this.#deps.records.journal.readBell(this.#signal);
      this.#rung = rung;
      if (rung && before !== null && !isSameReport(rung, before)) this.#doubt(rung.validator);
    } catch {
      // The rounds find the failure too, only later.
    } finally {
      this.#hearing = false;
    }
  }

  #doubt(validator: ValidatorId): void {
    const known = this.#known.get(validator);
    if (known?.kept?.config.custody !== 'release' || this.#doubted.has(validator)) return;
    if (known.state === 'failing' || known.paused || this.#signal.aborted) return;
    if (this.#doubted.size >= mostDoubts) return;
    const { vantage, isOurs } = this.#options;
    const closer = async (): Promise<void> => {
      const found = await lookCloser(this.#deps, { validator, vantage }, this.#signal);
      if (!found || !(await isOurs())) return;
      while (this.#busy.has(validator)) await this.#busy.get(validator);
      if (this.#known.has(validator) && !this.#signal.aborted) this.#begin(validator, found);
    };
    const ended = closer()
      .catch(() => undefined)
      .finally(() => this.#doubted.delete(validator));
    this.#doubted.set(validator, ended);
  }

  #begin(validator: ValidatorId, by: RoundCache | JudgedLook): void {
    this.#busy.set(
      validator,
      this.#look(validator, by).finally(() => this.#busy.delete(validator)),
    );
  }

  /** One validator's trouble never stops the others. */
  async #look(validator: ValidatorId, by: RoundCache | JudgedLook): Promise<void> {
    const { vantage, kept } = this.#options;
    try {
      const before = this.#known.get(validator) ?? {
        ...(await resume(this.#deps, validator, vantage, this.#signal)),
        kept: kept?.get(validator) ?? null,
      };
      const { after, started } = await watchOne(
        this.#deps,
        { validator, vantage, before, by },
        this.#signal,
      );
      this.#known.set(validator, after);
      if (started) this.started.push(started);
      if (hasMissed(after)) this.#doubt(validator);
    } catch {
      this.#known.set(validator, { ...(this.#known.get(validator) ?? unwatched), unseen: true });
    }
  }
}
