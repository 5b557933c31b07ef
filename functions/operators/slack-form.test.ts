import { describe, expect, test } from 'vitest';
import { attestedFacts, formatFact } from '../../core/approvals/attestation.ts';
import { BatonError } from '../../core/errors.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { listSlackTexts } from '../../test/support/alerts/announce-fixtures.ts';
import { amber, makeApproval, robin, sam, t } from '../../test/support/core.ts';
import { toFactories, FakeWorld } from '../../test/support/deps.ts';
import {
  slackSettings as settings,
  channel,
  makeSlackEvent,
  toFormBody,
  makeClickPayload,
  makeSubmission,
  team,
  view as asSlackTakesIt,
} from '../../test/support/alerts/slack.ts';
import { stopSigning } from '../../test/support/cli/stop-signing.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { slack as contract } from '../contract.ts';
import { createHttpHandler, type HttpResponse } from '../middleware/http.ts';
import { parseEvent, getReply, slack } from './slack.ts';

/**
 * The attestation dialog: opened by a button click, and submitted with the approver's statement.
 */

const id = 'a'.repeat(32);
const plan = 'f'.repeat(64);
const secret = 'task-token-7f3a';
const nowMs = 1_700_000_000_000;
const alexInSlack = 'slack/T0BATON/U0ALEX/alex';
const samInSlack = 'slack/T0BATON/U0SAM/sam';
const lambda = { getRemainingTimeInMillis: () => 10_000 };
const message = { channel, ts: '1700000000.000100' };
const typedStatement = 'I pulled the plug of rack 7.';

const withOpenRequest = (options: Partial<ApprovalRecord> = {}): FakeWorld => {
  const world = new FakeWorld();
  world.slack.up = true;
  world.slack.settings = settings;
  const approvers = [alexInSlack, samInSlack, 'slack/T0BATON/U0ROBIN/robin'];
  const sentence = `Nothing proves that amber (${amber}) cannot sign for hub-1.`;
  const attestation = {
    purpose: 'attestation' as const,
    term: t(2),
    node: amber,
    approvers,
    sentence,
  };
  world.approvals.set(
    id,
    makeApproval({ ...attestation, expiresAtMs: nowMs + 60_000, token: secret, ...options }),
  );
  return stopSigning(world);
};
const send = async (world: FakeWorld, payload: Record<string, unknown>) => {
  const handler = createHttpHandler(
    { name: 'Slack', ...contract },
    parseEvent,
    slack,
    toFactories(world.deps()),
    getReply,
  );
  const response = (await handler(
    makeSlackEvent(toFormBody(payload), nowMs),
    lambda,
    undefined as never,
  )) as HttpResponse;
  expect(JSON.stringify([response, world.slack])).not.toContain(secret);
  return {
    status: response.statusCode,
    body: response.body === '' ? '' : (JSON.parse(response.body) as unknown),
  };
};
const [button] = makeClickPayload()['actions'] as [Record<string, unknown>];
const click = (
  world: FakeWorld,
  options: { user?: string; action?: string; value?: string } = {},
) =>
  send(
    world,
    makeClickPayload({
      user: { id: options.user ?? 'U0ALEX', team_id: team },
      actions: [
        {
          ...button,
          action_id: options.action ?? 'baton_attest',
          value: options.value ?? `${id}.${plan}`,
        },
      ],
    }),
  );
const submit = (
  world: FakeWorld,
  overrides: Parameters<typeof makeSubmission>[0] & { user?: string } = {},
) =>
  send(
    world,
    makeSubmission({
      ...overrides,
      more: { user: { id: overrides.user ?? 'U0ALEX', team_id: team }, ...overrides.more },
    }),
  );
const counted = (world: FakeWorld) =>
  (world.approvals.get(id)?.decisions ?? []).map(({ by, answer, statement }) => [
    by,
    answer,
    statement,
  ]);
const headers = (world: FakeWorld): string[] =>
  world.slack.updated.map(({ message: { text } }) => text);
