import {
  listCutGuards,
  mayOrder,
  updateOrder,
  type ServerOrder,
  type ServerRecord,
} from '../../../core/failover/fencing/server-record.ts';
import type { CutGuard } from '../../../core/safety/power-proof.ts';
import {
  getHeartbeat,
  guardSilenceMs,
  proveServerOff,
} from '../../../core/safety/provider-proof.ts';
import { amber, fencing, makeReport, t, v } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';

/**
 * The switch of a rented server. Its button toggles, its orders may be lost, and its state is stale.
 * Terms are taken and given back, and an operator may start or power-cycle the server. The holder
 * never gives up its key. No proof may be accepted while it has one, and no order may start the server.
 *
 * Assumed: the provider shows every change within its time for an order, an order has its effect
 * within that time or never, nobody turns the server off meanwhile, and a new guard reports when it
 * first reads the lease.
 */

export const providerBreaks = {
  unconfirmed: "a provider's switch counts although no real cut has shown that it is the node's",
  'already-off': 'a server counts as off although it was never seen on',
  'new-guard': 'an earlier cut counts although a new guard has run since',
  unrecorded: 'an order to a provider is not recorded, and so is repeated',
  report: 'a guard that reports does not overrule a false "off"',
  signature: 'a signature does not overrule a false "off"',
  unseen: 'a false "off" follows an order, and the node neither reports nor is seen to sign',
  'young-guard': 'an "off" counts although it may be older than the guard',
  lag: "the provider's state is older than its time for an order",
  panel: 'an operator turns the server off while Baton may press its button',
} as const;
export type ProviderBreak = keyof typeof providerBreaks;

interface World {
  readonly term: number;
  readonly isFencing: boolean;
  /** Null until the operator has configured the switch. */
  readonly isOwnServer: boolean | null;
  /** What shows of a node that has the key. Only a hidden one needs a truthful provider. */
  readonly life: 'hidden' | 'report' | 'signature';
  readonly isOn: boolean;
  readonly shown: 'on' | 'off';
  /** Whether an operator has power-cycled the server, and the provider has shown that. */
  readonly cycle: 'none' | 'unshown' | 'shown';
  /** The guard started less than the provider's time ago. */
  readonly isGuardYoung: boolean;
  readonly presses: number;
  readonly writer: number;
  readonly isGuardUp: boolean;
  readonly hasKey: boolean;
  readonly order: ServerOrder | undefined;
  /** The writer of the report when this term's fence first saw "off". */
  readonly firstOff: number | null;
}

/** A power cycle multiplies the states, so the runs with one have fewer terms. */
const maxTerms = { withCycle: 2, without: 4 };
const maxWriter = 2;
const server = 'hetzner-robot/1';

const step = (description: string, to: World, wrong: string | null = null): Step<World> => ({
  describe: () => description,
  to,
  wrong,
});

const toRecord = ({ shown, order }: World): ServerRecord => ({
  read: { id: '', state: shown },
  nextReadMs: 0,
  order,
});

const getGuard = ({ term, isFencing, writer }: World): CutGuard => ({
  validator: v,
  node: amber,
  term: isFencing ? t(term) : undefined,
  writer: String(writer),
});

/** It is always time 0, and an order whose time has passed was due at 0. */
const read = (world: World): World => ({
  ...world,
  order: updateOrder(world.order, world.shown, 0),
});

/** What `ProviderSwitch.off` does, for this validator or for another on the machine. */
const orderOff = (before: World, broken: ProviderBreak | null): World => {
  const world = read(before);
  const guard = getGuard(world);
  if (mayOrder(toRecord(world), 'off')) {
    const order: ServerOrder = { id: '', target: 'off', dueMs: 1, guards: [guard], status: 'sent' };
    return {
      ...world,
      presses: world.presses + 1,
      order: broken === 'unrecorded' ? undefined : order,
    };
  }
  const { order } = world;
  if (world.shown !== 'on' || order?.status !== 'sent') return world;
  if (order.guards.some(({ term, writer }) => term === guard.term && writer === guard.writer))
    return world;
  return { ...world, order: { ...order, guards: [...order.guards, guard] } };
};

const isProven = (world: World, broken: ProviderBreak | null): boolean => {
  if (world.firstOff === null) return false;
  const shows = (life: World['life']): boolean =>
    world.hasKey && world.life === life && broken !== life;
  const stored = listCutGuards(toRecord(world));
  const isUnbound = broken === 'already-off' || (broken === 'new-guard' && stored.length > 0);
  const guards = isUnbound ? [getGuard(world)] : stored;
  const heartbeat = getHeartbeat(makeReport({ writer: String(world.firstOff), sequence: 1 }));
  const { outcome } = proveServerOff(fencing({ term: t(world.term) }), {
    confirmedServer: world.isOwnServer === true || broken === 'unconfirmed' ? server : null,
    reading: { kind: 'provider', server, id: 'later', state: world.shown, guards },
    firstOff: { readId: 'first', heartbeat, waitedMs: 0 },
    report: makeReport({ writer: String(world.writer), sequence: shows('report') ? 2 : 1 }),
    mayPredateGuard: world.isGuardYoung && broken !== 'young-guard',
    maySign: shows('signature'),
    waitedMs: guardSilenceMs,
    atMs: 0,
  });
  return outcome === 'proof';
};

