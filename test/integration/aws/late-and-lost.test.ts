import type { SFNClient } from '@aws-sdk/client-sfn';
import { expect, test } from 'vitest';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import { RelayLog } from '../../../adapters/aws/stores/relay-log.ts';
import { DecisionSender } from '../../../adapters/aws/workflow/task-tokens.ts';
import { parseSlackRequest } from '../../../core/slack/request.ts';
import { toAlert } from '../../../adapters/alerts/alert.ts';
import {
  execution,
  listPosts,
  invokeAnnounce,
  makeWaitingWorld,
} from '../../support/alerts/announce-fixtures.ts';
import { client, useCli } from '../../support/cli/cli-harness.ts';
import { toFormBody, makeClickPayload } from '../../support/alerts/slack.ts';
import { wording } from '../../support/message-matchers.ts';

/** Messages between Baton and other services that arrive late, twice or never. */

useCli();

const alert = (minute: number, attributes: Record<string, string>) =>
  toAlert(
    {
      MessageId: `m-${minute}`,
      TopicArn: 'arn:aws:sns:us-east-1:1:t',
      Message: 'Text.',
      Timestamp: `2026-11-28T08:0${minute}:00Z`,
      MessageAttributes: Object.fromEntries(
        Object.entries({ execution, ...attributes }).map(([name, Value]) => [
          name,
          { Type: 'String', Value },
        ]),
      ),
    },
    'baton',
  );

test("a decision resolves only its own request's page, and only if it completes the quorum", () => {
  const decided = alert(1, { kind: 'answered', page: 'aa', over: 'true' });
  expect(decided).toMatchObject({
    over: true,
    key: alert(0, { kind: 'waiting', page: 'aa' }).key,
  });
  expect([
    alert(2, { kind: 'waiting', page: 'bb' }).key,
    alert(2, { kind: 'ended' }).key,
  ]).not.toContain(decided.key);
  expect(alert(1, { kind: 'answered', page: 'aa', over: 'false' }).over).toBe(false);
});

test('a resolve is not sent after a newer trigger', async () => {
  const log = new RelayLog({ client, table: 'baton' });
  await log.note(alert(2, { kind: 'waiting' }), ['pager']);
  expect(await log.takenBy(alert(1, { kind: 'answered' }))).toEqual(['pager']);
  expect(await log.takenBy(alert(3, { kind: 'answered' }))).toEqual([]);
  expect(await log.takenBy(alert(1, { kind: 'ended' }))).toEqual([]);
  expect(await log.takenBy(alert(1, { kind: 'answered', page: 'aa' }))).toEqual([]);
});

test('a request that Slack missed is posted once, at the next minute', async () => {
  const world = makeWaitingWorld();
  world.table.delete(itemKeys.slack(execution));
  world.executions = [execution];
  await invokeAnnounce(world, { refresh: true });
  await invokeAnnounce(world, { refresh: true });
  expect(listPosts(world)).toEqual([wording('hub-1')]);
});

test('a decision counts even if its first try already closed the task', async () => {
  const send = (attempts: number) => {
    const error = Object.assign(new Error('closed'), {
      name: 'TaskTimedOut',
      $metadata: { attempts },
    });
    return new DecisionSender({
      send: () => Promise.reject(error),
    } as unknown as SFNClient).sendAnswer('t', {});
  };
  await expect(send(2)).resolves.toBeUndefined();
  await expect(send(1)).rejects.toMatchObject({ code: 'ApprovalExpired' });
});

test.each([
  ['T0BATON', 'T0BATON'],
  [undefined, ''],
])("a click without a team uses the user's team: %s", (id, team) => {
  const body = toFormBody(makeClickPayload({ team: null, user: { id: 'U0ALEX', team_id: id } }));
  expect(parseSlackRequest(Buffer.from(body))).toMatchObject({ team, guest: false });
});
