import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import { toJoinedId } from '../../core/approvals/joined.ts';
import {
  getPostedBlocks,
  listEdits,
  makeEndEvent,
  execution,
  id,
  link,
  message,
  makeNoticeEvent,
  nowMs,
  listPosts,
  makeThread,
  invokeAnnounce,
  makeWaitingWorld,
  listSlackTexts,
} from '../../test/support/alerts/announce-fixtures.ts';
import { alex, makeApproval, run, sam } from '../../test/support/core.ts';
import { never, type FakeWorld } from '../../test/support/deps.ts';
import { makeAlarmMessage } from '../../test/support/aws/sns.ts';
import { wording, errorNamed } from '../../test/support/message-matchers.ts';
import { announce } from './announce.ts';
import { announce as contract } from '../contract.ts';

describe('a message published to the topic', () => {
  test.each(['trouble', 'ended', 'test'])(
    "%s is posted in its execution's thread",
    async (kind) => {
      const world = makeWaitingWorld();
      const result = await invokeAnnounce(
        world,
        makeNoticeEvent({ attributes: { kind, validator: 'hub-1', execution } }),
      );
      expect(result).toEqual({ posted: 1, edited: 0, sentence: wording() });
      expect([listPosts(world), world.slack.under]).toEqual([['Baton: trouble'], [message]]);
      expect(getPostedBlocks(world)).toContain('hub-1 signs nothing.');
      expect(getPostedBlocks(world)).toContain(link);
    },
  );
  test('is posted however many validators it lists', async () => {
    const validators = Array.from({ length: 1_000 }, (_, index) => `hub-${index}`);
    const attributes = { kind: 'trouble', scope: JSON.stringify({ chain: 'near', validators }) };
    const result = await invokeAnnounce(makeWaitingWorld(), makeNoticeEvent({ attributes }));
    expect(result.posted).toBe(1);
  });
  test("is not posted if it reports a move, because the execution's end is", async () => {
    const attributes = { kind: 'ended', over: 'true', execution };
    const result = await invokeAnnounce(makeWaitingWorld(), makeNoticeEvent({ attributes }));
    expect(result.posted).toBe(0);
  });
  test("is posted in the thread of its validator's open request if it names no execution", async () => {
    const world = makeWaitingWorld();
    await invokeAnnounce(
      world,
      makeNoticeEvent({ attributes: { kind: 'trouble', validator: 'hub-1' } }),
    );
    expect(world.slack.under).toEqual([message]);
  });
  test.each<[string, (world: FakeWorld) => void, Record<string, string>]>([
    ['nothing waits', (world) => world.approvals.clear(), { kind: 'trouble', validator: 'hub-1' }],
    [
      'what waited has expired',
      (world) => world.approvals.set(id, makeApproval({ execution, expiresAtMs: nowMs })),
      { kind: 'trouble', validator: 'hub-1' },
    ],
    ['another validator waits', () => undefined, { kind: 'trouble', validator: 'hub-2' }],
    ['no validator is told', () => undefined, { kind: 'test' }],
    ['the validator is none', () => undefined, { kind: 'test', validator: 'HUB <1>' }],
    [
      'the execution was never shown',
      (world) => world.table.delete(itemKeys.slack(execution)),
      { kind: 'ended', validator: 'hub-1', execution },
    ],
  ])('is posted to the channel when %s', async (_, change, attributes) => {
    const world = makeWaitingWorld();
    change(world);
    expect((await invokeAnnounce(world, makeNoticeEvent({ attributes }))).posted).toBe(1);
    expect(world.slack.under).toEqual([undefined]);
  });
  test('is not posted a second time if it is an approval request', async () => {
    const world = makeWaitingWorld();
    const result = await invokeAnnounce(
      world,
      makeNoticeEvent({ attributes: { kind: 'waiting', validator: 'hub-1', execution } }),
    );
    expect([result, listPosts(world), listEdits(world)]).toEqual([
      { posted: 0, edited: 0, sentence: wording('RequestApproval') },
      [],
      [],
    ]);
  });
  test('is posted as a summary if it is a CloudWatch alarm', async () => {
    const world = makeWaitingWorld();
    const alarm = {
      AlarmName: 'baton-<GuardSilent>',
      AlarmDescription: 'baton status - A guard is silent.',
      NewStateValue: 'ALARM',
      NewStateReason: 'x',
    };
    await invokeAnnounce(
      world,
      makeNoticeEvent({
        subject: 'ALARM: "baton-GuardSilent" in US East',
        message: JSON.stringify(alarm),
      }),
    );
    expect([listPosts(world), world.slack.under]).toEqual([
      ['ALARM: baton-&lt;GuardSilent&gt;'],
      [undefined],
    ]);
    expect(getPostedBlocks(world)).toContain('baton status - A guard is silent.');
    await invokeAnnounce(
      world,
      makeNoticeEvent({
        id: 'm-2',
        message: JSON.stringify({
          ...alarm,
          AlarmDescription: null,
          NewStateReason: 'Threshold crossed.',
        }),
      }),
    );
    expect(getPostedBlocks(world)).toContain('Threshold crossed.');
  });
  test.each([
    ['no subject', { subject: null }, 'Baton'],
    ['half an alarm', { message: '{"AlarmName":', subject: 'ALARM' }, 'ALARM'],
    ['no alarm', { message: '{"AlarmName":1}', subject: 'S' }, 'S'],
    ['nothing but spaces', { message: ' ', subject: 'S' }, 'S'],
    ['a kind of another version', { attributes: { kind: 'other' }, subject: 'S' }, 'S'],
    [
      'words like markup',
      { subject: '<!channel>', message: '<https://evil.example|click> &' },
      '&lt;!channel&gt;',
    ],
  ])('with %s is posted unchanged, as text', async (_, change, head) => {
    const world = makeWaitingWorld();
    expect((await invokeAnnounce(world, makeNoticeEvent(change))).posted).toBe(1);
    expect(listPosts(world)).toEqual([head]);
    expect(getPostedBlocks(world)).not.toMatch(/<(?!https:\/\/us-east-1\.console)/);
  });
  test('is posted once, however often it is delivered', async () => {
    const world = makeWaitingWorld();
    const event = makeNoticeEvent({ attributes: { kind: 'ended', validator: 'hub-1', execution } });
    await invokeAnnounce(world, event);
    expect(await invokeAnnounce(world, event)).toEqual({
      posted: 0,
      edited: 0,
      sentence: wording(),
    });
    expect(listPosts(world).length).toBe(1);
    await invokeAnnounce(
      world,
      makeNoticeEvent({ id: 'm-2', attributes: { kind: 'ended', validator: 'hub-1', execution } }),
    );
    expect(listPosts(world).length).toBe(2);
  });
  test('that Slack rejects fails the invocation, and is posted on its retry', async () => {
    const world = makeWaitingWorld();
    world.slack.up = false;
    const event = makeNoticeEvent({ attributes: { kind: 'ended', validator: 'hub-1', execution } });
    await expect(invokeAnnounce(world, event)).rejects.toMatchObject({ code: 'AlertFailed' });
    expect(world.measured.figures).toContain('RelayFailed/slack-app 1');
    world.slack.up = true;
    expect((await invokeAnnounce(world, event)).posted).toBe(1);
  });
  test("names Slack's error, and waits in the outbox until Slack accepts it", async () => {
    const world = makeWaitingWorld();
    const event = (id: string) =>
      makeNoticeEvent({ id, subject: id, attributes: { kind: 'trouble' } });
    const slack = { ...world.deps().slack, post: async () => null, lastError: 'not_in_channel' };
    const input = contract.input.parse(event('first'));
    await expect(
      announce(input, { ...world.deps(), slack }, new AbortController().signal, () => 45_000),
    ).rejects.toThrow(errorNamed('AlertFailed', 'not_in_channel'));
    await invokeAnnounce(world, event('second'));
    await invokeAnnounce(world, event('first'));
    expect(listPosts(world)).toEqual([wording('first', 1)]);
  });
  test.each([
    ['an alarm', makeNoticeEvent({ message: makeAlarmMessage('baton-WatcherSilent').Message })],
    ['a test', makeNoticeEvent({ attributes: { kind: 'test' } })],
    ['a page', makeNoticeEvent({ attributes: { kind: 'trouble', validator: 'hub-1' } })],
    ['a failure', makeNoticeEvent({ attributes: { kind: 'ended', execution } })],
    ['a result', makeEndEvent()],
  ])('is posted without the table: %s', async (_, event) => {
    const world = makeWaitingWorld();
    world.down.add('dynamodb');
    expect(await invokeAnnounce(world, event)).toMatchObject({ posted: 1 });
    expect(world.slack.posted).toHaveLength(1);
  });
});