const batonSteps = (world: World, broken: ProviderBreak | null): Step<World>[] => {
  const steps = [step('A fence wants the server off.', orderOff(world, broken))];
  const next = { ...world, term: world.term + 1, firstOff: null };
  if (world.term < (world.cycle === 'none' ? maxTerms.without : maxTerms.withCycle)) {
    steps.push(step('A term is taken.', { ...next, isFencing: true }));
    if (world.isFencing) steps.push(step('amber is reinstated.', { ...next, isFencing: false }));
  }
  if (world.isFencing) {
    const seen = read(world);
    const firstOff = seen.shown === 'off' ? (seen.firstOff ?? seen.writer) : null;
    const wrong = seen.hasKey && isProven(seen, broken) ? 'amber is fenced, and can sign.' : null;
    steps.push(step(`The fence reads "${seen.shown}".`, { ...seen, firstOff }, wrong));
  }
  return steps;
};

const serverSteps = (world: World, broken: ProviderBreak | null): Step<World>[] => {
  const { isOn, order, presses } = world;
  const actual = isOn ? 'on' : 'off';
  const steps = [step(`The provider shows "${actual}".`, { ...world, shown: actual })];
  const isAwaited = order?.status === 'sent' || (order !== undefined && world.cycle !== 'none');
  if (!isAwaited || world.life !== 'hidden' || broken === 'unseen') {
    steps.push(step('The provider loses track, and shows "off".', { ...world, shown: 'off' }));
  }
  if (presses > 0) {
    const after = { ...world, presses: presses - 1 };
    const node = world.isOwnServer ? { isGuardUp: false, hasKey: false } : {};
    const wrong = isOn ? null : 'An order to cut the power starts the server.';
    steps.push(
      step('The order is lost.', after),
      step('The button is pressed.', { ...after, ...node, isOn: !isOn }, wrong),
    );
  } else if (order && world.shown === actual) {
    steps.push(step("The provider's time passes.", { ...world, order: { ...order, dueMs: 0 } }));
  }
  if (!isOn) steps.push(step('An operator starts the server.', { ...world, isOn: true }));
  return steps;
};

const cycleSteps = (world: World, broken: ProviderBreak | null): Step<World>[] => {
  const steps: Step<World>[] = [];
  const down = { ...world, isGuardUp: false, hasKey: false };
  if (
    world.isOwnServer &&
    world.isOn &&
    world.cycle === 'none' &&
    world.term <= maxTerms.withCycle
  ) {
    steps.push(step('An operator power-cycles the server.', { ...down, cycle: 'unshown' }));
    if (broken === 'panel') steps.push(step('An operator turns it off.', { ...down, isOn: false }));
  }
  if (world.cycle === 'unshown') {
    steps.push(
      step('The provider shows the "off" of that cycle.', {
        ...world,
        cycle: 'shown',
        shown: 'off',
      }),
    );
  }
  const isCurrent = world.cycle !== 'unshown' && (world.shown === 'on') === world.isOn;
  if (world.isGuardYoung && (isCurrent || broken === 'lag')) {
    steps.push(
      step("The guard has run for the provider's time.", { ...world, isGuardYoung: false }),
    );
  }
  return steps;
};

const guardSteps = (world: World): Step<World>[] => {
  const hasKey = world.hasKey || !world.isFencing;
  if (world.isGuardUp) return [step('The guard reads the lease.', { ...world, hasKey })];
  if (!world.isOn || world.writer === maxWriter) return [];
  const booted = {
    ...world,
    isGuardUp: true,
    isGuardYoung: true,
    writer: world.writer + 1,
    hasKey,
  };
  return [step('A new guard reports, and reads the lease.', booted)];
};

const setUpSteps = (world: World): Step<World>[] => [
  step("The switch is another server's.", { ...world, isOwnServer: false }),
  ...(['hidden', 'report', 'signature'] as const).map((life) =>
    step(`The switch is amber's. Its sign of life: ${life}.`, {
      ...world,
      isOwnServer: true,
      life,
    }),
  ),
];

export const providerModel = (name: string, broken: ProviderBreak | null): Model<World> => ({
  name,
  initial: {
    term: 1,
    isFencing: false,
    isOwnServer: null,
    life: 'hidden',
    isOn: true,
    shown: 'on',
    cycle: 'none',
    isGuardYoung: false,
    presses: 0,
    writer: 0,
    isGuardUp: true,
    hasKey: true,
    order: undefined,
    firstOff: null,
  },
  steps: (world) =>
    world.isOwnServer === null
      ? setUpSteps(world)
      : [
          ...batonSteps(world, broken),
          ...serverSteps(world, broken),
          ...cycleSteps(world, broken),
          ...guardSteps(world),
        ],
  wrong: () => null,
  encode: (world) => JSON.stringify(world),
});
