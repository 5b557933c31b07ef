import { getChain } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { Plan } from '../../core/failover/plan.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import type { Deps } from '../middleware/deps.ts';

/**
 * Lets a switchover wait for a time when the validator has no duties. The wait comes before the
 * term is taken, so it does not affect who may sign.
 */

const queryTimeoutMs = durationMs(8_000);
/** Each wait adds a few events to the execution history, which is limited to 25,000. */
const minWaitMs = 5_000;
/** Check again regularly, because slots and blocks can arrive faster or slower than scheduled. */
const maxWaitMs = 60_000;

export interface QuietInput {
  readonly config: ValidatorConfig;
  readonly plan: Plan;
  readonly lease: Lease;
  /** The total wait so far, and the end of the planned move's window. */
  readonly waiting: { readonly waitedMs: number; readonly notAfter: string | null } | undefined;
}

export interface QuietResult {
  readonly later: {
    readonly seconds: number;
    readonly waitedMs: number;
    readonly sentence: string;
  } | null;
  /** Text to append to the result when there is no wait. Empty, or starts with a space. */
  readonly sentence: string;
}

const headTimeoutMs = durationMs(500);
const headPollMs = durationMs(25);
const maxBlockWaitMs = 8_000;

/**
 * On chains where the validator signs every block, waits until a block has just been produced,
 * which leaves the most time until the next one. This does not affect who may sign. Returns
 * immediately if the vantages show no head.
 */
export const waitForNextBlock = async (
  deps: Pick<Deps, 'chains' | 'clock'>,
  config: ValidatorConfig,
  signal: AbortSignal,
): Promise<void> => {
  const { clock } = deps;
  if (getChain(config).signsEachBlock !== true) return;
  const startedMs = clock.monotonicMs();
  const limitMs = Math.min(maxBlockWaitMs, config.timing.quietWaitMs);
  let firstHead: number | null = null;
  while (elapsedMs(startedMs, clock.monotonicMs()) < limitMs) {
    const head = await deps.chains.getHead(
      config,
      AbortSignal.any([signal, clock.timeout(headTimeoutMs)]),
    );
    firstHead ??= head;
    if (head === null || head !== firstHead) return;
    await clock.sleep(headPollMs, signal);
  }
};

/**
 * Only a switchover waits, and only while its plan still matches the lease. Otherwise the
 * conditional write reports what happened.
 */
export const mayWait = ({ plan, lease }: QuietInput): boolean =>
  plan.kind === 'switchover' &&
  plan.phase === 'HELD' &&
  lease.term === plan.term &&
  lease.phase === plan.phase;

/**
 * Decides whether to wait, and for how long before checking again. The total wait is bounded by the
 * configuration and by the move's window.
 */
export const planQuietWait = async (
  deps: Pick<Deps, 'chains' | 'clock'>,
  input: QuietInput,
  signal: AbortSignal,
): Promise<QuietResult> => {
  const { config, waiting } = input;
  const { quietWaitMs } = config.timing;
  if (!waiting || !mayWait(input) || quietWaitMs === 0) return { later: null, sentence: '' };
  const { waitedMs, notAfter } = waiting;
  const windowLeftMs = notAfter === null ? Infinity : Date.parse(notAfter) - deps.clock.epochMs();
  const leftMs = Math.min(quietWaitMs - waitedMs, windowLeftMs);
  const quietInMs = await deps.chains.getQuietDelay(
    config,
    durationMs(Math.max(0, leftMs)),
    AbortSignal.any([signal, deps.clock.timeout(queryTimeoutMs)]),
  );
  if (quietInMs === null) return { later: null, sentence: '' };
  if (quietInMs === 0) return { later: null, sentence: ' Waiting would not avoid a duty.' };
  if (leftMs < minWaitMs) {
    return {
      later: null,
      sentence: ' The wait for a time without duties has reached its limit.',
    };
  }
  const seconds = Math.floor(Math.min(leftMs, maxWaitMs, Math.max(minWaitMs, quietInMs)) / 1_000);
  const sentence = `Waiting ${seconds} s: ${config.id} has a gap between duties in about ${Math.round(quietInMs / 1_000)} s. Baton takes the term then.`;
  return { later: { seconds, waitedMs: waitedMs + seconds * 1_000, sentence }, sentence: '' };
};
