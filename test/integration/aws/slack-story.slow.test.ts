import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import type { Plan } from '../../../core/failover/plan.ts';
import type { ApprovalRecord } from '../../../core/safety/approval.ts';
import { announce as announceContract } from '../../../functions/contract.ts';
import { requestApproval } from '../../../functions/failover/request-approval.ts';
import { announce } from '../../../functions/operators/announce.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { amber, birch, robin, run, t, v } from '../../support/core.ts';
import { never } from '../../support/deps.ts';
import {
  channel,
  toFormBody,
  makeClickPayload,
  makeSubmission,
  team,
  type View,
} from '../../support/alerts/slack.ts';
import { SlackGateway } from '../../support/alerts/slack-gateway.ts';
import { makeBaselines } from '../../support/cli/stop-signing.ts';
import { wording } from '../../support/message-matchers.ts';
import { waitUntil } from '../../support/wait.ts';

/**
 * An approval in Slack from start to end: the request, decisions by button, dialog or command line,
 * edits, and the summary. Also when Slack is down, slow or rate-limiting.
 */

const execution = run('hub-1.t1.e');
const plan: Plan = {
  validator: v,
  kind: 'failover',
  execution,
  cause: { kind: 'operator', by: robin, reason: 'Its disk died.' },
  term: t(1),
  phase: 'HELD',
  holder: amber,
  candidate: birch,
  accepts: ['stopped', 'attested'],
  approval: {
    required: true,
    quorum: 2,
    approvers: ['slack/T0BATON/U0ALEX/alex', 'slack/T0BATON/U0SAM/sam'],
  },
  config: 'c'.repeat(64),
};

let gateway: SlackGateway;
beforeEach(async () => {
  gateway = new SlackGateway();
  gateway.world.config = {
    ...gateway.world.config,
    policy: { ...gateway.world.config.policy, approvers: plan.approval.approvers },
  };
  await gateway.start([]);
});
afterEach(() => gateway.close());

const requestDecision = async (
  purpose: 'approval' | 'attestation' = 'approval',
): Promise<string> => {
  const asked = { plan, planHash: hashJson(plan), seconds: 900, token: `task-token-${purpose}` };
  const input =
    purpose === 'approval'
      ? ({ purpose, ...asked } as const)
      : ({ purpose, ...asked, term: t(2), node: amber } as const);
  return (await requestApproval(input, gateway.deps(), never, () => 10_000)).approvalId;
};
const sendToAnnounce = (event: unknown) =>
  announce(announceContract.input.parse(event), gateway.deps(), never, () => 45_000);
const ended = (status: string) =>
  sendToAnnounce({
    source: 'aws.states',
    'detail-type': 'Step Functions Execution Status Change',
    detail: { name: execution, status, stopDate: 1, input: JSON.stringify({ validator: v }) },
  });
const notice = (kind: string, id: string) =>
  sendToAnnounce({
    Records: [
      {
        Sns: {
          MessageId: id,
          Subject: `S ${id}`,
          Message: 'M',
          MessageAttributes: { kind: { Value: kind }, execution: { Value: execution } },
        },
      },
    ],
  });

interface Button {
  readonly action_id: string;
  readonly value: string;
}
const fakeSlack = () => gateway.fakeSlack;
const getTs = (index: number): string => [...fakeSlack().messages.keys()][index] ?? '';
const getMessageJson = (index = 0): string =>
  JSON.stringify([...fakeSlack().messages.values()][index]);
/** The text above the footer, without the times of the decisions. */
const getDecisions = (): string | undefined =>
  ([...fakeSlack().messages.values()][0] as { text?: { text: string } }[])
    .at(-2)
    ?.text?.text.replace(/<!date.*?>/g, '<date>');
const getHeader = (index = 0): string | undefined =>
  ([...fakeSlack().messages.values()][index] as { text?: { text: string } }[])[0]?.text?.text;
const buttons = (index = 0): readonly Button[] =>
  ([...fakeSlack().messages.values()][index] as { type: string; elements?: Button[] }[]).flatMap(
    ({ type, elements = [] }) => (type === 'actions' ? elements : []),
  );
