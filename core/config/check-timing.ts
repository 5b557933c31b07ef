import { BatonError } from '../errors.ts';
import { askArithmetic, timingArithmetic, type Timing } from '../safety/timing.ts';

/** Refuses timing that does not add up to a lease which is surely over in time. */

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
    throw new BatonError('TimingUnsafe', `timing.movingPollMs ${of.movingPollMs} is above timing.pollMs ${of.pollMs}`, {
      field: 'timing.movingPollMs',
      fix: 'Set movingPollMs to at most pollMs.',
    });
  }
  return of;
};
