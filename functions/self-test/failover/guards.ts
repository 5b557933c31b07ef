import { logFailure } from '../../../adapters/os/failure-log.ts';
import { throwawayNodes } from '../../../core/config/throwaway.ts';
import { BatonError } from '../../../core/errors.ts';
import { term, type NodeId, type Term, type ValidatorId } from '../../../core/safety/ids.ts';
import type { Lease, Sealed } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import {
  failed,
  passed,
  type CheckOutcome,
  type SelfTestCheck,
} from '../../../core/self-test/check.ts';
import { fixUnknown } from '../../../core/self-test/explain-error.ts';
import { runCheck } from '../run-check.ts';
import type { ExerciseDeps } from './deps.ts';

/**
 * Plays the guards of the throwaway validator's two nodes. Each reads the lease, relinquishes when
 * it sees a higher term, and signs only after it has decrypted the key of its term.
 */

interface GuardState {
  armedTerm?: Term;
  signing: boolean;
  lastSigned: number;
  relinquished?: NodeReport['relinquished'];
}

const pollMs = durationMs(150);
/** How long a guard keeps trying a new grant. With its token, the first try should succeed. */
const maxOpenMs = 5_000;
const openRetryMs = durationMs(500);
/** Far enough from 0 for a watermark below it. */
const firstHeight = 100;

export class ThrowawayGuards {
  readonly #deps: ExerciseDeps;
  readonly #validator: ValidatorId;
  readonly #key: Buffer;
  readonly #states = new Map<NodeId, GuardState>([
    [throwawayNodes.first, { armedTerm: term.parse(1), signing: true, lastSigned: 0 }],
    [throwawayNodes.second, { signing: false, lastSigned: 0 }],
  ]);
  #sequence = 0;
  #mustResign = false;

  /** Every sealed key that the lease has held, oldest first. */
  readonly released: Sealed[] = [];
  /** The last decryption that did not pass, or else the first one. */
  grantCheck: SelfTestCheck | undefined;

  constructor(deps: ExerciseDeps, validator: ValidatorId, key: Buffer) {
    this.#deps = deps;
    this.#validator = validator;
    this.#key = key;
  }

  /** Writes each guard's table claim and first report. */
  async start(signal: AbortSignal): Promise<void> {
    const table = await this.#deps.tableCheck.identity(signal);
    if (table === null) {
      throw new BatonError('LeaseUnreachable', 'dynamodb:DescribeTable returned no TableId', {
        fix: 'Check that SelfTestRole may describe the table. Its log has the error.',
      });
    }
    for (const node of this.#states.keys()) {
      const claim = { table: table.id, term: 1 };
      await this.#deps.records.writeRest({ validator: this.#validator, node }, claim, signal);
    }
    await this.#poll(signal);
  }

  /** Polls until `stop` aborts. A poll in progress finishes, so that no report is written later. */
  async run(stop: AbortSignal, signal: AbortSignal): Promise<void> {
    while (!stop.aborted && !signal.aborted) {
      await this.#poll(signal).catch((error: unknown) => {
        logFailure('Polling as a guard', error);
      });
      await this.#deps.clock.sleep(pollMs);
    }
  }

  /** Makes the holder give up its own term, as a guard does when its validator fails. */
  async resign(signal: AbortSignal): Promise<void> {
    this.#mustResign = true;
    // The poll in progress may have passed the holder, so the next one must finish too.
    const reported = this.#sequence + 3;
    while (this.#sequence < reported) await this.#deps.clock.sleep(pollMs, signal);
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const lease = await this.#deps.lease.read(this.#validator, signal);
    if (lease === undefined) return;
    this.#sequence += 1;
    const height = firstHeight + this.#sequence;
    for (const [node, state] of this.#states) {
      if (node === lease.holder) await this.#followLease(lease, state, signal);
      if (state.signing) state.lastSigned = height;
      const { lastSigned: _, ...status } = state;
      const report: NodeReport = {
        ...status,
        validator: this.#validator,
        node,
        sequence: this.#sequence,
        armed: false,
        leaseMs: 15_000,
        floor: lease.term,
        synced: true,
        height,
        build: 'self-test',
        distress: null,
        diskFreeBytes: null,
      };
      await this.#deps.records.writeReport(report, undefined, signal);
    }
  }

  async #followLease(lease: Lease, state: GuardState, signal: AbortSignal): Promise<void> {
    if (lease.term > lease.releasedTerm || this.#mustResign) {
      this.#mustResign = false;
      state.signing = false;
      state.relinquished = {
        term: lease.term,
        watermark: { kind: 'slot', slot: state.lastSigned },
      };
      return;
    }
    const { sealed } = lease;
    if (sealed === undefined || this.released.some((known) => known.term === sealed.term)) return;
    this.released.push(sealed);
    const check = await runCheck('key-grant', this.#deps.clock, () => this.#open(sealed, signal));
    if (this.grantCheck === undefined || check.state !== 'passed') this.grantCheck = check;
    if (check.state === 'failed') return;
    state.armedTerm = sealed.term;
    state.signing = true;
  }

  async #open(sealed: Sealed, signal: AbortSignal): Promise<CheckOutcome> {
    const { clock, throwawayKeys } = this.#deps;
    const startedMs = clock.monotonicMs();
    for (let tries = 1; ; tries += 1) {
      try {
        const key = await throwawayKeys.open({ sealed, validator: this.#validator }, signal);
        if (!key.equals(this.#key)) {
          return failed('WrongKey', 'The released key is not the sealed one.', fixUnknown);
        }
        const message = `The new holder decrypted the key through the grant for term ${sealed.term}`;
        if (tries === 1) return passed(`${message}.`);
        return {
          state: 'warning',
          reason: 'GrantDelayed',
          message: `${message}, but only on try ${tries}. A failover would take that much longer.`,
          next: fixUnknown,
        };
      } catch (error) {
        if (elapsedMs(startedMs, clock.monotonicMs()) >= maxOpenMs) throw error;
        logFailure('Decrypting the throwaway key', error);
        await clock.sleep(openRetryMs, signal);
      }
    }
  }
}
