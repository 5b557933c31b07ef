import { describeState, isRecovered } from '../checks/liveness.ts';
import { continuousMs } from '../decay/decays.ts';
import { minuteMs, skipHours } from '../decay/schedules.ts';
import type { Machine } from '../node/machine.ts';
import type { Year, YearEvent } from './year.ts';

/** What goes wrong in a year. */

const maxFailoverMinutes = 8;
/** A decay may keep a validator down until its notice, which can take a day. */
const maxOutageHours = 30;

/** A quarter of an hour, in which the checks find a decay, wait, and confirm it. */
export const awaitNotices: YearEvent = async (year) => {
  const isAllReported = (): boolean => year.ledger.listUnreported().length === 0;
  await year.run(3, isAllReported);
  if (isAllReported()) return;
  skipHours(year.world, 7 / 60);
  await year.run(5, isAllReported);
};

export const beginDecay: YearEvent = async (year) => {
  const { ledger, random } = year;
  const possible = ledger.listPossible();
  if (possible.length === 0) return;
  const { decay, dueMs } = ledger.begin(random.pick(possible));
  year.log(`Decay: ${decay.name}.`);
  year.count('decays');
  await awaitNotices(year);
  if (decay.withinMs > continuousMs) year.plan(dueMs - continuousMs, awaitNotices);
};

export const loseService: YearEvent = async (year) => {
  const service = year.random.pick([
    'dynamo',
    'kms',
    'ssm',
    'ec2',
    'sfn',
    'sns',
    'lambda',
  ] as const);
  const minutes = 1 + year.random.int(3);
  year.log(`Outage of ${service} for ${minutes} min.`);
  year.count('awsOutages');
  year.world.takeAway(service, minutes * minuteMs);
  await year.run(minutes + 2);
};

/** The operator repairs the machine only once a message has made them look. */
const recover = async (year: Year, machine: Machine, earlierMessages: number): Promise<void> => {
  const { world, operator } = year;
  const findDown = () => world.validators.find((entry) => !isRecovered(entry.inspect()));
  for (let hour = 0; hour < maxOutageHours; hour += 1) {
    if (world.published.length > earlierMessages) {
      if (findDown()) await operator.repairAll();
      machine.boot();
      machine.enableNode();
      await year.run(2);
      await year.run(maxFailoverMinutes, () => !findDown());
      if (!findDown()) return;
    }
    skipHours(world, 1);
    await year.run(1);
  }
  const state = describeState((findDown() ?? world).inspect());
  world.checker.violateLiveness(`the outage is not over after ${maxOutageHours} hours: ${state}`);
};

/** The first validator's holder loses its node, or its whole machine. */
export const loseHolder: YearEvent = async (year) => {
  const { world, ledger, random } = year;
  const machine = world.machine(world.lease().holder);
  const isMachineLost = random.chance(0.5);
  const affected = (isMachineLost ? world.validators : [world.validators[0]])
    .filter((entry) => entry.lease().holder === machine.id)
    // A notice counts only if it came before the outage.
    .map((entry) => ({ entry, surprise: ledger.findSurprise(entry.id) }));
  const earlierMessages = world.published.length;
  year.log(`The holder ${machine.name} loses its ${isMachineLost ? 'machine' : 'node'}.`);
  if (isMachineLost) machine.crash('power supply');
  else machine.disableNode();

  await year.run(maxFailoverMinutes, () =>
    affected.every(({ entry }) => isRecovered(entry.inspect())),
  );
  for (const { entry, surprise } of affected) {
    const hasMoved = isRecovered(entry.inspect());
    year.count(hasMoved ? 'failovers' : 'failoversRefused');
    if (!hasMoved && surprise !== null) {
      entry.checker.violateLiveness(`it did not fail over, and ${surprise}`);
    }
  }
  if (world.violations.length === 0) await recover(year, machine, earlierMessages);
};
