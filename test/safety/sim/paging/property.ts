import { isPage } from '../../../support/pages.ts';
import type { Published } from '../cloud/topic.ts';
import type { OutageKind, ServiceName } from '../faults/service-outages.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';
import { forward, startSlackApp, startSurvey, type Received } from './channels.ts';
import { incidents, startUnanswered, type Incident } from './incidents.ts';

/**
 * The operator on call always hears, and hears once. A run draws an incident, and a fault of one
 * service that begins at one of the calls which a run without faults makes up to the page.
 *
 * 1. Within two minutes of the fault's end, each channel has a message with the right command.
 * 2. No lasting cause pages more than once in ten minutes, unless it has news or a new question.
 */

const hearWithinMs = 2 * 60_000;
const quietMs = 10 * 60_000;
const maxFaultMs = 2 * 60_000;
/** Shorter than any request. */
const oneRequestMs = 0.001;
const services: readonly ServiceName[] = ['sns', 'dynamo', 'sfn', 'lambda', 'kms', 'ssm', 'slack'];
/** Half of all faults strike the call that publishes. */
const snsShare = 0.5;
/** The sender records a page within this time. */
const recordMs = 2_000;

interface Call {
  readonly service: ServiceName;
  readonly actor: string;
}

export interface Fault extends Call {
  /** Counts the calls of that actor to that service from 1. */
  readonly nth: number;
  readonly kind: OutageKind;
  readonly lengthMs: number;
}

const isSameCall = (a: Call, b: Call): boolean => a.service === b.service && a.actor === b.actor;

/** An operator whose request fails sees that in their terminal. */
const isOnTheWay = (actor: string): boolean => !/^(guard|person|TakeRequest)/.test(actor);

const begin = async (incident: Incident, seed: number): Promise<World> => {
  const world = await startUnanswered({ seed, ...incident.fleet });
  startSlackApp(world);
  startSurvey(world);
  await advance(world, world.random.between(5_000, 65_000));
  incident.begin(world);
  return world;
};

const findHeard = (world: World, incident: Incident, texts: readonly Received[]) => {
  const commands = incident.listCommands(world);
  return texts.find(
    ({ text }) => incident.subject.test(text) && commands.some((one) => text.includes(one)),
  );
};

const listEmails = ({ published }: World): Received[] =>
  published.map(({ atMs, subject, message }) => ({ atMs, text: `${subject}\n${message}` }));

/** @returns the calls up to the page, and when that came. */
const runControl = async (incident: Incident, seed: number) => {
  const world = await begin(incident, seed);
  const calls: Call[] = [];
  world.wire.outages.beforeRequest = (service, actor) => {
    if (services.includes(service) && isOnTheWay(actor)) calls.push({ service, actor });
  };
  const endMs = world.scheduler.nowMs + quietMs;
  while (!findHeard(world, incident, listEmails(world)) && world.scheduler.nowMs < endMs) {
    await advance(world, 500);
  }
  await advance(world, recordMs);
  world.scheduler.end();
  return { calls, dueMs: findHeard(world, incident, listEmails(world))?.atMs };
};

const drawFault = (random: Prng, calls: readonly Call[]): Fault => {
  const called = services.filter((name) => calls.some(({ service }) => service === name));
  const service = random.chance(snsShare) ? 'sns' : random.pick(called);
  const actors = calls.filter((call) => call.service === service).map(({ actor }) => actor);
  const actor = random.pick([...new Set(actors)]);
  const nth = 1 + random.int(actors.filter((name) => name === actor).length);
  const lengthMs = random.pick([
    oneRequestMs,
    random.between(0, 15_000),
    random.between(0, maxFaultMs),
    maxFaultMs,
  ]);
  return {
    service,
    actor,
    nth,
    lengthMs,
    kind: random.pick(['down', 'errors', 'brownout'] as const),
  };
};

/** A request that follows one which Baton has withdrawn, although the cause lasts, is no new question. */
const isNewQuestion = (world: World, earlier: Published, later: Published): boolean => {
  const { kind, execution = '' } = earlier.attributes;
  const isWithdrawn = world.states.executions.get(execution)?.entered.has('Withdrawn');
  return kind === 'waiting' && earlier.message !== later.message && isWithdrawn !== true;
};

const findRepeat = (world: World, pages: readonly Published[]): Published | undefined =>
  pages.find((page, index) =>
    pages
      .slice(0, index)
      .some(
        (earlier) =>
          earlier.subject === page.subject &&
          page.atMs - earlier.atMs < quietMs &&
          !isNewQuestion(world, earlier, page),
      ),
  );

/** Such a fault can keep the sender from learning or recording that a message has arrived. */
const hidesDelivery = ({ service, kind }: Fault): boolean =>
  service === 'dynamo' || service === 'lambda' || (service === 'sns' && kind === 'brownout');

export interface PagingOutcome {
  readonly incident: string;
  readonly fault: Fault | null;
  /** From the end of the fault, or the time of the page without it, to the last channel. */
  readonly lateMs: number;
  readonly violations: readonly string[];
  readonly world: World | null;
}

/** @param only what the seed does not draw. */
export const simulatePaging = async (
  seed: number,
  only: { readonly incident?: string | undefined; readonly fault?: Fault } = {},
): Promise<PagingOutcome> => {
  const names = Object.keys(incidents);
  const name = only.incident ?? names[seed % names.length] ?? '';
  const incident = incidents[name];
  if (!incident) throw new RangeError(`--scenario ${name}: expected ${names.join(', ')}.`);
  const { calls, dueMs } = await runControl(incident, seed);
  if (dueMs === undefined) {
    const violations = ['nobody hears of it, even without a fault'];
    return { incident: name, fault: null, lateMs: Infinity, violations, world: null };
  }
  const fault = only.fault ?? drawFault(new Prng(seed + 2 ** 40), calls);
  const world = await begin(incident, seed);
  const beganMs = world.scheduler.nowMs;
  let count = 0;
  let fromMs = Infinity;
  world.wire.outages.beforeRequest = (service, actor) => {
    if (!isSameCall({ service, actor }, fault) || (count += 1) !== fault.nth) return;
    fromMs = world.scheduler.nowMs;
    world.takeAway(service, fault.lengthMs, fault.kind);
  };
  await advance(world, quietMs + dueMs - beganMs);
  world.scheduler.end();

  const untilMs = fromMs + fault.lengthMs;
  const isTableDown = (atMs: number): boolean =>
    fault.service === 'dynamo' && atMs >= fromMs && atMs < untilMs;
  const { shown, rung } = await forward(world.published, isTableDown);
  const channels = new Map([
    ['email', listEmails(world)],
    ["Slack's app", world.lambda.slackPosts ?? []],
    ...shown,
  ]);
  const violations = fromMs === Infinity ? ['the fault has not struck'] : [];
  let lateMs = 0;
  for (const [channel, texts] of channels) {
    const heardMs = findHeard(world, incident, texts)?.atMs ?? Infinity;
    const delayMs = heardMs - Math.max(dueMs, untilMs);
    lateMs = Math.max(lateMs, delayMs);
    if (delayMs > hearWithinMs)
      violations.push(`${channel} has no right message after ${delayMs} ms`);
  }
  const pages = world.published.filter(
    (one) => isPage(one) || one.attributes['kind'] === 'waiting',
  );
  // A pager merges the copies of one message.
  const repeated = findRepeat(world, hidesDelivery(fault) ? rung : pages);
  if (repeated) violations.push(`"${repeated.subject}" pages again at ${repeated.atMs} ms`);
  return { incident: name, fault, lateMs, violations, world };
};
