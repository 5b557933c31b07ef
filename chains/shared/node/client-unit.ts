import { starting, validatorDown, type Distress } from '../../../core/guard/distress.ts';
import { isDown } from '../../../core/guard/next-action.ts';
import { ensureStopped, type NodeDeps } from './node.ts';
import { getUnitPhase, masked, stoppedByOperator, UnitMonitor } from './unit-monitor.ts';

export interface UnitObservation {
  readonly phase: 'stopped' | 'failed' | 'starting' | 'unknown';
  /** An operator has stopped it, or a fence has masked it. */
  readonly isHeldDown: boolean;
  readonly isMasked?: boolean;
}

type ClientUnitOptions = Pick<NodeDeps, 'unit' | 'units' | 'clock' | 'stopMs'>;

/** Starts and stops a client that runs on standbys too, and explains why it does not respond. */
export class ClientUnit {
  readonly #options: ClientUnitOptions;
  readonly #monitor: UnitMonitor;
  /** It has run since this guard began or last stopped it. */
  #hasRun = false;
  /** The last run of the unit that has responded. Null if systemd did not name it. */
  #respondedRun: string | null | undefined;
  #isResponding = false;
  /** Counted, because a read that overlaps a stop may still show the unit as active. */
  #stops = 0;

  constructor(options: ClientUnitOptions) {
    this.#options = options;
    this.#monitor = new UnitMonitor(options.units, options.unit, options.clock);
  }

  /** systemd's id of the current run, or null. */
  async readRun(): Promise<string | null> {
    return (await this.#monitor.read()).run;
  }

  /** Call it for each response. Only the first of a series costs a query to systemd. */
  async onResponse(): Promise<void> {
    if (this.#isResponding) return;
    this.#respondedRun = null;
    this.#respondedRun = (await this.#read()).run;
    this.#isResponding = true;
  }

  async #read(): ReturnType<UnitMonitor['read']> {
    const stops = this.#stops;
    const status = await this.#monitor.read();
    if (status.state === 'active' && stops === this.#stops) this.#hasRun = true;
    return status;
  }

  /** For a client that does not respond. */
  async observe(): Promise<UnitObservation> {
    this.#isResponding = false;
    const status = await this.#read();
    const { state, loadState, run } = status;
    const phase = getUnitPhase(status);
    if (phase === 'failed' || phase === 'stopped') {
      this.#respondedRun = undefined;
      if (this.#hasRun && phase === 'failed') return { phase, isHeldDown: false };
      // An operator's restart waits for the start check.
      if (this.#hasRun && status.hasJob) return { phase: 'starting', isHeldDown: false };
      if (loadState === 'masked') return { phase: 'stopped', isHeldDown: true, isMasked: true };
      return { phase: 'stopped', isHeldDown: this.#hasRun };
    }
    const isUp = state === 'active' || state === 'activating';
    const isNewRun = run !== null && this.#respondedRun !== null && run !== this.#respondedRun;
    return { phase: isUp && isNewRun ? 'starting' : 'unknown', isHeldDown: false };
  }

  explain(seen: UnitObservation, rpc: string, error: unknown): Distress {
    const { unit } = this.#options;
    const failure = validatorDown(rpc, error);
    if (seen.phase === 'starting') return starting(unit, failure.message);
    if (!isDown(seen) || !seen.isHeldDown) return failure;
    return seen.isMasked ? masked(unit) : stoppedByOperator(unit);
  }

  /** @throws Error if systemd refuses. */
  async start(): Promise<void> {
    const { units, unit } = this.#options;
    this.#hasRun = this.#isResponding = false;
    if (!(await units.start(unit))) throw new Error(`${unit} did not start`);
    this.#hasRun = true;
  }

  /** @throws Error if it does not stop. */
  async stop(): Promise<void> {
    const { units } = this.#options;
    // If it is down already, whoever ended it has decided whether it may be started again.
    let isOwnStop = false;
    const stop = (unit: string): Promise<void> => {
      isOwnStop = true;
      return units.stop(unit);
    };
    try {
      await ensureStopped({
        ...this.#options,
        units: { stop, kill: (unit) => units.kill(unit), isDown: (unit) => units.isDown(unit) },
      });
    } finally {
      if (isOwnStop) this.#hasRun = false;
      this.#stops += 1;
    }
  }
}
