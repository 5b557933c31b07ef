import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import type { RefusalCode } from '../../core/failover/assess-input.ts';
import { parseValidatorFromExecution } from '../../core/failover/execution-names.ts';
import {
  formatFailoverCount,
  liftedUntil,
  listRecentStarts,
  type Notification,
} from '../../core/failover/hourly-limit.ts';
import type { Cause } from '../../core/failover/plan.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { readFreeze } from '../queries/breaker.ts';
import type { Deps } from '../middleware/deps.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

/**
 * Limits automatic failovers: only a few per chain and hour, and none while the fleet is frozen.
 */

/**
 * The watcher that takes a slot starts the execution immediately. If it has not done so after this
 * time, another watcher starts it instead.
 */
const takeOverMs = durationMs(10_000);
/** The most validators listed in one message. */
const maxListed = 20;

/** Why a failover was not started. */
export interface HoldReason {
  readonly by: Notification['by'];
  /** Why the fleet is frozen. Empty if the hourly limit is the reason. */
  readonly sentence: string;
}

/**
 * Starts a failover unless it is held back.
 * @returns `before` if the execution already exists, or `later` if another watcher is starting it
 * right now.
 * @throws BatonError if the count cannot be read, in which case nothing is started.
 */
export const startAutomaticFailover = async (
  deps: Pick<Deps, 'clock' | 'records' | 'limits' | 'workflow'>,
  request: {
    readonly config: ValidatorConfig;
    readonly name: ExecutionName;
    readonly cause: Cause;
  },
  signal: AbortSignal,
): Promise<'started' | 'before' | 'later' | HoldReason> => {
  const { config, name, cause } = request;
  const { limits } = deps;
  const start = async () =>
    (await deps.workflow.start(
      { name, input: { validator: config.id, kind: 'failover', cause } },
      signal,
    ))
      ? 'started'
      : 'before';
  const chain = chainLabel(config.chain);
  const [frozen, lifted] = await Promise.all([
    readFreeze(deps, signal),
    limits.readLifted(chain, signal),
  ]);
  const nowMs = deps.clock.epochMs();
  if (frozen) return { by: 'freeze', sentence: frozen.sentence };
  if (liftedUntil(lifted, nowMs) !== null) return start();
  const slot = await limits.count(chain, { execution: name, nowMs }, signal);
  if (slot === null) return { by: 'limit', sentence: '' };
  if (!slot.isNew && nowMs - slot.atMs < takeOverMs) return 'later';
  const outcome = await start();
  // The execution was started before this hour, so it needs no slot.
  if (outcome === 'before' && slot.isNew) {
    await limits.releaseSlot(chain, { execution: name, calls: false, nowMs }, signal);
  }
  return outcome;
};

/** How many of the chain's validators this watcher probes, and how many of those are failing. */
export interface FailingShare {
  readonly failing: number;
  readonly all: number;
}

/** Notifies operators once per chain, from whichever watcher is first. */
export const notifyHeldBack = async (
  deps: Pick<Deps, 'clock' | 'randomHex' | 'limits' | 'notify'>,
  options: {
    readonly held: HoldReason;
    readonly config: ValidatorConfig;
    readonly share: FailingShare | null;
  },
  signal: AbortSignal,
): Promise<void> => {
  const { held, config, share } = options;
  const { limits } = deps;
  const chain = chainLabel(config.chain);
  const nowMs = deps.clock.epochMs();
  const notification = { id: deps.randomHex(8), by: held.by };
  if (!(await limits.markNotified(chain, { notification, nowMs }, signal))) return;
  const record = await limits.read(chain, signal);
  const started = listRecentStarts(record, nowMs);
  const moved = started.filter((entry) => !entry.refused);
  const others =
    started.length > moved.length
      ? ` It refused ${started.length - moved.length} others, and a person was told of each.`
      : '';
  const names = moved
    .slice(0, maxListed)
    .map(({ execution }) => parseValidatorFromExecution(execution));
  const failing =
    share === null
      ? `An alarm fired for ${config.id} on ${chain}.`
      : `${share.failing} of ${share.all} validators of ${chain} fail at once.`;
  const message =
    held.by === 'freeze'
      ? [`${failing} Baton moves none of them.`, held.sentence, 'Next: baton breaker']
      : [
          `${failing} Baton started ${formatFailoverCount(moved.length)} within an hour${names.length === 0 ? '' : ` (${names.join(', ')})`}.${others}`,
          `It holds the rest back: at most ${record?.most ?? moved.length} may start automatically on one chain.`,
          'Check the vantages first. Two vantages with the same fault would cause exactly this alert.',
          'If a validator that was moved signs now, the vantages were right.',
          'Next: baton breaker',
          `To let the rest start: baton breaker --lift ${config.id}`,
          'To stop all failovers: baton breaker --trip --reason "…"',
        ];
  const subject =
    held.by === 'freeze'
      ? `Baton: ${chain} fails while failovers are stopped`
      : `Baton: failovers of ${chain} are held back`;
  if (
    !(await deps.notify.send({ kind: 'trouble', subject, message: message.join('\n') }, signal))
  ) {
    await limits.unmarkNotified(chain, { notification, nowMs }, signal);
  }
};

/** The refusals for which the state machine pages an operator. */
export const pagingRefusals: readonly RefusalCode[] = [
  'CandidateNotReady',
  'NoCandidate',
  'CircuitBreaker',
  'CoolDown',
  'Unobservable',
  'LeaseMissing',
  'NothingToMove',
  'DryRun',
  'WindowOver',
  'FleetFrozen',
  'TableReplaced',
];

interface StartRequest {
  readonly config: ValidatorConfig;
  readonly execution: ExecutionName;
  readonly cause: Cause;
}

/** Operator requests are never limited. Drills need no limit, because only one runs at a time. */
const isLimited = ({ cause }: StartRequest): boolean =>
  cause.kind !== 'operator' && cause.kind !== 'drill';

/** Frees the slot of an execution that Assess refused, so that another failover may start. */
export const releaseLimitSlot = async (
  deps: Pick<Deps, 'clock' | 'limits'>,
  request: StartRequest,
  code: RefusalCode,
  signal: AbortSignal,
): Promise<void> => {
  if (!isLimited(request)) return;
  const release = {
    execution: request.execution,
    calls: pagingRefusals.includes(code),
    nowMs: deps.clock.epochMs(),
  };
  // If this fails, the slot still expires within the hour.
  await deps.limits
    .releaseSlot(chainLabel(request.config.chain), release, signal)
    .catch(logAndReturn('Releasing the slot in the hourly limit', undefined));
};

/**
 * The final check of the limit, regardless of what started the execution. A watcher of an earlier
 * release does not count its starts.
 * @returns the reason for holding the failover back, or null.
 */
export const checkHourlyLimit = async (
  deps: Pick<Deps, 'clock' | 'limits'>,
  request: StartRequest,
  signal: AbortSignal,
): Promise<string | null> => {
  if (!isLimited(request)) return null;
  const chain = chainLabel(request.config.chain);
  const nowMs = deps.clock.epochMs();
  if (liftedUntil(await deps.limits.readLifted(chain, signal), nowMs) !== null) return null;
  if ((await deps.limits.count(chain, { execution: request.execution, nowMs }, signal)) !== null) {
    return null;
  }
  return `The hourly limit on automatic failovers of ${chain} is reached.`;
};