describe('a decision made on the command line', () => {
  const answered = makeNoticeEvent({
    attributes: { kind: 'answered', validator: 'hub-1', execution },
  });
  test('updates the message, for the last time once the request is closed', async () => {
    const world = makeWaitingWorld({
      state: 'approved',
      decisions: [{ by: alex, answer: 'approve', atMs: nowMs }],
    });
    expect(await invokeAnnounce(world, answered)).toEqual({
      posted: 0,
      edited: 1,
      sentence: wording(),
    });
    expect([listEdits(world), listPosts(world)]).toEqual([[[message, wording('hub-1')]], []]);
    expect(listSlackTexts(world.slack.updated)).toEqual(wording('alex'));
    expect(await world.stores.slackThreads.read(execution)).toEqual(makeThread(id, true));
    expect((await invokeAnnounce(world, answered)).edited).toBe(0);
  });
  test('keeps the buttons if a second approval is needed', async () => {
    const world = makeWaitingWorld({
      quorum: 2,
      decisions: [{ by: sam, answer: 'approve', atMs: nowMs }],
    });
    await invokeAnnounce(world, answered);
    expect([listEdits(world), await world.stores.slackThreads.read(execution)]).toEqual([
      [[message, wording('hub-1')]],
      makeThread(),
    ]);
    expect(listSlackTexts(world.slack.updated)).toEqual(wording());
  });
  test('whose update is lost is shown later', async () => {
    const world = makeWaitingWorld({ state: 'denied' });
    world.slack.up = false;
    expect((await invokeAnnounce(world, answered)).edited).toBe(0);
    expect(await world.stores.slackThreads.read(execution)).toEqual(makeThread());
    world.slack.up = true;
    world.executions = [execution];
    expect((await invokeAnnounce(world, { refresh: true })).edited).toBe(1);
  });
  test('changes nothing if there is no Slack message', async () => {
    const world = makeWaitingWorld();
    world.approvals.clear();
    expect((await invokeAnnounce(world, answered)).edited).toBe(0);
    expect(
      (await invokeAnnounce(world, makeNoticeEvent({ attributes: { kind: 'answered' } }))).edited,
    ).toBe(0);
    expect(world.slack.updated).toEqual([]);
  });
});

