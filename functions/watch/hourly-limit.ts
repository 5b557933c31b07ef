import { chainLabel, type ValidatorConfig } from '../../core/config/config.ts';
import type { RefusalCode } from '../../core/failover/assess-input.ts';
import { validatorOf } from '../../core/failover/execution-names.ts';
import {
  failovers,
  liftedUntil,
  startedNow,
  type Telling,
} from '../../core/failover/hourly-limit.ts';
import type { Cause } from '../../core/failover/plan.ts';
import type { ExecutionName } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { frozenNow } from '../queries/breaker.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Failovers that start by themselves: no more than a few of one chain within an hour, and none
 * while the fleet is frozen.
 */

/**
 * Whoever counted an execution starts it at once. Who finds it counted and not started after this
 * time does it instead.
 */
const takeOverMs = durationMs(10_000);
/** Names in a message. */
const mostNamed = 20;

/** What keeps a failover from starting. */
export interface HeldBackBy {
  readonly by: Telling['by'];
  /** What freezes the fleet; empty when the limit holds. */
  readonly sentence: string;
}

/**
 * Starts it, unless it is held back.
 * @returns `before`: it runs, or ran; `later`: another watcher starts it at this moment.
 * @throws BatonError when nobody knows how many were started: then none is.
 */
export const startByItself = async (
  deps: Pick<Deps, 'clock' | 'records' | 'limits' | 'workflow'>,
  of: { readonly config: ValidatorConfig; readonly name: ExecutionName; readonly cause: Cause },
  signal: AbortSignal,
): Promise<'started' | 'before' | 'later' | HeldBackBy> => {
  const { config, name, cause } = of;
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
    frozenNow(deps, signal),
    limits.readLifted(chain, signal),
  ]);
  const nowMs = deps.clock.epochMs();
  if (frozen) return { by: 'freeze', sentence: frozen.sentence };
  if (liftedUntil(lifted, nowMs) !== null) return start();
  const place = await limits.count(chain, { execution: name, nowMs }, signal);
  if (place === null) return { by: 'limit', sentence: '' };
  if (!place.isNew && nowMs - place.atMs < takeOverMs) return 'later';
  const how = await start();
  // It was started before this hour: nothing new moves.
  if (how === 'before' && place.isNew) {
    await limits.giveBack(chain, { execution: name, calls: false, nowMs }, signal);
  }
  return how;
};

/** How many validators of the chain the teller looks at, and how many of them fail. */
export interface FailingShare {
  readonly failing: number;
  readonly all: number;
}

/** Tells people once for the whole chain, whoever finds it first. */
export const tellHeld = async (
  deps: Pick<Deps, 'clock' | 'randomHex' | 'limits' | 'notify'>,
  of: {
    readonly held: HeldBackBy;
    readonly config: ValidatorConfig;
    readonly seen: FailingShare | null;
  },
  signal: AbortSignal,
): Promise<void> => {
  const { held, config, seen } = of;
  const { limits } = deps;
  const chain = chainLabel(config.chain);
  const nowMs = deps.clock.epochMs();
  const telling = { id: deps.randomHex(8), by: held.by };
  if (!(await limits.beginTelling(chain, { telling, nowMs }, signal))) return;
  const record = await limits.read(chain, signal);
  const started = startedNow(record, nowMs);
  const moved = started.filter((one) => !one.refused);
  const others =
    started.length > moved.length
      ? ` It refused ${started.length - moved.length} others, and a person was told of each.`
      : '';
  const names = moved.slice(0, mostNamed).map(({ execution }) => validatorOf(execution));
  const failing =
    seen === null
      ? `An alarm fired for ${config.id} on ${chain}.`
      : `${seen.failing} of ${seen.all} validators of ${chain} fail at once.`;
  const message =
    held.by === 'freeze'
      ? [`${failing} Baton moves none of them.`, held.sentence, 'Next: baton breaker']
      : [
          `${failing} Baton started ${failovers(moved.length)} within an hour${names.length === 0 ? '' : ` (${names.join(', ')})`}.${others}`,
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
    await limits.forgetTelling(chain, { telling, nowMs }, signal);
  }
};

/** Refusals of which the state machine tells a person. */
export const calling: readonly RefusalCode[] = [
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

/** What a person asks for is never held up, and of drills one runs at a time. */
const isLimited = ({ cause }: StartRequest): boolean =>
  cause.kind !== 'operator' && cause.kind !== 'drill';

/** Assess refused it: it moved nothing, and another one may start in its place. */
export const giveBack = async (
  deps: Pick<Deps, 'clock' | 'limits'>,
  asked: StartRequest,
  code: RefusalCode,
  signal: AbortSignal,
): Promise<void> => {
  if (!isLimited(asked)) return;
  const of = {
    execution: asked.execution,
    calls: calling.includes(code),
    nowMs: deps.clock.epochMs(),
  };
  // A place that is not given back is free within the hour.
  await deps.limits.giveBack(chainLabel(asked.config.chain), of, signal).catch(() => undefined);
};

/**
 * The last word on the limit, whoever started it: a watcher of an earlier release counts nothing.
 * @returns why it is held back, or null.
 */
export const overLimit = async (
  deps: Pick<Deps, 'clock' | 'limits'>,
  asked: StartRequest,
  signal: AbortSignal,
): Promise<string | null> => {
  if (!isLimited(asked)) return null;
  const chain = chainLabel(asked.config.chain);
  const nowMs = deps.clock.epochMs();
  if (liftedUntil(await deps.limits.readLifted(chain, signal), nowMs) !== null) return null;
  if ((await deps.limits.count(chain, { execution: asked.execution, nowMs }, signal)) !== null) {
    return null;
  }
  return `The hourly limit on automatic failovers of ${chain} is reached.`;
};