const replies = (world: FakeWorld): string[] => world.slack.replies.map(({ text }) => text);

describe('a click on Attest', () => {
  test('opens the dialog for the requester with SingleOperator', async () => {
    const world = withOpenRequest({ requester: robin });
    world.singleOperator = true;
    await click(world, { user: 'U0ROBIN' });
    expect(world.slack.opened).toHaveLength(1);
  });
  test('opens the dialog, and records and edits nothing', async () => {
    const world = withOpenRequest({ sentence: `No proof that <amber (${amber}) cannot sign.` });
    expect(await click(world)).toEqual({ status: 200, body: '' });
    expect([counted(world), world.sentDecisions, world.slack.updated, world.slack.replies]).toEqual(
      [[], [], [], []],
    );
    expect(world.slack.opened.map(({ trigger }) => trigger)).toEqual(['1.2.3']);
    const opened = world.slack.opened[0]?.view;
    expect(asSlackTakesIt.safeParse(opened).error?.issues).toBe(undefined);
    expect(opened).toMatchObject({
      type: 'modal',
      callback_id: 'baton_attest',
      private_metadata: `${id}.${plan} C0BATON 1700000000.000100`,
    });
    const shown = JSON.stringify(opened);
    expect(listSlackTexts(opened)).toEqual(
      wording(
        `No proof that &lt;amber (${amber}) cannot sign.`,
        'hub-1',
        'robin',
        '2023-11-14 22:14:20 UTC',
      ),
    );
    expect(shown).toContain('"max_length":920');
  });
  test.each<[string, Partial<ApprovalRecord>, Parameters<typeof click>[1]]>([
    ['a stranger', {}, { user: 'U0EVE' }],
    ['who asked for the failover', { requester: robin }, { user: 'U0ROBIN' }],
    [
      'who has attested',
      {
        quorum: 2,
        decisions: [{ by: sam, answer: 'approve', statement: typedStatement, atMs: 1 }],
      },
      { user: 'U0SAM' },
    ],
    ['an approval', { purpose: 'approval' }, {}],
    ['another plan', {}, { value: `${id}.${'e'.repeat(64)}` }],
    ['what nobody knows', {}, { value: `${'b'.repeat(32)}.${plan}` }],
    ['what has expired', { expiresAtMs: nowMs }, {}],
    ['what is denied', { state: 'denied' }, {}],
  ])('by or about %s opens no dialog and explains why', async (_, options, how) => {
    const world = withOpenRequest(options);
    const before = world.approvals.get(id);
    expect(await click(world, how)).toEqual({ status: 200, body: '' });
    expect(replies(world)).toEqual([wording()]);
    expect([world.slack.opened, world.approvals.get(id)]).toEqual([[], before]);
  });
  test('reports it when Slack does not open the dialog', async () => {
    const world = withOpenRequest();
    world.slack.up = false;
    expect((await click(world)).status).toBe(200);
    expect(replies(world)).toEqual([wording('baton attest hub-1')]);
    expect(counted(world)).toEqual([]);
  });
  test('returns 503 and tells the user when the table is unreachable', async () => {
    const world = withOpenRequest();
    world.down.add('approvals');
    expect((await click(world)).status).toBe(503);
    expect(replies(world)).toEqual([wording()]);
  });
});

describe('a click on the wrong button', () => {
  test('an approval without a statement attests nothing', async () => {
    const world = withOpenRequest();
    await click(world, { action: 'baton_approve' });
    expect([counted(world), replies(world)]).toEqual([
      [],
      [wording('hub-1', 'baton status hub-1')],
    ]);
  });
  test('a denial ends an attestation', async () => {
    const world = withOpenRequest();
    expect(await click(world, { action: 'baton_deny' })).toEqual({ status: 200, body: '' });
    expect([counted(world), world.sentDecisions[0]?.answer['answer'], headers(world)]).toEqual([
      [[alexInSlack, 'deny', undefined]],
      'denied',
      [wording('hub-1')],
    ]);
  });
});