const click = async (
  user: string,
  button: Button | undefined,
  options: { index?: number; headers?: Record<string, string> } = {},
) =>
  gateway.send({
    body: toFormBody(
      makeClickPayload({
        user: { id: user, team_id: team },
        container: { type: 'message', message_ts: getTs(options.index ?? 0), channel_id: channel },
        trigger_id: `${fakeSlack().calls.length + 1}.2.abc`,
        actions: [{ type: 'button', ...button }],
      }),
    ),
    ...(options.headers ? { headers: options.headers } : {}),
  });
const nth = (action: string, index = 0): Button | undefined =>
  buttons(index).find((button) => button.action_id === action);
const record = async (id: string): Promise<ApprovalRecord | undefined> =>
  gateway.approvals.read(id);
const done = { status: 200, body: '' };

/** Fills in the open dialog's fields by name, and submits it as Slack would. */
const submit = async (user: string, statement: string, name: string) => {
  const opened = fakeSlack().views.at(-1) as View;
  const typed: Readonly<Record<string, string>> = {
    statement,
    validator: name,
  };
  const values: Readonly<Record<string, unknown>> = Object.fromEntries(
    opened.blocks.flatMap((block): [string, unknown][] =>
      block.type === 'input'
        ? [
            [
              block.block_id ?? '',
              {
                [block.element.action_id]:
                  block.element.type === 'radio_buttons'
                    ? { type: 'radio_buttons', selected_option: block.element.options[0] }
                    : {
                        type: 'plain_text_input',
                        value: typed[block.block_id ?? ''] ?? null,
                      },
              },
            ],
          ]
        : [],
    ),
  );
  const view = {
    callback_id: opened.callback_id,
    private_metadata: opened.private_metadata,
    state: { values },
  };
  const { body } = await gateway.send({
    body: toFormBody(makeSubmission({ view, more: { user: { id: user, team_id: team } } })),
  });
  return JSON.parse(body) as Record<string, unknown>;
};

describe('an attestation', () => {
  test('is submitted in the dialog that the button opens, on the second try', async () => {
    const id = await requestDecision('attestation');
    gateway.world.observe = () => 'failing';
    await gateway.approvals.saveBaselines(id, makeBaselines(systemClock.epochMs()));
    expect(buttons().map((button) => button.action_id)).toEqual(['baton_attest', 'baton_deny']);
    expect(await click('U0ALEX', nth('baton_attest'))).toEqual(done);
    expect(await submit('U0ALEX', 'I pulled the plug of rack 7.', 'birch')).toMatchObject({
      response_action: 'errors',
    });
    expect((await record(id))?.decisions).toEqual([]);
    expect(await submit('U0ALEX', 'I pulled the plug of rack 7.', 'amber')).toEqual({
      response_action: 'clear',
    });
    expect((await record(id))?.decisions.map(({ by, statement }) => [by, statement])).toEqual([
      ['slack/T0BATON/U0ALEX/alex', 'The machine of amber is off. I pulled the plug of rack 7.'],
    ]);
    expect(gateway.world.sentDecisions.map(({ token }) => token)).toEqual([
      'task-token-attestation',
    ]);
    expect([buttons(), getDecisions()]).toEqual([[], wording('alex')]);
    expect(await submit('U0SAM', 'I looked at the dark rack.', 'amber')).toMatchObject({
      response_action: 'update',
    });
  });
});

describe('an execution has one thread', () => {
  test('its messages are edited every minute, on a decision and at the end, and updates are threaded under the first', async () => {
    const first = await requestDecision();
    gateway.world.executions = [execution];
    expect(getMessageJson()).toContain('15 min');
    expect(await sendToAnnounce({ refresh: true })).toMatchObject({ edited: 1 });
    // Decide at the command line, so that Slack sees no click.
    for (const by of ['slack/T0BATON/U0ALEX/alex', 'slack/T0BATON/U0SAM/sam']) {
      await gateway.approvals.decide(first, { by, answer: 'approve', atMs: systemClock.epochMs() });
    }
    expect(await notice('answered', 'm-1')).toMatchObject({ edited: 1, posted: 0 });
    expect([buttons(), getDecisions()]).toEqual([[], wording('sam')]);
    await requestDecision('attestation');
    expect(await notice('ended', 'm-2')).toMatchObject({ posted: 1 });
    expect(await notice('ended', 'm-2')).toMatchObject({ posted: 0 });
    gateway.world.described = {
      status: 'FAILED',
      error: 'AttestationExpired',
      cause: 'Nobody attested.',
    };
    expect(await ended('FAILED')).toMatchObject({ posted: 1, edited: 1 });
    expect(await ended('FAILED')).toMatchObject({ posted: 0, edited: 0 });
    expect([...fakeSlack().threads]).toEqual([
      [getTs(2), getTs(0)],
      [getTs(3), getTs(0)],
    ]);
    expect([
      getHeader(1),
      getMessageJson(3).includes('Nobody attested.'),
      fakeSlack().messages.size,
    ]).toEqual([wording('hub-1'), true, 4]);
  });
  test('a click in an unrecorded message counts, and edits that message', async () => {
    const id = await requestDecision();
    const [button] = buttons();
    gateway.forgetThreads = true;
    expect(await click('U0ALEX', button)).toEqual(done);
    expect(getDecisions()).toEqual(wording(1, 2));
    gateway.forgetThreads = false;
    expect(await click('U0SAM', buttons()[0])).toEqual(done);
    expect([(await record(id))?.state, buttons()]).toEqual(['approved', []]);
  });
});

