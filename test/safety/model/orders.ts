import { decidePowerOn } from '../../../core/failover/fencing/power-on.ts';
import {
  addOrder,
  isArriving,
  isNewHolder,
  isUnderWay,
  onPowerShown,
  type PowerOrder,
} from '../../../core/failover/fencing/power-order.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { amber, birch, fencing, makeLease, proof, t, v } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';

/**
 * hub-2 orders amber off while hub-1 moves there. Each read and write is a step. The sender may end
 * at any point, and the order may be lost, or come later than its time. Within that time it must not
 * hit hub-1. If it does so later, Baton must power amber on again.
 *
 * Assumed: a release writes the lease within 10 s of its proof, and a provider that shows a stale
 * "off" does not also exceed its time.
 */

export const orderBreaks = {
  unread: 'a release does not read the orders that are under way',
  'recorded-late': 'an order is recorded only after it has been sent',
  unconfirmed: 'a fence does not read the leases again after it has recorded its order',
  stale: 'a stale "off" ends an order',
  deadlock: 'a fence that cannot use an "off" blocks the power-on',
} as const;
export type OrderBreak = keyof typeof orderBreaks;

interface World {
  readonly nowMs: number;
  readonly sender: 'idle' | 'decided' | 'recorded' | 'confirmed' | 'ended';
  readonly record: PowerOrder | undefined;
  readonly atProvider: 'nothing' | 'timely' | 'late';
  readonly isOn: boolean;
  /** `checked`: the release has found no order. `leaving`: hub-1 is being fenced on amber. */
  readonly move: 'away' | 'fencing' | 'fenced' | 'checked' | 'there' | 'leaving';
}

const kind = 'ovh';
const sender = validatorId.parse('hub-2');

const step = (description: string, to: World, wrong: string | null = null): Step<World> => ({
  describe: () => description,
  to,
  wrong,
});

const getLease = ({ move, nowMs }: World): Lease => {
  if (move === 'away') return makeLease({ holder: birch, candidate: birch });
  if (move === 'there') return makeLease({ term: t(2), releasedTerm: t(2) });
  if (move === 'leaving') return fencing({ term: t(3), releasedTerm: t(2) });
  const lease = fencing({ holder: birch, candidate: amber });
  return move === 'fencing'
    ? lease
    : { ...lease, phase: 'FENCED', evidence: proof({ atMs: nowMs }) };
};

const toUser = (world: World) => ({ node: amber, lease: getLease(world), report: undefined });

const senderSteps = (world: World, broken: OrderBreak | null): Step<World>[] => {
  const { nowMs } = world;
  const isFree = !isArriving(toUser(world), nowMs) && !isNewHolder(toUser(world), []);
  const record = addOrder(
    world.record,
    { revision: '', validator: sender, purpose: 'fence', tenures: [], mayRestart: true },
    { kind, nowMs },
  );
  const isLate = broken === 'recorded-late';
  const end = step('The fence of hub-2 dies, or gets another proof.', {
    ...world,
    sender: 'ended',
  });
  switch (world.sender) {
    case 'idle':
      return isFree
        ? [step('hub-2 finds no neighbour on amber.', { ...world, sender: 'decided' })]
        : [];
    case 'decided':
      return [
        end,
        step('hub-2 prepares its order.', {
          ...world,
          sender: 'recorded',
          ...(!isLate && { record }),
        }),
      ];
    case 'recorded':
      return [
        end,
        isFree || broken === 'unconfirmed'
          ? step('hub-2 goes ahead.', { ...world, sender: 'confirmed' })
          : step('hub-2 withdraws its order.', { ...world, sender: 'idle', record: undefined }),
      ];
    case 'confirmed':
      return [
        end,
        step('hub-2 sends its order.', {
          ...world,
          sender: 'ended',
          atProvider: 'timely',
          ...(isLate && { record }),
        }),
      ];
    case 'ended':
      return [];
  }
};

const moveSteps = (world: World, broken: OrderBreak | null): Step<World>[] => {
  const isClear = !isUnderWay(world.record, world.nowMs);
  const to = (move: World['move'], description: string): Step<World> =>
    step(description, { ...world, move });
  switch (world.move) {
    case 'away':
      return isClear && world.isOn ? [to('fencing', 'hub-1 takes a term, to move to amber.')] : [];
    case 'fencing':
      return [to('fenced', 'birch is fenced.')];
    case 'fenced':
      return [
        (isClear || broken === 'unread') && world.isOn
          ? to('checked', 'The release finds amber ready.')
          : to('away', 'The release is refused, and birch is reinstated.'),
      ];
    case 'checked':
      return [to('there', 'amber gets the key of hub-1.')];
    case 'there':
      return world.isOn ? [] : [to('leaving', 'hub-1 begins to fence amber.')];
    case 'leaving':
      return [];
  }
};

const providerSteps = (world: World, broken: OrderBreak | null): Step<World>[] => {
  const { record, atProvider, nowMs } = world;
  const steps: Step<World>[] = [];
  if (atProvider !== 'nothing') {
    const after: World = { ...world, atProvider: 'nothing' };
    const isHit = atProvider === 'timely' && world.move === 'there';
    steps.push(
      step('The order is lost.', after),
      step(
        'amber loses its power.',
        { ...after, isOn: false },
        isHit ? 'The order stops hub-1.' : null,
      ),
    );
  }
  if (!record || record.status === 'closed' || world.sender !== 'ended') return steps;
  if (nowMs < record.dueMs) {
    const late = atProvider === 'nothing' ? atProvider : 'late';
    if (record.status === 'sent' || late === 'nothing') {
      steps.push(
        step("The order's time passes.", { ...world, nowMs: record.dueMs, atProvider: late }),
      );
    }
    const seen = onPowerShown(
      record,
      { kind, shown: 'off', mayBeStale: broken !== 'stale' },
      nowMs,
    );
    steps.push(step('Rejoin reads "off", which may be stale.', { ...world, record: seen }));
  }
  if (world.isOn) {
    const seen = onPowerShown(record, { kind, shown: 'on', mayBeStale: true }, nowMs);
    steps.push(step('Rejoin reads "on".', { ...world, record: seen }));
  }
  return steps;
};

/** What Rejoin does when it next reads "off". The order was not for this guard, so it proves nothing. */
const wouldPowerOn = (world: World, broken: OrderBreak | null): boolean => {
  const { record, nowMs } = world;
  const user = toUser(world);
  if (!record || record.status === 'closed' || !isNewHolder(user, record.tenures)) return false;
  const { action } = decidePowerOn({
    ...user,
    cut: { term: user.lease.term, atMs: nowMs, failures: 0, isClosed: false },
    neighbours: [],
    fencedNext: [],
    signingElsewhere: [],
    cannotUseOff: broken === 'deadlock' ? [] : [v],
    hasUncontrolledSigner: false,
    isSuspended: false,
    nowMs,
  });
  return action === 'start';
};

export const ordersModel = (name: string, broken: OrderBreak | null): Model<World> => ({
  name,
  initial: {
    nowMs: 0,
    sender: 'idle',
    record: undefined,
    atProvider: 'nothing',
    isOn: true,
    move: 'away',
  },
  steps: (world) => [
    ...senderSteps(world, broken),
    ...moveSteps(world, broken),
    ...providerSteps(world, broken),
  ],
  wrong: (world) =>
    !world.isOn && getLease(world).holder === amber && !wouldPowerOn(world, broken)
      ? 'hub-1 stays down, because nothing powers amber on.'
      : null,
  encode: (world) => JSON.stringify(world),
});
