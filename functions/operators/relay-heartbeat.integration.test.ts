import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { Destination } from '../../adapters/alerts/index.ts';
import { Slack } from '../../adapters/aws/messaging/slack.ts';
import type { SlackSettings } from '../../adapters/aws/secrets/slack-settings.ts';
import { durationMs } from '../../core/safety/time.ts';
import { makeNoticeEvent } from '../../test/support/alerts/announce-fixtures.ts';
import { hookSecret, Receivers } from '../../test/support/alerts/relay.ts';
import { token, WorkspaceHarness } from '../../test/support/alerts/slack-workspace.ts';
import { makeSnsEvent, makeSnsMessage, subscriptions } from '../../test/support/aws/sns.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import * as contract from '../contract.ts';
import { announce } from './announce.ts';
import { relay } from './relay.ts';

let receivers: Receivers;
let world: FakeWorld;

const configure = (...destinations: Destination[]): void => {
  const settings = { destinations, heartbeat: receivers.heartbeat() };
  world.relay = { hosts: receivers.hosts(), settings };
};

beforeEach(async () => {
  receivers = new Receivers();
  await receivers.start();
  world = new FakeWorld();
  world.subscriptions = [subscriptions.relay];
  configure();
});
afterEach(() => receivers.close());

const invokeRelay = (event: unknown): Promise<unknown> =>
  relay(contract.relay.input.parse(event), world.deps(), never, () => 60_000);

const beats = async (): Promise<boolean> => {
  const before = receivers.pings;
  await world.recordRound('home', 0);
  await invokeRelay({ heartbeat: true });
  return receivers.pings > before;
};

const getDestination = (kind: string): Destination =>
  [...receivers.settings().destinations, ...receivers.chats()].find(
    (entry) => entry.kind === kind,
  )!;

/** Its service does not know these credentials. */
const revoke = (destination: Destination): Destination =>
  JSON.parse(
    JSON.stringify(destination).replace('SECRE', 'WRONG').replace(hookSecret, 'whsec_AAAA'),
  ) as Destination;

test.each([
  [subscriptions.email.SubscriptionArn, true],
  ['PendingConfirmation', false],
  ['Deleted', false],
])('with only an e-mail address, listed as %s: %s', async (SubscriptionArn, expected) => {
  world.subscriptions.push({ ...subscriptions.email, SubscriptionArn });
  expect(await beats()).toBe(expected);
});

test('a destination does not count once the relay is unsubscribed', async () => {
  configure(getDestination('pagerduty'));
  world.subscriptions = [];
  expect(await beats()).toBe(false);
});

test('nothing is sent if the subscriptions cannot be read', async () => {
  configure(getDestination('pagerduty'));
  world.down.add('sns');
  await expect(beats()).rejects.toThrow();
  expect(receivers.pings).toBe(0);
});

const probedKinds = ['pagerduty', 'opsgenie', 'telegram', 'discord', 'slack'];

test.each(probedKinds)('%s: revoked credentials stop it before any alert is due', async (kind) => {
  const destination = getDestination(kind);
  configure(revoke(destination));
  expect(await beats()).toBe(false);
  configure(revoke(destination), { ...destination, name: 'second' });
  expect(await beats()).toBe(true);
  const { paged, changes, telegram, discord, slack } = receivers;
  expect([paged.pagerduty, paged.opsgenie, changes, telegram, discord, slack].flat()).toEqual([]);
});

test.each([...probedKinds, 'webhook'])(
  '%s: a lost alert stops it until one arrives',
  async (kind) => {
    const event = makeSnsEvent(makeSnsMessage({}, { kind: 'trouble' }));
    configure(revoke(getDestination(kind)));
    await expect(invokeRelay(event)).rejects.toMatchObject({ code: 'AlertFailed' });
    configure(getDestination(kind));
    expect(await beats()).toBe(false);
    await invokeRelay(event);
    expect(await beats()).toBe(true);
  },
);

describe('with only the Slack app', () => {
  const valid = { botToken: token, channel: 'C0BATON' };
  let workspace: WorkspaceHarness;

  const invokeAnnounce = (event: unknown, settings = valid): Promise<unknown> => {
    const slack = new Slack({
      settings: { read: async () => settings as SlackSettings },
      clock: world.clock,
      api: `${workspace.slack.url}/api`,
    });
    const deps = { ...world.deps(), slack };
    return announce(contract.announce.input.parse(event), deps, never, () => 45_000);
  };
  const runMinutes = async (minutes: number, settings = valid): Promise<void> => {
    for (let minute = 0; minute < minutes; minute += 1) {
      await invokeAnnounce({ refresh: true }, settings);
      await world.clock.run(world.clock.sleep(durationMs(60_000)), Infinity);
    }
  };
  const countRefusals = (): number =>
    world.measured.figures.filter((figure) => figure === 'SlackRefused 1').length;

  beforeEach(async () => {
    workspace = new WorkspaceHarness();
    await workspace.start();
    world.subscriptions.push(subscriptions.announce);
    await runMinutes(11);
  });
  afterEach(() => workspace.close());

  test('a revoked token stops it and counts towards SlackFailing, until it is replaced', async () => {
    expect([await beats(), countRefusals()]).toEqual([true, 0]);
    await runMinutes(8, { ...valid, botToken: 'xoxb-0000000000-revoked' });
    expect([await beats(), countRefusals()]).toEqual([false, 4]);
    await runMinutes(1);
    expect([await beats(), countRefusals()]).toEqual([true, 4]);
  });

  test.each(['trouble', 'test'])(
    'a refused message of kind %s stops it despite a valid token',
    async (kind) => {
      const event = makeNoticeEvent({ attributes: { kind } });
      await expect(invokeAnnounce(event, { ...valid, channel: 'C0GONE' })).rejects.toMatchObject({
        code: 'AlertFailed',
      });
      await runMinutes(6);
      expect(await beats()).toBe(false);
      await invokeAnnounce(event);
      expect(await beats()).toBe(true);
    },
  );
});
