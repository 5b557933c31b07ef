import { Prng } from '../../prng.ts';
import type { ClientEvent } from '../events.ts';
import { firstStart, listEvents } from '../events.ts';
import {
  awsFaults,
  isolation,
  lastingFaults,
  movesByHand,
  peersCut,
  quickCommands,
} from '../faults.ts';
import type { DriverModel } from '../network.ts';
import { drawPlan, type Plan, type Step } from '../plan.ts';
import { stopGuard } from './machine-steps.ts';
import { drawSetUp } from './set-ups.ts';
import { stories } from './stories/stories.ts';
import type { Story } from './stories/story.ts';

/** What one run of the obedient operator draws: a set-up, faults and a story. */

export interface ObedientPlan extends Plan {
  readonly story: Story | null;
  readonly storyAfterMs: number;
  /** The longest time between two looks at Baton. */
  readonly maxLookMs: number;
}

/** None of these ends by itself, so only Baton or its advice can end it. */
export const unrepairedFaults: readonly ClientEvent[] = [
  {
    id: 'powered-off',
    title: 'A machine is switched off, and stays off',
    begin: (machine, { hosting }) => hosting.setPower(machine, false),
  },
  {
    id: 'client-stopped',
    title: 'systemctl stop for the client, and nobody starts it',
    begin: ({ systemd }) => systemd.stop(),
  },
  {
    id: 'guard-stopped',
    title: 'systemctl stop for the guard, and nobody starts it',
    begin: stopGuard,
  },
];

export const lossForGood: ClientEvent = {
  id: 'machine-lost',
  title: 'A machine is lost for good, while another one exists',
  begin: (machine, { machines, listed }) => {
    if (listed.length < 2 || machines.some(({ destroyed }) => destroyed)) return;
    machine.crash('it is lost');
    machine.destroyed = true;
  },
};

const drawStep = (random: Prng, { model, arrangement, policy }: Plan): Step => {
  const { events } = random.weighted([
    { weight: 4, events: listEvents(model).filter((one) => one !== firstStart && !one.isMove) },
    { weight: 4, events: [isolation] },
    { weight: 3, events: awsFaults },
    { weight: policy === 'ask' ? 2 : 0, events: [peersCut] },
    { weight: 1, events: quickCommands },
    { weight: 2, events: lastingFaults.filter(({ needsApprover }) => !needsApprover) },
    { weight: 5, events: unrepairedFaults },
    { weight: 1.5, events: [lossForGood] },
    { weight: arrangement === 'active-active' ? 0 : 1.5, events: movesByHand },
  ]);
  return {
    event: random.pick(events),
    target: random.chance(0.65) ? 'holder' : 'standby',
    afterMs: random.between(0, random.pick([5_000, 60_000, 240_000])),
  };
};

/** A different stream from the run's own. */
const planStream = 0x0bed;

export const openStream = (seed: number): Prng => new Prng(seed + planStream * 2 ** 32);

/** @returns null if the story that is asked for does not fit this seed's set-up. */
export const drawObedientPlan = (
  model: DriverModel,
  seed: number,
  storyId?: string,
): ObedientPlan | null => {
  const random = openStream(-seed);
  const setUp = drawSetUp(model, random);
  const plan: Plan = {
    ...drawPlan(model, seed),
    ...setUp,
    setup: setUp.setup === 'auto' ? 'auto' : 'approve',
    publishesAll: true,
    attester: random.pick(['powers-off', 'fences'] as const),
  };
  const fitting = stories.filter(({ id, fits }) => id === (storyId ?? id) && fits(plan));
  if (fitting.length === 0 && storyId !== undefined) return null;
  const story = random.chance(0.6) || storyId !== undefined ? random.pick(fitting) : null;
  const length = random.int(3) + (story ? 0 : 1);
  return {
    ...plan,
    steps: Array.from({ length }, () => drawStep(random, plan)),
    story,
    ...story?.needs,
    storyAfterMs: random.between(0, random.pick([5_000, 200_000])),
    maxLookMs: random.pick([30_000, 90_000, 180_000]),
  };
};
