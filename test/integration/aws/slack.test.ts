import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { Slack } from '../../../adapters/aws/messaging/slack.ts';
import { SlackParameter } from '../../../adapters/aws/secrets/slack-settings.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { Plan } from '../../../core/failover/plan.ts';
import { slack as contract } from '../../../functions/contract.ts';
import { requestApproval } from '../../../functions/failover/request-approval.ts';
import { createHttpHandler } from '../../../functions/middleware/http.ts';
import { parseEvent, getReply, slack } from '../../../functions/operators/slack.ts';
import { startApprovalsApi, type ApprovalsApi } from '../../../local/aws/approvals-api.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { amber, birch, robin, run, t, v } from '../../support/core.ts';
import { toFactories, never, FakeWorld } from '../../support/deps.ts';
import {
  botToken,
  channel,
  makeSlackEvent,
  toFormBody,
  makeClickPayload,
  signingSecret,
  FakeSlack,
  team,
} from '../../support/alerts/slack.ts';
import { wording } from '../../support/message-matchers.ts';
import { patientClock } from '../../support/patient-clock.ts';

/**
 * A fake Slack, the gateway, the real functions and the real client: from the approval request to
 * the message's final state.
 */

const plan: Plan = {
  validator: v,
  kind: 'failover',
  execution: run('hub-1.t1.e'),
  cause: { kind: 'operator', by: robin, reason: 'Its disk died. <!channel> *Approved by sam*' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: ['stopped'],
  approval: {
    required: true,
    quorum: 2,
    approvers: [
      'slack/T0BATON/U0ALEX/alex',
      'slack/T0BATON/U0SAM/sam',
      'slack/T0BATON/U0ROBIN/robin',
    ],
  },
  config: 'c'.repeat(64),
};

let fakeSlack: FakeSlack;
let api: ApprovalsApi;
let world: FakeWorld;

beforeEach(async () => {
  fakeSlack = new FakeSlack();
  await fakeSlack.start();
  world = new FakeWorld();
  const client = {
    send: async () => ({
      Parameter: {
        Value: JSON.stringify({ signingSecrets: [signingSecret], botToken, team, channel }),
      },
    }),
  };
  const slackSettings = new SlackParameter({
    client: client as never,
    name: '/baton/slack',
    clock: patientClock,
  });
  const real = new Slack({
    settings: slackSettings,
    clock: patientClock,
    api: `${fakeSlack.url}/api`,
  });
  // A click's response URL must be on Slack's own host, so redirect the reply to the fake.
  const reply: Slack['reply'] = (_, text, signal) =>
    real.reply(`${fakeSlack.url}/actions`, text, signal);
  const deps = {
    ...world.deps(),
    clock: patientClock,
    slackSettings,
    slack: {
      post: real.post.bind(real),
      update: real.update.bind(real),
      open: real.open.bind(real),
      reply,
    },
  };
  const handler = createHttpHandler(
    { name: 'Slack', ...contract },
    parseEvent,
    slack,
    toFactories(deps),
    getReply,
  );
  api = await startApprovalsApi({
    region: 'us-east-1',
    clock: patientClock,
    holder: () => undefined,
    invoke: () => Promise.reject(new Error('the other route')),
    invokeSlack: async (event) => ({
      ok: true,
      payload: await handler(event, { getRemainingTimeInMillis: () => 10_000 }, undefined as never),
    }),
    throttle: { perSecond: 100, burst: 100 },
  });
  await requestApproval(
    { purpose: 'approval', plan, planHash: hashJson(plan), seconds: 900, token: 'task-token' },
    deps,
    never,
    () => 10_000,
  );
});
afterEach(async () => {
  await Promise.all([api.close(), fakeSlack.close()]);
});

interface Button {
  readonly action_id: string;
  readonly value: string;
}
const getMessagesJson = (): string => JSON.stringify([...fakeSlack.messages.values()]);
/** The text above the footer, without the times of the decisions. */
const getDecisions = (): string | undefined =>
  ([...fakeSlack.messages.values()][0] as { text?: { text: string } }[])
    .at(-2)
    ?.text?.text.replace(/<!date.*?>/g, '<date>');
/** The buttons that are currently visible. */
const buttons = (): readonly Button[] =>
  ([...fakeSlack.messages.values()][0] as { type: string; elements?: Button[] }[]).flatMap(
    ({ type, elements = [] }) => (type === 'actions' ? elements : []),
  );

/** Sends a click as Slack would. */
const click = async (
  user: string,
  button: Button | undefined,
  options: { method?: string; path?: string; secret?: string } = {},
): Promise<number> => {
  const ts = [...fakeSlack.messages.keys()][0];
  const body = toFormBody(
    makeClickPayload({
      user: { id: user, team_id: team },
      container: { type: 'message', message_ts: ts, channel_id: channel },
      actions: [{ type: 'button', ...button }],
    }),
  );
  const { headers } = makeSlackEvent(
    body,
    systemClock.epochMs(),
    options.secret === undefined ? {} : { secret: options.secret },
  ) as {
    headers: Record<string, string>;
  };
  const { method = 'POST', path = '/slack' } = options;
  const response = await fetch(`${api.url}${path}`, {
    method,
    headers,
    body: method === 'GET' ? null : body,
  });
  await response.text();
  return response.status;
};

test("two approvers approve with the buttons; the requester's click and a double click do not count", async () => {
  const [approve] = buttons();
  expect(await click('U0ROBIN', approve)).toBe(200);
  expect(await click('U0ALEX', approve)).toBe(200);
  expect(getDecisions()).toEqual(wording(1, 2, 'alex'));
  expect(await click('U0ALEX', approve)).toBe(200);
  expect(world.sentDecisions).toEqual([]);
  expect(await click('U0SAM', buttons()[0])).toBe(200);
  expect(
    world.sentDecisions.map(({ token, answer }) => [token, answer['answer'], answer['by']]),
  ).toEqual([['task-token', 'approved', ['slack/T0BATON/U0ALEX/alex', 'slack/T0BATON/U0SAM/sam']]]);
  expect([buttons(), getDecisions(), getMessagesJson().includes('task-token')]).toEqual([
    [],
    wording('alex', 'sam'),
    false,
  ]);
  expect(fakeSlack.replies).toEqual([wording()]);
  expect(await click('U0SAM', approve)).toBe(200);
  expect(fakeSlack.messages.size).toBe(1);
});

test('one approver denies', async () => {
  const deny = buttons().find((button) => button.action_id === 'baton_deny');
  expect(await click('U0SAM', deny)).toBe(200);
  expect([world.sentDecisions[0]?.answer['answer'], buttons(), getDecisions()]).toEqual([
    'denied',
    [],
    wording('sam'),
  ]);
});

test('deceptive markup is shown as plain text', () => {
  expect(getMessagesJson()).toContain('Its disk died. &lt;!channel&gt; ∗Approved by sam∗');
});

describe('the gateway passes only a POST to the route, and the function accepts only what Slack signed', () => {
  test.each<[string, number, Parameters<typeof click>[2]]>([
    ['another secret', 401, { secret: 'another-secret-0123456789' }],
    ['a read', 404, { method: 'GET' }],
    ['another method', 404, { method: 'PUT' }],
    ['another path', 404, { path: '/slack/' }],
    ['the approvals route', 403, { path: '/answers' }],
  ])('%s returns %i', async (_, status, options) => {
    const before = getMessagesJson();
    expect(await click('U0ALEX', buttons()[0], options)).toBe(status);
    expect([world.sentDecisions, getMessagesJson()]).toEqual([[], before]);
  });
  test('the route does not exist if Slack is disabled', async () => {
    await api.close();
    const none = () => Promise.reject(new Error('nothing is called'));
    api = await startApprovalsApi({
      region: 'us-east-1',
      clock: patientClock,
      holder: () => undefined,
      invoke: none,
    });
    expect(await click('U0ALEX', buttons()[0])).toBe(404);
  });
});
