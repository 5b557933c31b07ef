import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { MoveProgress } from '../../../core/drain/moves.ts';
import { buildDrainNotice, getNoticeKey } from '../../../core/drain/notices.ts';
import {
  changeDrain,
  endDrain,
  excludeStrictly,
  findDrain,
  pruneDrains,
  type Drain,
  type DrainRecord,
} from '../../../core/drain/record.ts';
import { buildMoveStart, type Batch } from '../../../core/failover/requests/batch.ts';
import { decideDrain, type DrainStep, type ObservedDrain } from '../../../core/reconcile/drain.ts';
import type { BatchId } from '../../../core/safety/ids.ts';
import { durationMs, elapsedMs, type DurationMs } from '../../../core/safety/time.ts';
import { sendAlert } from '../../alerts/send-alert.ts';
import type { Deps } from '../../middleware/deps.ts';
import { logger } from '../../middleware/log.ts';
import { requireBatch } from '../../queries/drain.ts';
import { observeDrain } from './observe-drain.ts';
import type { WatchDeps } from '../watch-state.ts';

const atOnce = durationMs(0);
const pollMs: Record<Extract<DrainStep, { kind: 'wait' }>['reason'], DurationMs> = {
  Moving: durationMs(1_000),
  Settling: durationMs(3_000),
};
/** ListExecutions refills at two requests a second, which the whole account shares. */
const checkExecutionsMs = 5_000;
/** The lead may open its request for approval this long after its list has ended. */
const lateRequestMs = 120_000;
const noticeTimeoutMs = durationMs(5_000);

interface Stored {
  readonly record: DrainRecord;
  readonly drain: Drain;
}

/**
 * Drives the drains and returns. While there is none, it costs one read a round. Each running list
 * has a loop of its own, so that it neither delays a probe nor waits for the next round.
 */
export class DrainDriver {
  readonly #deps: Pick<Deps, WatchDeps>;
  readonly #isResponsible: () => boolean;
  readonly #loops = new Map<BatchId, Promise<void>>();
  #polling: Promise<void> | null = null;
  readonly #stopController = new AbortController();
  readonly #signal: AbortSignal;

  /** @param isResponsible saves duplicate work. Two drivers at once do no harm. */
  constructor(deps: Pick<Deps, WatchDeps>, isResponsible: () => boolean, signal: AbortSignal) {
    this.#deps = deps;
    this.#isResponsible = isResponsible;
    this.#signal = AbortSignal.any([signal, this.#stopController.signal]);
  }

