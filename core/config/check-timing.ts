import { BatonError } from '../errors.ts';
import { durationMs, type DurationMs } from '../safety/time.ts';
import { type Timing, lapseMs, usablePromiseMs } from '../safety/timing.ts';

/** Rejects timing under which a guard might not stop before its lease ends. */

/**
 * Evaluates and explains the timing of policy `ask`. A read must fail and a round of promises must
 * complete before the deadline, and the next round must complete before those promises expire.
 */
export const explainAskTiming = (timing: Timing): { safe: boolean; sentence: string } => {
  const requiredMs = timing.pollMs + 2 * timing.readTimeoutMs;
  const byReadMs = timing.leaseMs - timing.stopMs - timing.marginMs;
  const byPromiseMs = usablePromiseMs(timing.promiseMs, timing);
  const safe = requiredMs < byReadMs && requiredMs < byPromiseMs;
  const available = `lease − stop − margin = ${byReadMs} ms; a promise of ${timing.promiseMs} ms is good for ${byPromiseMs} ms`;
  const sum = `poll ${timing.pollMs} + 2 × read timeout ${timing.readTimeoutMs} = ${requiredMs} ms`;
  return {
    safe,
    sentence: `${sum}; ${available}: ${safe ? 'both are longer' : 'both must be longer'}`,
  };
};

/**
 * Evaluates and explains the guard's requirement: `poll + read timeout + stop + margin < lease`.
 */
export const explainTiming = (
  timing: Timing,
): { usedMs: DurationMs; safe: boolean; sentence: string } => {
  const usedMs = durationMs(timing.pollMs + timing.readTimeoutMs + timing.stopMs + timing.marginMs);
  const safe = usedMs < timing.leaseMs;
  const sum = `poll ${timing.pollMs} + read timeout ${timing.readTimeoutMs} + stop ${timing.stopMs} + margin ${timing.marginMs} = ${usedMs} ms`;
  return {
    usedMs,
    safe,
    sentence: `${sum} ${safe ? '<' : '≥'} lease ${timing.leaseMs} ms; a silent guard has stopped after ${lapseMs(timing.leaseMs, timing)} ms`,
  };
};

/** @throws BatonError TimingUnsafe, with the calculation in its message. */
export const checkAskTiming = (timing: Timing): Timing => {
  const { safe, sentence: explanation } = explainAskTiming(timing);
  if (safe) return timing;
  throw new BatonError('TimingUnsafe', `unsafe timing for onControlPlaneLoss ask: ${explanation}`, {
    field: 'timing.promiseMs',
    fix: 'Raise timing.promiseMs or leaseMs, or lower pollMs, readTimeoutMs, stopMs or marginMs, until there is time to ask.',
  });
};

/** @throws BatonError TimingUnsafe, with the calculation in its message. */
export const checkTiming = (timing: Timing): Timing => {
  const { safe, sentence: explanation } = explainTiming(timing);
  if (!safe) {
    throw new BatonError('TimingUnsafe', `unsafe timing: ${explanation}`, {
      field: 'timing.leaseMs',
      fix: 'Raise timing.leaseMs, or lower pollMs, readTimeoutMs, stopMs or marginMs, until the sum is below the lease.',
    });
  }
  if (timing.movingPollMs > timing.pollMs) {
    throw new BatonError(
      'TimingUnsafe',
      `timing.movingPollMs ${timing.movingPollMs} is above timing.pollMs ${timing.pollMs}`,
      {
        field: 'timing.movingPollMs',
        fix: 'Set movingPollMs to at most pollMs.',
      },
    );
  }
  return timing;
};
