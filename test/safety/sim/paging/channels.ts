import { relay as contract } from '../../../../functions/contract.ts';
import { relay } from '../../../../functions/operators/relay.ts';
import { Receivers } from '../../../support/alerts/relay.ts';
import { makeSnsEvent, makeSnsMessage } from '../../../support/aws/sns.ts';
import { FakeWorld, never } from '../../../support/deps.ts';
import type { Published } from '../cloud/topic.ts';
import type { World } from '../world.ts';

/** Takes the topic's messages to the Slack app, and through the relay to each kind of destination. */

const toEvent = ({ atMs, attributes, ...text }: Published, index: number): unknown =>
  makeSnsEvent({
    ...makeSnsMessage({ ...text, id: `m${index}` }, attributes as Record<string, string>),
    Timestamp: new Date(atMs).toISOString(),
  });

export const repeat = (world: World, everyMs: number, action: () => void): void => {
  action();
  world.scheduler.after(everyMs, 'schedule', () => repeat(world, everyMs, action));
};

export const startSurvey = (world: World): void =>
  repeat(world, 60_000, () => void world.lambda.invoke('Survey', {}, undefined));

/** After an error of the function, Lambda tries twice more. After one of its own, it keeps trying. */
const invokeAsync = async (world: World, event: unknown, delaysMs = [60_000, 120_000]) => {
  const reply = await world.lambda.invoke('Announce', event, undefined);
  if (reply.ok) return;
  const hasRun = !/^Lambda\.(Service|TooMany)/.test(reply.error);
  const [delayMs, ...rest] = hasRun ? delaysMs : [30_000, ...delaysMs];
  if (delayMs === undefined) return;
  world.scheduler.after(delayMs, 'retry', () => void invokeAsync(world, event, rest));
};

export const startSlackApp = (world: World): void => {
  world.lambda.slackPosts = [];
  world.topic.subscribers.push((message) => {
    void invokeAsync(world, toEvent(message, world.published.length));
  });
  repeat(world, 60_000, () => void world.lambda.invoke('Announce', { refresh: true }, undefined));
};

export interface Received {
  readonly atMs: number;
  readonly text: string;
}

export interface Forwarded {
  /** Closed already. */
  readonly receivers: Receivers;
  /** What each kind of destination has shown, and for a pager only what has rung. */
  readonly shown: ReadonlyMap<string, readonly Received[]>;
  /** The messages for which PagerDuty has rung. */
  readonly rung: readonly Published[];
  /** The most alerts that a pager had open after any message. */
  readonly maxOpen: number;
  readonly maxPagerCallsPerMinute: number;
}

const listShown = (receivers: Receivers): Record<string, string[]> => {
  const { pagerduty, opsgenie, telegram, discord, slack, hooks } = receivers;
  const all = {
    pagerduty: [...pagerduty.values()].map(({ event }) => event),
    opsgenie: [...opsgenie.values()].map(({ alert }) => alert),
    ...{ telegram, discord, slack, webhook: [...hooks.values()] },
  };
  return Object.fromEntries(
    Object.entries(all).map(([name, list]) => [name, list.map((entry) => JSON.stringify(entry))]),
  );
};

/** The relay sends real requests, so it runs once the simulated time has ended. */
export const forward = async (
  published: readonly Published[],
  isTableDown: (atMs: number) => boolean = () => false,
): Promise<Forwarded> => {
  const receivers = new Receivers();
  await receivers.start();
  const stack = new FakeWorld();
  receivers.limits.nowMs = () => stack.clock.epochMs();
  const destinations = [...receivers.settings().destinations, ...receivers.chats()].map(
    (destination) => ({ ...destination, minSeverity: 'error' as const }),
  );
  stack.relay = { hosts: receivers.hosts(), settings: { destinations } };
  const shown = new Map<string, Received[]>();
  const rung: Published[] = [];
  const callsMs: number[] = [];
  let maxOpen = 0;
  try {
    for (const [index, message] of published.entries()) {
      const { atMs } = message;
      stack.down.clear();
      if (isTableDown(atMs)) stack.down.add('dynamodb');
      const event = contract.input.parse(toEvent(message, index));
      await stack.clock.run(relay(event, stack.deps(), never, () => 100_000));
      maxOpen = Math.max(maxOpen, receivers.pagerduty.size, receivers.opsgenie.size);
      if (receivers.paged.pagerduty.length > rung.length) rung.push(message);
      const calls = receivers.received.filter(({ path }) => path.startsWith('/pagerduty'));
      while (callsMs.length < calls.length) callsMs.push(atMs);
      for (const [name, texts] of Object.entries(listShown(receivers))) {
        const known = shown.get(name) ?? [];
        const added = texts.filter((text) => !known.some((entry) => entry.text === text));
        shown.set(name, [...known, ...added.map((text) => ({ atMs, text }))]);
      }
    }
  } finally {
    await receivers.close();
  }
  const perMinute = callsMs.map(
    (fromMs) => callsMs.filter((atMs) => atMs >= fromMs && atMs < fromMs + 60_000).length,
  );
  return { receivers, shown, rung, maxOpen, maxPagerCallsPerMinute: Math.max(0, ...perMinute) };
};
