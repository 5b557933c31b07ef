import type { ValidatorConfig } from '../config/config.ts';
import type { Attempt } from '../failover/attempts.ts';
import { failoverName } from '../failover/execution-names.ts';
import { decideRepeat, getRepeatEpisode } from '../failover/repeat-request.ts';
import type { ExecutionName } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import { formatUtc, type EpochMs } from '../safety/time.ts';
import type { Sample, VerdictState } from './verdict.ts';

/**
 * What a watcher does about one validator in one round. The decision depends only on the stored
 * state and on fresh observations, so a second or a restarted watcher reaches the same one.
 */

export interface Observed {
  readonly config: ValidatorConfig;
  readonly verdict: VerdictState;
  /** The evidence for the verdict, as operators read it. */
  readonly details: string;
  /** The latest probes, oldest first. */
  readonly samples: readonly Sample[];
  /** The chain has halted, and the holder's guard is silent or reports that it does not sign. */
  readonly holderDown: boolean;
  /** Undefined if there is none, or if the verdict gave no reason to read it. */
  readonly lease: Lease | undefined;
  readonly paused: boolean;
  /** Newest first. */
  readonly attempts: readonly Attempt[];
  /** Identifies the current streak of unhealthy rounds. All vantages share it. */
  readonly episode: string;
  /** When that streak began. */
  readonly beganMs: number;
  /** Operators have been paged about it. */
  readonly paged: boolean;
  readonly nowMs: EpochMs;
}

export interface StartAction {
  readonly kind: 'start';
  readonly name: ExecutionName;
  /** The earlier execution whose slot in the hourly limit this one takes over. */
  readonly replaces: ExecutionName | null;
}

export type Action = StartAction | { readonly kind: 'page' };

export type Reason =
  | 'Healthy'
  | 'Paused'
  | 'NotDown'
  | 'AlertOnly'
  | 'NotEnrolled'
  | 'Running'
  | 'Denied'
  | 'BackingOff'
  | 'Unfinished'
  | 'Failover'
  | 'Retry';

export interface Decision {
  readonly reason: Reason;
  /** What the watcher does and why, in one line. */
  readonly message: string;
  readonly actions: readonly Action[];
}

/** How many consecutive unobservable rounds trigger a page. */
export const unobservableRounds = 6;

const isUnobservable = (samples: readonly Sample[]): boolean =>
  samples.length >= unobservableRounds &&
  samples
    .slice(-unobservableRounds)
    .every(({ observations }) =>
      Object.values(observations).every((observation) => observation === 'unobservable'),
    );

const wait = (reason: Reason, message: string): Decision => ({ reason, message, actions: [] });

/** A chain that halted together with the validator may be waiting for it. */
const isDown = ({ verdict, holderDown }: Observed): boolean =>
  verdict === 'failing' || (verdict === 'halted' && holderDown);

const isAlertOnly = ({ policy, custody }: ValidatorConfig): boolean =>
  policy.mode === 'watch' || custody === 'gate';

/** Pages once for each streak, and only about what no execution will report. */
const shouldPage = ({ config, verdict, samples, paged, paused }: Observed): boolean =>
  !paged &&
  !paused &&
  verdict !== 'healthy' &&
  ((verdict === 'failing' && isAlertOnly(config)) ||
    verdict === 'halted' ||
    isUnobservable(samples));

const decideExecution = (observed: Observed): Decision => {
  const { config, verdict, lease, beganMs, nowMs } = observed;
  if (verdict === 'healthy') return wait('Healthy', 'The validator signs.');
  if (observed.paused) return wait('Paused', 'The validator is paused.');
  if (!isDown(observed)) return wait('NotDown', `The verdict is ${verdict}, not failing.`);
  if (isAlertOnly(config)) return wait('AlertOnly', 'Its policy allows only alerts.');
  if (!lease) return wait('NotEnrolled', 'The validator has no lease.');
  const { validator, term, phase, claim } = lease;
  // The execution that took this term has already been approved.
  const attempts = observed.attempts.map((attempt) =>
    attempt.execution === claim && attempt.move
      ? { ...attempt, move: { ...attempt.move, answerByMs: 0 } }
      : attempt,
  );
  const repeat = decideRepeat(attempts, { beganMs, nowMs });
  if (repeat.state === 'again') {
    if (nowMs < repeat.atMs) {
      return wait('BackingOff', `Baton asks again from ${formatUtc(repeat.atMs)}.`);
    }
    const name = failoverName({ validator, term, episode: getRepeatEpisode(repeat.after) });
    return {
      reason: 'Retry',
      message: `Starting ${name}, because nobody answered ${repeat.after}.`,
      actions: [{ kind: 'start', name, replaces: repeat.after }],
    };
  }
  if (repeat.state === 'open') return wait('Running', 'An approval request is open.');
  if (repeat.state === 'denied') return wait('Denied', 'An approver denied the failover.');
  if (phase !== 'HELD') return wait('Unfinished', `Term ${term} is ${phase}.`);
  const name = failoverName({ validator, term, episode: observed.episode });
  return {
    reason: 'Failover',
    message: `Starting ${name}, because the validator is down.`,
    actions: [{ kind: 'start', name, replaces: null }],
  };
};

export const decide = (observed: Observed): Decision => {
  const decision = decideExecution(observed);
  return shouldPage(observed)
    ? { ...decision, actions: [...decision.actions, { kind: 'page' }] }
    : decision;
};