describe('a submitted dialog', () => {
  const about = { validator: wording('amber', amber) };
  test('records the statement, resumes the execution, closes the dialog and finalizes the message', async () => {
    const world = withOpenRequest();
    expect(await submit(world)).toEqual({ status: 200, body: { response_action: 'clear' } });
    expect(counted(world)).toEqual([[alexInSlack, 'approve', `amber: ${typedStatement}`]]);
    expect(world.sentDecisions.map(({ token, answer }) => [token, answer['answer']])).toEqual([
      [secret, 'approved'],
    ]);
    expect(world.slack.updated.map(({ at, message: { text } }) => [at, text])).toEqual([
      [message, wording('hub-1')],
    ]);
    expect(world.notices).toEqual([wording('hub-1', 'approved')]);
    expect(world.measured.figures.slice(-2)).toEqual(['Done/Slack 1', 'StepMs/Slack 0']);
  });
  test('waits for a second approver if two are needed', async () => {
    const world = withOpenRequest({ quorum: 2 });
    await submit(world);
    await submit(world);
    expect([counted(world).length, world.sentDecisions]).toEqual([1, []]);
    await submit(world, { user: 'U0SAM', statement: 'I saw the rack go dark.' });
    expect([counted(world).map(([by]) => by), world.sentDecisions.length]).toEqual([
      [alexInSlack, samInSlack],
      1,
    ]);
    expect(headers(world).at(-1)).toEqual(wording('hub-1'));
  });
  test.each<[string, Parameters<typeof submit>[1], Record<string, string>]>([
    ['another node', { node: 'birch' }, about],
    ['the validator, as dialogs of earlier versions asked for it', { node: 'hub-1' }, about],
    ['no node', { node: null }, about],
    [
      'too few words',
      { statement: 'Off.    \n  ' },
      {
        statement: wording(8, 10),
      },
    ],
    ['too many words', { statement: 'x'.repeat(1_001) }, { statement: wording(1_000) }],
    ['neither', { statement: null, node: '' }, about],
  ])('with %s shows the error at its field', async (_, change, errors) => {
    const world = withOpenRequest();
    expect(await submit(world, change)).toEqual({
      status: 200,
      body: { response_action: 'errors', errors },
    });
    expect([counted(world), world.sentDecisions, world.slack.updated]).toEqual([[], [], []]);
  });
  const metadata = (approval: string, plan: string): { view: Record<string, unknown> } => ({
    view: { private_metadata: `${approval}.${plan} C0BATON 1700000000.000100` },
  });
  test.each<[string, Partial<ApprovalRecord>, Parameters<typeof submit>[1]]>([
    ['a stranger', {}, { user: 'U0EVE' }],
    ['a guest', {}, { more: { user: { id: 'U0ALEX', team_id: 'T0OTHER' } } }],
    ['another workspace', {}, { more: { team: { id: 'T0OTHER' } } }],
    ['who asked for it', { requester: robin }, { user: 'U0ROBIN' }],
    [
      'who answers twice',
      {
        quorum: 2,
        decisions: [{ by: sam, answer: 'approve', statement: typedStatement, atMs: 1 }],
      },
      { user: 'U0SAM' },
    ],
    ['another plan', {}, metadata(id, 'e'.repeat(64))],
    ['another approval', {}, metadata('b'.repeat(32), plan)],
    ['an approval', { purpose: 'approval' }, {}],
    ['what has expired', { expiresAtMs: nowMs }, {}],
    ['what is denied', { state: 'denied' }, {}],
  ])('by or about %s is replaced by a dialog that explains why', async (_, options, how) => {
    const world = withOpenRequest(options);
    const before = world.approvals.get(id);
    const { status, body } = await submit(world, how);
    expect([status, world.approvals.get(id), world.sentDecisions]).toEqual([200, before, []]);
    const { response_action: action, view } = body as {
      response_action: string;
      view: Record<string, unknown>;
    };
    expect(action).toBe('update');
    expect(asSlackTakesIt.safeParse(view).error?.issues).toBe(undefined);
    expect(listSlackTexts(view)).toEqual(wording());
    expect(world.measured.figures).toEqual(['Done/Slack 1', 'StepMs/Slack 0']);
  });
  test('stays open if the outcome is unknown, and resubmitting counts once', async () => {
    const world = withOpenRequest();
    world.sendErrors = [new BatonError('WorkflowFailed', 'no <answer>', { fix: 'Answer again.' })];
    const statement = wording('no &lt;answer&gt;');
    expect(await submit(world)).toEqual({
      status: 200,
      body: { response_action: 'errors', errors: { statement } },
    });
    expect(world.measured.figures.slice(-2)).toEqual(['Failed/Slack 1', 'StepMs/Slack 0']);
    expect(await submit(world)).toEqual({ status: 200, body: { response_action: 'clear' } });
    expect([counted(world).length, world.sentDecisions.length]).toEqual([1, 1]);
  });
  test.each<[string, FakeWorld['observe']]>([
    ['the chain shows that it signs', () => 'signing'],
    ['nobody sees the chain', () => 'unobservable'],
  ])('while %s keeps the statement and explains what to do', async (_, observe) => {
    const world = withOpenRequest();
    world.observe = observe;
    if (observe('east') === 'unobservable') world.head = null;
    const { body } = await submit(world);
    expect(body).toMatchObject({
      response_action: 'errors',
      errors: { statement: wording() },
    });
    expect([counted(world), world.sentDecisions]).toEqual([[], []]);
    stopSigning(world).head = 100;
    expect((await submit(world)).body).toEqual({ response_action: 'clear' });
  });
  test('counts even if Slack rejects the edit', async () => {
    const world = withOpenRequest();
    world.slack.up = false;
    expect((await submit(world)).body).toEqual({ response_action: 'clear' });
    expect([counted(world).length, world.sentDecisions.length]).toEqual([1, 1]);
  });
});

