import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getChainFacts } from '../../chains/registries/chains.ts';
import { reportsDistress } from '../../core/compat/legacy-text.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { isContinued } from '../../core/failover/continuation.ts';
import { hasSameHeartbeat } from '../../core/failover/fencing/fence-progress.ts';
import { reportsFailedTerm } from '../../core/watch/new-holder.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { hasGivenUp, type NodeReport } from '../../core/safety/report.ts';
import { elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import { readVerdict } from '../queries/reading.ts';
import type { Deps } from '../middleware/deps.ts';

/** Three of the guard's reports, and more than a restart of the guard or of a quick client takes. */
const confirmMs = 7_000;

/** Follows the new holder's reports during one pass of Verify. */
export class HolderMonitor {
  readonly #deps: Pick<Deps, 'clock' | 'records'>;
  readonly #config: ValidatorConfig;
  readonly #lease: Lease;
  #first: { readonly report: NodeReport; readonly atMs: MonotonicMs } | undefined;
  #verdict: VerdictState | undefined;
  /** Every read so far has shown a silent or failed holder, so the pass should go on. */
  isSuspect = true;
  /** The term has started the holder's client, which is not ready yet. */
  isStarting = false;

  constructor(deps: Pick<Deps, 'clock' | 'records'>, config: ValidatorConfig, lease: Lease) {
    this.#deps = deps;
    this.#config = config;
    this.#lease = lease;
  }

  /** A holder that was reinstated without a proof may be signing without the table. */
  async #doesSilenceCount(signal: AbortSignal): Promise<boolean> {
    if (this.#lease.evidence !== undefined) return true;
    this.#verdict ??= await readVerdict(this.#deps, this.#lease.validator, signal).catch(
      logAndReturn("Reading Watch's verdict", 'unobservable' as const),
    );
    return this.#verdict === 'failing';
  }

  /** @returns how the holder has failed, once that has lasted. An unreadable report shows nothing. */
  async findFailure(signal: AbortSignal): Promise<string | undefined> {
    if (!this.isSuspect) return undefined;
    const { clock, records } = this.#deps;
    const report = await records
      .readReport(this.#lease.validator, this.#lease.holder, signal)
      .catch(logAndReturn("Reading the holder's report", undefined));
    if (!report) {
      this.isSuspect = false;
      return undefined;
    }
    this.#first ??= { report, atMs: clock.monotonicMs() };
    const { holder, evidence } = this.#lease;
    // A node that gets the key back may have restarted its client to give it up.
    const isRestarting =
      (evidence?.node ?? holder) === holder && reportsDistress(report, 'Starting');
    // A continued term restarts the client if its keys have changed.
    const startsWithTerm =
      getChainFacts(this.#config).startsWithTerm || isContinued(this.#lease) || isRestarting;
    const hasFailed = reportsFailedTerm(report, this.#lease, { startsWithTerm });
    const isSilent =
      hasSameHeartbeat(report, this.#first.report) && (await this.#doesSilenceCount(signal));
    const isOver = hasGivenUp(report, this.#lease);
    this.isSuspect = hasFailed || isSilent || isOver;
    this.isStarting = !this.isSuspect && reportsDistress(report, 'Starting');
    const hasLasted = elapsedMs(this.#first.atMs, clock.monotonicMs()) >= confirmMs;
    if (!this.isSuspect || !hasLasted) return undefined;
    if (hasFailed) return `its guard reports: ${report.distress}`;
    // The state Reassess recognizes the second text.
    return isOver ? 'its guard has given up the term' : 'its guard is silent';
  }
}
