import { BatonError } from '../errors.ts';
import { durationMs, type DurationMs } from '../safety/time.ts';
import { type Timing, lapseMs, usablePromiseMs } from '../safety/timing.ts';

/** Refuses timing that does not add up to a lease which is surely over in time. */

/**
 * Policy `ask` in words and numbers: a read must fail and a round be answered before the deadline,
 * and the next round before the promises end.
 */
export const askArithmetic = (of: Timing): { safe: boolean; sentence: string } => {
  const neededMs = of.pollMs + 2 * of.readTimeoutMs;
  const byReadMs = of.leaseMs - of.stopMs - of.marginMs;
  const byPromiseMs = usablePromiseMs(of.promiseMs, of);
  const safe = neededMs < byReadMs && neededMs < byPromiseMs;
  const good = `lease − stop − margin = ${byReadMs} ms; a promise of ${of.promiseMs} ms is good for ${byPromiseMs} ms`;
  const sum = `poll ${of.pollMs} + 2 × read timeout ${of.readTimeoutMs} = ${neededMs} ms`;
  return {
    safe,
    sentence: `${sum}; ${good}: ${safe ? 'both are longer' : 'both must be longer'}`,
  };
};

/** The guard's duty in words and numbers: `poll + read timeout + stop + margin < lease`. */
export const timingArithmetic = (
  of: Timing,
): { usedMs: DurationMs; safe: boolean; sentence: string } => {
  const usedMs = durationMs(of.pollMs + of.readTimeoutMs + of.stopMs + of.marginMs);
  const safe = usedMs < of.leaseMs;
  const sum = `poll ${of.pollMs} + read timeout ${of.readTimeoutMs} + stop ${of.stopMs} + margin ${of.marginMs} = ${usedMs} ms`;
  return {
    usedMs,
    safe,
    sentence: `${sum} ${safe ? '<' : '≥'} lease ${of.leaseMs} ms; a silent guard has stopped after ${lapseMs(of.leaseMs, of)} ms`,
  };
};

/** @throws BatonError TimingUnsafe, with the sum. */
export const checkAsk = (of: Timing): Timing => {
  const { safe, sentence } = askArithmetic(of);
  if (safe) return of;
  throw new BatonError('TimingUnsafe', `unsafe timing for onControlPlaneLoss ask: ${sentence}`, {
    field: 'timing.promiseMs',
    fix: 'Raise timing.promiseMs or leaseMs, or lower pollMs, readTimeoutMs, stopMs or marginMs, until there is time to ask.',
  });
};

/** @throws BatonError TimingUnsafe, with the sum. */
export const checkTiming = (of: Timing): Timing => {
  const { safe, sentence } = timingArithmetic(of);
  if (!safe) {
    throw new BatonError('TimingUnsafe', `unsafe timing: ${sentence}`, {
      field: 'timing.leaseMs',
      fix: 'Raise timing.leaseMs, or lower pollMs, readTimeoutMs, stopMs or marginMs, until the sum is below the lease.',
    });
  }
  if (of.movingPollMs > of.pollMs) {
    throw new BatonError(
      'TimingUnsafe',
      `timing.movingPollMs ${of.movingPollMs} is above timing.pollMs ${of.pollMs}`,
      {
        field: 'timing.movingPollMs',
        fix: 'Set movingPollMs to at most pollMs.',
      },
    );
  }
  return of;
};