  /** Looks for work in the background. Call it once a round. */
  poll(): void {
    if (!this.#isResponsible()) return;
    this.#polling ??= this.#startLoops()
      .catch((error: unknown) => this.#logUnlessStopped('Reading the drains', error))
      .finally(() => (this.#polling = null));
  }

  /** Cancels all pending work. The next watcher continues from what is stored. */
  async stop(): Promise<void> {
    this.#stopController.abort();
    await this.#polling;
    await Promise.all(this.#loops.values());
  }

  #logUnlessStopped(action: string, error: unknown): void {
    if (!this.#signal.aborted) logFailure(action, error);
  }

  async #startLoops(): Promise<void> {
    const record = await this.#deps.records.drains.read(this.#signal);
    const nowMs = this.#deps.clock.epochMs();
    for (const drain of record.drains) {
      const { id, end, notified } = drain;
      const isIdle =
        end && !this.#mayStillAsk(drain) && notified === getNoticeKey(record, drain, nowMs);
      if (isIdle || this.#loops.has(id) || this.#signal.aborted) continue;
      // After a failure, the next round starts the loop again.
      const loop = this.#drive(id)
        .catch((error: unknown) => this.#logUnlessStopped(`Driving the list ${id}`, error))
        .finally(() => this.#loops.delete(id));
      this.#loops.set(id, loop);
    }
    const pruned = pruneDrains(record, nowMs);
    if (pruned.drains.length < record.drains.length) await this.#store(pruned);
  }

  async #drive(id: BatchId): Promise<void> {
    const { records, clock } = this.#deps;
    let checkedMs = clock.monotonicMs();
    while (this.#isResponsible() && !this.#signal.aborted) {
      const record = await records.drains.read(this.#signal);
      const drain = findDrain(record, id);
      if (!drain) return;
      const isNoticeDue = drain.notified !== getNoticeKey(record, drain, clock.epochMs());
      if (isNoticeDue) await this.#notify({ record, drain });
      if (drain.end) return this.#withdrawRequest(drain);
      if (isNoticeDue) continue;

      const checksExecutions = elapsedMs(checkedMs, clock.monotonicMs()) >= checkExecutionsMs;
      if (checksExecutions) checkedMs = clock.monotonicMs();
      const options = { record, drain, checksExecutions };
      const observed = await observeDrain(this.#deps, options, this.#signal);
      const delayMs = await this.#act(observed, decideDrain(observed));
      if (delayMs > 0) await clock.sleep(delayMs, this.#signal);
    }
  }

  #store(changed: DrainRecord): Promise<boolean> {
    return this.#deps.records.drains.replace(changed, this.#signal);
  }

  /** @returns how long to wait before the next step. */
  async #act(observed: ObservedDrain, step: DrainStep): Promise<DurationMs> {
    const { records, clock } = this.#deps;
    const { record, batch, nowMs } = observed;
    const { id } = batch;
    switch (step.kind) {
      case 'wait':
        return pollMs[step.reason];
      case 'advance': {
        const change = { started: step.started, advancedAtMs: clock.epochMs() };
        // Stored first, so that an undo that came in between starts nothing.
        if (await this.#store(changeDrain(record, id, change))) {
          await Promise.all([this.#start(batch, step.moves), this.#wakeGuards(step.upcoming)]);
        }
        return atOnce;
      }
      case 'start':
        await this.#start(batch, step.moves);
        return pollMs.Moving;
      case 'record':
        await records.journal.recordAttempt(step.move.validator, step.attempt, this.#signal);
        return atOnce;
      case 'begin-check':
        await this.#store(changeDrain(record, id, { checkingSinceMs: nowMs }));
        return atOnce;
      case 'exclude-strictly':
        await this.#store(excludeStrictly(record, id, clock.epochMs()));
        return atOnce;
      case 'end': {
        const { state, atMs, message } = step.end;
        const end = { state: state === 'stopped' ? 'failed' : 'done', atMs } as const;
        await records.batches.end(id, { ...end, reason: message }, this.#signal);
        const isStored = await this.#store(endDrain(record, id, step.end));
        if (isStored) logger.info(message, { list: id, reason: state });
        return atOnce;
      }
    }
  }

  /** A lost signal only costs time. */
  async #wakeGuards(moves: readonly MoveProgress[]): Promise<void> {
    const { lease, randomHex } = this.#deps;
    await Promise.all(
      moves.map(({ validator }) => lease.sendWakeSignal(validator, randomHex(8), this.#signal)),
    );
  }

  /** A start that fails is repeated when its execution is found missing. */
  async #start(batch: Batch, moves: readonly MoveProgress[]): Promise<void> {
    await Promise.all(
      moves.map((move) =>
        this.#deps.workflow
          .start(buildMoveStart(batch, move), this.#signal)
          .catch(logAndReturn(`Starting ${move.execution}`, false)),
      ),
    );
  }

  /** A lost notice of progress holds up no move, whereas the end is sent again in the next round. */
  async #notify({ record, drain }: Stored): Promise<void> {
    const { records, clock } = this.#deps;
    const batch = await requireBatch(this.#deps, drain, this.#signal);
    const nowMs = clock.epochMs();
    const notified = getNoticeKey(record, drain, nowMs);
    const notice = buildDrainNotice({ record, drain, batch, nowMs });
    // Not cancelled by `stop`, or the next watcher would wait for this one's claim to expire.
    const signal = clock.timeout(noticeTimeoutMs);
    const alert = { key: `drain-${drain.id}-${notified}`, notice };
    if (!(await sendAlert(this.#deps, alert, signal)) && drain.end) return;
    await records.drains.replace(changeDrain(record, drain.id, { notified }), signal);
  }

  #mayStillAsk({ end, started }: Drain): boolean {
    const isInterrupted = end?.state === 'cancelled' || end?.state === 'stopped';
    return isInterrupted && started === 1 && this.#deps.clock.epochMs() - end.atMs < lateRequestMs;
  }

  /** Nobody should be asked to approve a list that has ended. */
  async #withdrawRequest(drain: Drain): Promise<void> {
    const { approvals, taskCanceller } = this.#deps;
    if (drain.started !== 1) return;
    const batch = await requireBatch(this.#deps, drain, this.#signal);
    const [lead] = batch.moves;
    const open = lead && (await approvals.findOpen(lead.validator, this.#signal));
    // Once the lead has taken its term, it may be asking for an attestation or a power cut.
    if (open?.state === 'pending' && open.batch?.id === batch.id) {
      await taskCanceller.sendWithdrawn(open.token, this.#signal, 'its list of moves has ended');
    }
  }
}