describe('when Slack', () => {
  test('is down, a click counts and is shown a minute later', async () => {
    const id = await requestDecision();
    const [button] = buttons();
    fakeSlack().script = Array.from({ length: 3 }, () => ({ status: 503 }));
    expect(await click('U0ALEX', button)).toEqual(done);
    expect([(await record(id))?.decisions.length, getDecisions()?.includes('alex')]).toEqual([
      1,
      false,
    ]);
    fakeSlack().script = [];
    gateway.world.executions = [execution];
    await sendToAnnounce({ refresh: true });
    expect(getDecisions()).toEqual(wording(1, 2));
  });
  test('is slow, a click counts and gets a response within three seconds', async () => {
    const id = await requestDecision();
    const [button] = buttons();
    fakeSlack().silent = true;
    const { length } = fakeSlack().calls;
    const response = click('U0ALEX', button);
    await waitUntil(() => fakeSlack().calls.length > length);
    gateway.timeouts.expire({ shorterThanMs: 3_000 });
    expect(await response).toEqual(done);
    expect((await record(id))?.decisions.length).toBe(1);
    fakeSlack().silent = false;
  });
  test('rate-limits, Baton waits as long as its deadline allows', async () => {
    const id = await requestDecision();
    const [button] = buttons();
    fakeSlack().script = [{ status: 429, headers: { 'retry-after': '1' } }];
    expect(await click('U0ALEX', button)).toEqual(done);
    expect([(await record(id))?.decisions.length, getDecisions()]).toEqual([
      1,
      wording(1, 2, 'alex'),
    ]);
    fakeSlack().script = [{ status: 429, headers: { 'retry-after': '600' } }];
    expect(await click('U0SAM', button)).toEqual(done);
    expect([(await record(id))?.state, buttons().length]).toEqual(['approved', 2]);
  });
  test('retries a click, it counts once', async () => {
    const id = await requestDecision();
    const [button] = buttons();
    await click('U0ALEX', button);
    const headers = { 'x-slack-retry-num': '2', 'x-slack-retry-reason': 'http_timeout' };
    expect(await click('U0ALEX', button, { headers })).toEqual(done);
    expect([(await record(id))?.decisions.length, fakeSlack().replies]).toEqual([1, []]);
  });
  test('is down at the end, the summary is posted when the event is redelivered', async () => {
    await requestDecision();
    fakeSlack().script = Array.from({ length: 6 }, () => ({ status: 500 }));
    await expect(ended('ABORTED')).rejects.toMatchObject({ code: 'AlertFailed' });
    fakeSlack().script = [];
    expect(await ended('ABORTED')).toMatchObject({ posted: 1, edited: 1 });
    expect(getHeader()).toEqual(wording('hub-1'));
  });
});

test('gets two simultaneous decisions, the message shows the final state', async () => {
  const id = await requestDecision();
  const [button] = buttons();
  const responses = await Promise.all([click('U0ALEX', button), click('U0SAM', button)]);
  expect([responses, (await record(id))?.state]).toEqual([[done, done], 'approved']);
  expect([
    buttons(),
    getDecisions()
      ?.match(/alex|sam/g)
      ?.sort(),
  ]).toEqual([[], ['alex', 'sam']]);
  expect(gateway.world.sentDecisions.length).toBe(1);
});
