import { createHash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { type CommandResult, explainCommand } from '../../adapters/aws/fencing/ssm-command.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { findNodeSite } from '../../core/config/site.ts';
import {
  explainNeedsOperator,
  getCurrentFault,
  type Quarantine,
} from '../../core/failover/fencing/quarantine.ts';
import { estimateHead, explainNotReady, moveKinds } from '../../core/failover/readiness/standby.ts';
import { endWithPeriod } from '../../core/format.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, elapsedMs, type MonotonicMs } from '../../core/safety/time.ts';
import { encodeWatermark } from '../../core/safety/watermark.ts';
import type { Deps } from '../middleware/deps.ts';
import { getWakeTimeoutMs, readReports, type Reports } from '../queries/reports.ts';
import { restorePower, type PowerOnDeps } from './power-on.ts';
import { runDocument } from './run-document.ts';

/**
 * One attempt to make a fenced node a standby: the rejoin document verifies its watermark and
 * starts its units, and then its own reports must show that it works.
 */

export type RejoinNeed = PowerOnDeps | 'rejoinCommand';
type RejoinDeps = Pick<Deps, RejoinNeed>;

export interface RejoinAttempt {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly node: NodeId;
  /** Attempts with the same id share one command. */
  readonly id: string;
  /** A lost node gets no second command when that one fails. */
  readonly isLost?: boolean;
  readonly remainingMs: () => number;
}

/** Who ended a quarantine, if no operator did. */
export const rejoinPrincipal = 'rejoin';

const commandLimitMs = 45_000;
const readyLimitMs = 20_000;
/** A daemon in a crash loop looks healthy between two crashes. */
const maxStableMs = 15_000;
/** For recording the outcome before the function times out. */
const reserveMs = 2_000;
const pollMs = durationMs(250);
/** After this many refusals, an operator is probably repairing the node. */
const maxBlindRefusals = 3;
const downInstanceStates: readonly string[] = [
  'stopping',
  'stopped',
  'shutting-down',
  'terminated',
];

/** The document learns from the kind of `Most` that the daemon keeps its own record. */
const anySlot = { kind: 'slot', slot: 999_999_999_999_999 } as const;

/**
 * The bounds for the node's own watermark: at least what the fence command read there, and at most
 * the term's starting watermark. The holder has signed above that, so it has no upper bound.
 */
const getWatermarkBounds = (
  { evidence, watermark, holder }: Lease,
  node: NodeId,
): { Least: string; Most: string } => {
  const provenWatermark =
    evidence?.kind === 'stopped' && evidence.node === node ? evidence.watermark : undefined;
  const unbounded = watermark?.kind === 'slot' ? anySlot : undefined;
  const upperBound = node === holder ? unbounded : watermark;
  return {
    Least: provenWatermark ? encodeWatermark(provenWatermark) : 'none',
    Most: upperBound ? encodeWatermark(upperBound) : 'none',
  };
};

/** Also needed after its units have started, because a slow order may cut the power only then. */
const tryRestorePower = (
  deps: RejoinDeps,
  { config, node }: Pick<RejoinAttempt, 'config' | 'node'>,
  signal: AbortSignal,
): Promise<string | null> =>
  restorePower(deps, config, node, signal).catch(
    logAndReturn(`Restoring the power of ${node}`, null),
  );

/** Runs the rejoin document. A command that cannot be sent is a failure without a code. */
export const startUnits = async (
  deps: RejoinDeps,
  { config, lease, node, id, isLost = false, remainingMs }: RejoinAttempt,
  signal: AbortSignal,
): Promise<CommandResult> => {
  const { validator, term } = lease;
  const site = findNodeSite(config, node);
  const powerObstacle = await tryRestorePower(deps, { config, node }, signal);
  if (powerObstacle !== null) return { outcome: 'failed', reason: powerObstacle };
  const isSwitched = config.nodes.some((entry) => entry.id === node && entry.power === true);
  if (isSwitched && downInstanceStates.includes(await deps.power.state(node, signal, site))) {
    return { outcome: 'failed', reason: 'it is powered off' };
  }
  const buildNonce = (attempt: number): string =>
    createHash('sha256')
      .update(['rejoin', validator, term, id, ...(attempt === 0 ? [] : [attempt])].join('/'))
      .digest('hex')
      .slice(0, 32);
  const extraParameters = getWatermarkBounds(lease, node);
  const result = await runDocument({
    clock: deps.clock,
    send: (attempt) =>
      deps.rejoinCommand.sendOnce(
        { node, site, validator, term, nonce: buildNonce(attempt), extraParameters },
        signal,
      ),
    result: (commandId) => deps.rejoinCommand.result({ commandId, node, site }, signal),
    // A node that refuses because of its record or the term would refuse every retry too.
    isFinal: (outcome) =>
      isLost || (outcome.outcome === 'failed' && (outcome.code ?? 'Refused') !== 'Refused'),
    limitMs: Math.min(commandLimitMs, remainingMs()),
    signal,
  }).catch((error: Error): CommandResult => ({ outcome: 'failed', reason: error.message }));
  if (result.outcome === 'done') {
    // The node now refuses every fence command up to this term.
    await deps.records.orders
      .updateCommand({ validator, node }, { term, isClosed: true }, signal)
      .catch(logAndReturn('Closing the last fence command', undefined));
  }
  return result;
};

/** Its height is compared with the other nodes', so that Rejoin needs no vantage. */
const explainUnfit = ({ config, lease, node }: RejoinAttempt, reports: Reports): string | null => {
  const facts = { config, lease, reports, silent: [], quarantined: [], obstacle: null };
  return explainNotReady({ ...facts, head: estimateHead(facts, undefined) }, node, moveKinds.none);
};

const readAllReports = (
  deps: RejoinDeps,
  { config }: RejoinAttempt,
  signal: AbortSignal,
): Promise<Reports> =>
  readReports(
    deps,
    config.id,
    config.nodes.map(({ id }) => id),
    signal,
  );

/** Waits until new reports have shown the node ready for `stableMs`. Returns why not, or null. */
const waitUntilReady = async (
  deps: RejoinDeps,
  attempt: RejoinAttempt & { readonly stableMs: number },
  signal: AbortSignal,
): Promise<string | null> => {
  const { clock } = deps;
  const { config, node, stableMs } = attempt;
  const readyWithinMs = Math.max(
    Math.min(readyLimitMs, config.timing.verifyDeadlineMs),
    getWakeTimeoutMs(config.timing),
  );
  let sequence = (await deps.records.readReport(config.id, node, signal))?.sequence;
  await deps.lease.sendWakeSignal(config.id, deps.randomHex(8), signal);
  const startedMs = clock.monotonicMs();
  let readySinceMs: MonotonicMs | null = null;
  let reason = 'its guard is silent';
  // Only a node that is ready gets the time to stay so.
  const getLimitMs = (): number => readyWithinMs + (readySinceMs === null ? 0 : stableMs);
  while (
    elapsedMs(startedMs, clock.monotonicMs()) < getLimitMs() &&
    attempt.remainingMs() > reserveMs
  ) {
    await clock.sleep(pollMs, signal);
    const reports = await readAllReports(deps, attempt, signal);
    if (reports[node]?.sequence === sequence) continue;
    sequence = reports[node]?.sequence;
    const unfit = explainUnfit(attempt, reports);
    readySinceMs = unfit === null ? (readySinceMs ?? clock.monotonicMs()) : null;
    if (readySinceMs !== null && elapsedMs(readySinceMs, clock.monotonicMs()) >= stableMs) {
      return null;
    }
    reason = unfit ?? `it has not stayed healthy for ${stableMs / 1_000} s`;
  }
  return reason;
};

export interface QuarantineExit extends RejoinAttempt {
  readonly record: Quarantine;
  /** True for the attempts of the schedule, which repeat for as long as the quarantine lasts. */
  readonly isRetry: boolean;
  readonly isValidatorDown: boolean;
}

/**
 * An operator's readmission does not unmask the units that a fence command masked.
 * @returns true if this call started them.
 */
export const startReadmitted = async (
  deps: RejoinDeps,
  attempt: QuarantineExit,
  signal: AbortSignal,
): Promise<boolean> => {
  const { config, node, record } = attempt;
  const notes = await deps.records.readQuarantineNotes(config.id, node, signal);
  if (notes?.rejoin?.term === record.term && notes.rejoin.isStarted) {
    await tryRestorePower(deps, attempt, signal);
    return false;
  }
  if ((await startUnits(deps, attempt, signal)).outcome !== 'done') return false;
  const rejoin = { term: record.term, isStarted: true, refusals: 0, obstacle: '' };
  await deps.records.writeQuarantineNotes(config.id, node, { ...notes, rejoin }, signal);
  return true;
};

/**
 * Ends the quarantine if the node shows that it works, and otherwise records why not.
 * @returns the obstacle and how it goes away, or null if the node is a standby again.
 */
export const tryEndQuarantine = async (
  deps: RejoinDeps,
  attempt: QuarantineExit,
  signal: AbortSignal,
): Promise<string | null> => {
  const { records, clock } = deps;
  const { config, node, record, isRetry } = attempt;
  const [notes, report] = await Promise.all([
    records.readQuarantineNotes(config.id, node, signal),
    records.readReport(config.id, node, signal),
  ]);
  const fault = getCurrentFault(notes, report);
  const before = notes?.rejoin?.term === record.term ? notes.rejoin : undefined;
  let { isStarted = false, refusals = 0 } = before ?? {};
  const stay = async (obstacle: string): Promise<string> => {
    const rejoin = { term: record.term, isStarted, refusals, obstacle: obstacle.slice(0, 1_000) };
    if (!isDeepStrictEqual(rejoin, before)) {
      await records
        .writeQuarantineNotes(config.id, node, { ...notes, rejoin }, signal)
        .catch(logAndReturn('Recording why a node stays in quarantine', undefined));
    }
    return obstacle;
  };
  const retryLater = (reason: string): Promise<string> =>
    stay(`${endWithPeriod(reason)} Baton checks it again every minute`);

  // Without the other nodes' heights: an idle standby reports rarely, so it would always seem behind.
  const unfit = explainUnfit(attempt, { [node]: report });
  const wasStarted = isStarted;
  if (isStarted) {
    const powerObstacle = await tryRestorePower(deps, attempt, signal);
    if (powerObstacle !== null) return retryLater(powerObstacle);
  } else {
    // The document starts the units, which must not disturb a repair. Ready units run already.
    if (before && refusals >= maxBlindRefusals && unfit !== null) return before.obstacle;
    const result = await startUnits(deps, attempt, signal);
    if (result.outcome !== 'done') {
      if (result.outcome === 'failed' && result.code !== undefined) {
        refusals = Math.min(maxBlindRefusals, refusals + 1);
      }
      return retryLater(explainCommand(result));
    }
    isStarted = true;
  }
  const needsOperator = explainNeedsOperator(record, fault, attempt.isValidatorDown);
  if (needsOperator !== null) return stay(`${needsOperator}. It needs an operator`);
  // Waking the guards every minute for a node that is plainly unfit would only cost reads.
  if (isRetry && wasStarted && unfit !== null) return retryLater(unfit);
  const stableMs = fault ? Math.min(maxStableMs, config.timing.leaseMs) : 0;
  const reason = await waitUntilReady(deps, { ...attempt, stableMs }, signal);
  if (reason !== null) return retryLater(reason);

  const ended = {
    by: rejoinPrincipal,
    reason: 'The node verified its state, and its guard reports that it is ready.',
    atMs: clock.epochMs(),
  };
  const isEnded = await records.writeQuarantine(config.id, node, { ...record, ended }, signal);
  if (!isEnded) return 'it was fenced again in a later term';
  // Otherwise the next quarantine would show this one's obstacle until Rejoin has run.
  if (notes) {
    await records
      .writeQuarantineNotes(config.id, node, {}, signal)
      .catch(logAndReturn('Clearing the notes of a quarantine', undefined));
  }
  return null;
};
