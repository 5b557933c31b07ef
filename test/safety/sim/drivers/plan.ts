import { Prng } from '../prng.ts';
import type { Pace } from './client-process.ts';
import type { Setup } from './deployment.ts';
import { firstStart, listEvents, type ClientEvent } from './events.ts';
import type { DriverModel } from './network.ts';

export interface Step {
  readonly event: ClientEvent;
  readonly target: 'holder' | 'standby';
  /** The time since the previous step. Null waits until all is well again. */
  readonly afterMs: number | null;
}

/** What happens in one run. */
export interface Plan {
  readonly model: DriverModel;
  readonly seed: number;
  readonly setup: Setup;
  readonly policy: 'hold' | 'stop';
  readonly pace: Pace;
  readonly steps: readonly Step[];
}

/** A different stream from the run's own. */
const planStream = 0xd71e;

/** With distinct keys, no approver should accept a failover before the stash has acted. */
export const listSetups = ({ allowsAuto, hasDistinctKeys }: DriverModel): Setup[] => [
  'unanswered',
  ...(hasDistinctKeys ? [] : (['approve'] as const)),
  ...(allowsAuto ? (['auto'] as const) : []),
];

/** One event on the holder, with the client of a main network. */
export const planEvent = (
  model: DriverModel,
  event: ClientEvent,
  options: Pick<Plan, 'seed' | 'setup'>,
): Plan => ({
  ...options,
  model,
  policy: 'hold',
  pace: model.pace,
  steps: [{ event, target: 'holder', afterMs: null }],
});

/** One to three events, which may overlap, with a client of any speed. */
export const drawPlan = (model: DriverModel, seed: number): Plan => {
  const random = new Prng(seed + planStream * 2 ** 32);
  const scale = random.pick([0.002, 0.02, 0.1, 0.3, 1]) * random.between(0.8, 1.2);
  const pace = {
    loadMs: Math.round(model.pace.loadMs * scale),
    replayMs: Math.round(model.pace.replayMs * scale),
    stopMs: model.pace.stopMs * random.pick([0.02, 0.2, 1, 3]),
    adminMs: model.pace.adminMs * random.pick([0.2, 1, 1, 8]),
  };
  const steps = Array.from({ length: 1 + random.int(3) }, (_, index): Step => {
    const event = random.pick(listEvents(model).filter((one) => index === 0 || one !== firstStart));
    const overlaps = index > 0 && !event.isMove && random.chance(0.5);
    return {
      event,
      target: random.chance(0.75) ? 'holder' : 'standby',
      afterMs: overlaps ? random.between(0, random.pick([5_000, 60_000 + pace.loadMs])) : null,
    };
  });
  const setup = random.pick(listSetups(model));
  return { model, seed, setup, policy: random.chance(0.25) ? 'stop' : 'hold', pace, steps };
};
