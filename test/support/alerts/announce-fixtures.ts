import { expect } from 'vitest';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import type { ApprovalRecord } from '../../../core/safety/approval.ts';
import { announce as contract } from '../../../functions/contract.ts';
import { createHandler } from '../../../functions/middleware/handler.ts';
import { announce } from '../../../functions/operators/announce.ts';
import { makeApproval, run } from '../core.ts';
import { toFactories, FakeWorld } from '../deps.ts';
import { blocks as asSlackTakesThem } from './slack.ts';

/** Events for the Announce function, and helpers that read what it posted. */

export const id = 'a'.repeat(32);
export const nowMs = 1_700_000_000_000;
export const execution = run('hub-1.t1.e');
export const message = { channel: 'C0BATON', ts: '1700000000.000100' };
export const makeThread = (approval = id, closed = false) => ({
  messages: [{ ...message, approval, closed }],
  said: [],
});

export const makeWaitingWorld = (options: Partial<ApprovalRecord> = {}): FakeWorld => {
  const world = new FakeWorld();
  world.slack.up = true;
  world.approvals.set(
    options.id ?? id,
    makeApproval({ execution, expiresAtMs: nowMs + 900_000, ...options }),
  );
  world.table.put(itemKeys.slack(execution), { ...makeThread(), version: 1, attempt: 'seed' });
  return world;
};
/** Invokes Announce through the real middleware, which validates its input and output. */
export const invokeAnnounce = (world: FakeWorld, event: unknown) => {
  const handler = createHandler(
    { name: 'Announce', ...contract },
    announce,
    toFactories(world.deps()),
  );
  return handler(event, { getRemainingTimeInMillis: () => 45_000 }, undefined as never) as Promise<{
    posted: number;
    edited: number;
    sentence: string;
  }>;
};
export const makeNoticeEvent = (options: {
  id?: string;
  subject?: string | null;
  message?: string;
  attributes?: Record<string, string>;
}) => ({
  Records: [
    {
      EventSource: 'aws:sns',
      Sns: {
        Type: 'Notification',
        MessageId: options.id ?? 'm-1',
        Subject: options.subject === undefined ? 'Baton: trouble' : options.subject,
        Message: options.message ?? 'hub-1 signs nothing.',
        MessageAttributes: Object.fromEntries(
          Object.entries(options.attributes ?? {}).map(([name, Value]) => [
            name,
            { Type: 'String', Value },
          ]),
        ),
      },
    },
  ],
});
export const makeEndEvent = (options: Record<string, unknown> = {}) => ({
  version: '0',
  id: 'event-1',
  source: 'aws.states',
  'detail-type': 'Step Functions Execution Status Change',
  detail: {
    executionArn: `arn:aws:states:us-east-1:123456789012:execution:baton-failover:${execution}`,
    stateMachineArn: 'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover',
    name: execution,
    status: 'SUCCEEDED',
    startDate: nowMs,
    stopDate: nowMs + 60_000,
    input: JSON.stringify({ validator: 'hub-1', kind: 'failover' }),
    inputDetails: { included: true },
    output: null,
    ...options,
  },
});
export const listPosts = (world: FakeWorld): string[] => world.slack.posted.map(({ text }) => text);
export const listEdits = (world: FakeWorld): unknown[] =>
  world.slack.updated.map(({ at, message: { text } }) => [at, text]);
export const getPostedBlocks = (world: FakeWorld): string => {
  for (const { blocks } of world.slack.posted) {
    expect(asSlackTakesThem.safeParse(blocks).error?.issues).toBe(undefined);
  }
  return listSlackTexts(world.slack.posted.map(({ blocks }) => blocks));
};
/** Every text in a Slack message or dialog, one on each line. */
export const listSlackTexts = (shown: unknown): string =>
  [...JSON.stringify(shown).matchAll(/"text":("(?:[^"\\]|\\.)*")/g)]
    .map(([, text = '']) => JSON.parse(text) as string)
    .join('\n');
export const link =
  '<https://us-east-1.console.aws.amazon.com/states/home?region=us-east-1#/v2/executions/details/' +
  'arn:aws:states:us-east-1:123456789012:execution:baton-failover:hub-1.t1.e|hub-1.t1.e>';