describe('each minute', () => {
  test('the remaining time is updated, for running executions only', async () => {
    const world = makeWaitingWorld();
    world.executions = [execution, run('hub-2.t7.e')];
    expect(await invokeAnnounce(world, { refresh: true })).toEqual({
      posted: 0,
      edited: 1,
      sentence: wording(),
    });
    expect(listSlackTexts(world.slack.updated)).toEqual(wording(15));
    world.executions = [];
    expect((await invokeAnnounce(world, { refresh: true })).edited).toBe(0);
  });
  test('an expired request is shown as closed, once', async () => {
    const world = makeWaitingWorld({ expiresAtMs: nowMs });
    world.executions = [execution];
    expect((await invokeAnnounce(world, { refresh: true })).edited).toBe(1);
    expect(listEdits(world)).toEqual([[message, wording('hub-1')]]);
    expect((await invokeAnnounce(world, { refresh: true })).edited).toBe(0);
  });
  test.each([
    ['a request that Slack has not got is posted', 'b'.repeat(32), 1],
    ['a request that joins that of its lost machine is not', toJoinedId('b'.repeat(32)), 0],
  ])('%s', async (_, id, posted) => {
    const world = makeWaitingWorld({ id });
    world.table.delete(itemKeys.slack(execution));
    world.executions = [execution];
    expect(await invokeAnnounce(world, { refresh: true })).toMatchObject({ posted });
  });
  test('stops before the invocation times out', async () => {
    const world = makeWaitingWorld();
    world.executions = [execution];
    const result = await announce({ refresh: true }, world.deps(), never, () => 12_999);
    expect([result.sentence, world.slack.updated]).toEqual([wording(), []]);
  });
  test('fails if the running executions cannot be listed', async () => {
    const world = makeWaitingWorld();
    world.down.add('workflow');
    await expect(invokeAnnounce(world, { refresh: true })).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
  });
});

test.each([
  ['nothing', {}],
  ['another schedule', { refresh: 1 }],
  ['no record', { Records: [] }],
  ['an event of another service', { ...makeEndEvent(), source: 'aws.ec2' }],
  ['an end that is none', makeEndEvent({ status: 'RUNNING' })],
  ['a name that is none', makeEndEvent({ name: 'x y' })],
])('%s is refused', async (_, event) => {
  const world = makeWaitingWorld();
  await expect(invokeAnnounce(world, event)).rejects.toMatchObject({ code: 'InputInvalid' });
  expect([world.slack.posted, world.slack.updated]).toEqual([[], []]);
});
