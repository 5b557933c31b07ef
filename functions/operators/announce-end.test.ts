import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../adapters/aws/stores/items.ts';
import type { WorkflowEvent } from '../../adapters/aws/workflow/workflow.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import {
  getPostedBlocks,
  listEdits,
  makeEndEvent,
  execution,
  id,
  link,
  message,
  nowMs,
  listPosts,
  makeThread,
  invokeAnnounce,
  makeWaitingWorld,
} from '../../test/support/alerts/announce-fixtures.ts';
import type { FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';

describe('a failover that ended', () => {
  const exit = (state: string, atMs: number, output: unknown): WorkflowEvent => ({
    id: atMs,
    type: 'TaskStateExited',
    state,
    atMs,
    output: JSON.stringify(output),
  });
  const story = [
    { id: 1, type: 'ExecutionStarted', atMs: nowMs },
    exit('Fence', nowMs + 3_000, { state: 'fenced', kind: 'powered-off' }),
    exit('Verify', nowMs + 41_250, { state: 'signing' }),
    exit('Conclude', nowMs + 42_000, { downMs: 61_250 }),
  ];
  const done = (options: Partial<ApprovalRecord> = {}): FakeWorld => {
    const world = makeWaitingWorld({ state: 'approved', ...options });
    world.described = {
      status: 'SUCCEEDED',
      sentence:
        'birch signs. Who may sign now: birch, in term 2. Next: baton status hub-1 (execution e)',
    };
    world.events = story;
    return world;
  };
  test('is not posted if it was a self-test', async () => {
    const world = done();
    await invokeAnnounce(world, makeEndEvent({ name: 'baton-self-test-1-a.t1.self-test' }));
    expect([listPosts(world), listEdits(world)]).toEqual([[], []]);
  });
  test.each(['drain', 'return'])('is not posted if it was one move of a %s', async (kind) => {
    const world = done();
    await invokeAnnounce(world, makeEndEvent({ name: `hub-1.t1.${kind}-0123456789ab` }));
    expect(listPosts(world)).toEqual([]);
  });
  test('is summarized in its thread: the signer, the proof, the downtime and the next command', async () => {
    const world = done();
    expect(await invokeAnnounce(world, makeEndEvent())).toEqual({
      posted: 1,
      edited: 1,
      sentence: wording('hub-1'),
    });
    expect([listPosts(world), world.slack.under, listEdits(world)]).toEqual([
      [wording('hub-1')],
      [message],
      [[message, wording('hub-1')]],
    ]);
    const shown = getPostedBlocks(world);
    expect(shown).toEqual(
      wording('birch, in term 2', 'powered-off', '1 min 1 s', 'baton status hub-1', link),
    );
  });
  test('is not called a failover if Watch withdrew it', async () => {
    const world = done({ state: 'pending', expiresAtMs: 0 });
    world.events = [{ id: 1, type: 'SucceedStateEntered', state: 'Withdrawn', atMs: nowMs }];
    await invokeAnnounce(world, makeEndEvent());
    expect([listPosts(world), listEdits(world)]).toEqual([
      [wording('hub-1')],
      [[message, wording('hub-1')]],
    ]);
  });
  test('is posted once, and again only if it ends again', async () => {
    const world = done();
    await invokeAnnounce(world, makeEndEvent());
    expect((await invokeAnnounce(world, makeEndEvent())).sentence).toEqual(wording('hub-1'));
    expect(listPosts(world).length).toBe(1);
    await invokeAnnounce(world, makeEndEvent({ stopDate: nowMs + 90_000 }));
    expect(listPosts(world).length).toBe(2);
  });
  test('without an approval request is posted to the channel', async () => {
    const world = done();
    world.table.delete(itemKeys.slack(execution));
    await invokeAnnounce(world, makeEndEvent());
    expect([listPosts(world), world.slack.under, listEdits(world)]).toEqual([
      [wording('hub-1')],
      [undefined],
      [],
    ]);
  });
  test('in failure reports what happened, who may sign and what to do next', async () => {
    const world = makeWaitingWorld({ state: 'approved' });
    const cause =
      'No <proof>. Who may sign now: nobody new; i-0a must stop. Next: Stop i-0a, then: baton failover hub-1 (execution hub-1.t1.e)';
    world.described = { status: 'FAILED', error: 'Unfenceable', cause };
    await invokeAnnounce(world, makeEndEvent({ status: 'FAILED' }));
    expect(listPosts(world)).toEqual([wording('hub-1', 'FAILED', 'Unfenceable')]);
    const shown = getPostedBlocks(world);
    expect(shown).toEqual(
      wording(
        'No &lt;proof&gt;.',
        'nobody new; i-0a must stop',
        'Stop i-0a, then: baton failover hub-1',
      ),
    );
  });
  test.each(['TIMED_OUT', 'ABORTED'])(
    'as %s withdraws the open approval request',
    async (status) => {
      const world = makeWaitingWorld();
      world.described = { status };
      await invokeAnnounce(world, makeEndEvent({ status }));
      expect([listEdits(world), listPosts(world)]).toEqual([
        [[message, wording('hub-1')]],
        [wording('hub-1', status)],
      ]);
      expect(getPostedBlocks(world)).toEqual(wording('baton status hub-1'));
      expect((await world.stores.slackThreads.read(execution)).messages).toEqual(
        makeThread(id, true).messages,
      );
    },
  );
  test('as FAILED without a Slack message is posted only through its notice', async () => {
    const world = makeWaitingWorld();
    world.table.delete(itemKeys.slack(execution));
    expect((await invokeAnnounce(world, makeEndEvent({ status: 'FAILED' }))).posted).toBe(0);
    expect(world.slack.posted).toEqual([]);
  });
  test('by expiry shows that it expired', async () => {
    const world = makeWaitingWorld({ expiresAtMs: nowMs - 1 });
    world.described = {
      status: 'FAILED',
      error: 'Expired',
      cause: 'Nobody approved the plan in time.',
    };
    await invokeAnnounce(world, makeEndEvent({ status: 'FAILED' }));
    expect([
      listEdits(world),
      getPostedBlocks(world).includes('Nobody approved the plan in time.'),
    ]).toEqual([[[message, wording('hub-1')]], true]);
  });
  test.each([
    ['no input', null],
    ['half an input', '{'],
    ['another input', '{"validator":"<hub>"}'],
  ])('with %s takes the validator from the execution name', async (_, input) => {
    const world = done();
    await invokeAnnounce(world, makeEndEvent({ input }));
    expect(listPosts(world)).toEqual([wording('hub-1')]);
  });
  test('is posted on redelivery if Slack rejected it', async () => {
    const world = done();
    world.slack.up = false;
    await expect(invokeAnnounce(world, makeEndEvent())).rejects.toMatchObject({
      code: 'AlertFailed',
    });
    world.slack.up = true;
    expect(await invokeAnnounce(world, makeEndEvent())).toMatchObject({ posted: 1, edited: 1 });
  });
});