describe('when two edits race', () => {
  test('the one that lands last is followed by the newest', async () => {
    const world = withOpenRequest({ quorum: 2 });
    let answered = false;
    // While the first edit is in flight, another approver decides and updates the message.
    world.slack.editing = () => {
      if (answered) return;
      answered = true;
      const record = world.approvals.get(id) as ApprovalRecord;
      const decisions = [
        ...record.decisions,
        { by: samInSlack, answer: 'deny' as const, atMs: nowMs },
      ];
      world.approvals.set(id, {
        ...record,
        decisions,
        state: 'denied',
        version: record.version + 1,
      });
    };
    await submit(world);
    expect(headers(world)).toEqual([wording('hub-1'), wording('hub-1')]);
  });
  test('editing stops eventually, however often the record changes', async () => {
    const world = withOpenRequest({ quorum: 2 });
    world.slack.editing = () => {
      const record = world.approvals.get(id) as ApprovalRecord;
      world.approvals.set(id, { ...record, version: record.version + 1 });
    };
    await submit(world);
    expect(headers(world).length).toBe(4);
  });
});

describe('the choice between the two facts', () => {
  test.each(attestedFacts)('a quorum attests %s without typing a statement', async (fact) => {
    const world = withOpenRequest({ quorum: 2 });
    await submit(world, { fact, statement: null });
    await submit(world, { fact, statement: null, user: 'U0SAM' });
    expect(counted(world)).toEqual(
      [alexInSlack, samInSlack].map((by) => [by, 'approve', formatFact(fact, 'amber')]),
    );
  });
  test('a note is stored after the fact', async () => {
    const world = withOpenRequest();
    await submit(world, { fact: 'off', statement: 'Ticket 7.' });
    expect(counted(world)).toEqual([
      [alexInSlack, 'approve', `${formatFact('off', 'amber')} Ticket 7.`],
    ]);
  });
  test.each([{ fact: 'stopped' }, { fact: 'off', node: 'birch' }])(
    '%j is not counted',
    async (form) => {
      const world = withOpenRequest();
      await submit(world, form);
      expect(counted(world)).toEqual([]);
    },
  );
});
