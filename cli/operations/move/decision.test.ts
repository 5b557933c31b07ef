import { afterEach, describe, expect, test, vi } from 'vitest';
import { hashJson } from '../../../core/canonical.ts';
import { BatonError } from '../../../core/errors.ts';
import type { DecisionResponse, DecisionRequest } from '../../../core/approvals/decision.ts';
import { makeConfig, makeApproval, run, v } from '../../../test/support/core.ts';
import { contextFromEnvironment, type Context } from '../context.ts';
import { createOutput, listLines } from '../../io/output.ts';
import { submitDecision, type DecisionOptions } from './decision.ts';
import { expectFailure } from '../../../test/support/cli/messages.ts';

const reply: DecisionResponse = {
  state: 'approved',
  counted: 1,
  quorum: 1,
  execution: run('one'),
  validator: v,
};
const plan = 'f'.repeat(12);
const approval: DecisionOptions = { answer: 'approve', purpose: 'approval', plan };

/** Records what was sent, and how often the pending request was read before that. */
const setUp = (
  options: {
    reply?: Partial<DecisionResponse>;
    failure?: Error;
    typed?: string;
    waiting?: ReturnType<typeof makeApproval> | null;
  } = {},
) => {
  const sent: DecisionRequest[] = [];
  const observed = { waiting: 0, shown: [] as string[] };
  const config = makeConfig();
  const context = {
    records: { readConfig: async () => ({ config, hash: hashJson(config) }) },
    approvals: {
      readBatchRef: async () => undefined,
      waiting: async () => {
        if (sent.length === 0) observed.waiting += 1;
        return options.waiting === null ? undefined : (options.waiting ?? makeApproval());
      },
    },
    ask: async () => options.typed ?? null,
    output: { progress: (line: string) => observed.shown.push(line) },
    answers: {
      submit: async (request: DecisionRequest) => {
        sent.push(request);
        if (options.failure) throw options.failure;
        return { ...reply, ...options.reply };
      },
    },
  } as unknown as Context;
  return { context, sent, observed };
};

describe('a decision', () => {
  test.each<[DecisionOptions, Partial<DecisionResponse>, Record<string, unknown>]>([
    [approval, {}, { ...reply }],
    [
      { answer: 'approve', purpose: 'attestation', plan, statement: 'I cut its power.' },
      {},
      { ...reply },
    ],
    [
      { ...approval, answer: 'deny' },
      { state: 'denied', counted: 0 },
      { ...reply, state: 'denied', counted: 0 },
    ],
    [
      approval,
      { state: 'pending', quorum: 2 },
      { validator: v, state: 'pending', counted: 1, quorum: 2 },
    ],
  ])(
    '%j is sent as typed, and the endpoint’s response is printed',
    async (options, response, json) => {
      const { context, sent, observed } = setUp({ reply: response });
      const result = await submitDecision(context, 'hub-1', options);
      expect(result.json).toEqual(json);
      expect(listLines(result)).toMatchSnapshot();
      expect(sent).toEqual([{ validator: v, ...options }]);
      expect(observed.waiting).toBe(0);
    },
  );
  test('without --plan applies only to the pending plan, which is shown', async () => {
    const { context, sent, observed } = setUp({
      waiting: makeApproval({ planHash: 'ab'.repeat(32) }),
    });
    await submitDecision(context, 'hub-1', { answer: 'approve', purpose: 'approval' });
    expect(sent).toEqual([
      { validator: v, purpose: 'approval', answer: 'approve', plan: 'ab'.repeat(32) },
    ]);
    expect(observed.shown).toMatchSnapshot();
  });
  test('without --plan needs confirmation at a terminal', async () => {
    const unnamed = { answer: 'approve', purpose: 'approval' } as const;
    const no = setUp({ typed: '' });
    const yes = setUp({ typed: 'y' });
    await expectFailure(() => submitDecision(no.context, 'hub-1', unnamed), 'ApprovalInvalid');
    await submitDecision(yes.context, 'hub-1', unnamed);
    expect([no.sent.length, yes.sent.length]).toEqual([0, 1]);
  });
  test.each<[string, DecisionOptions, ReturnType<typeof makeApproval> | null, string]>([
    ['too few digits', { ...approval, plan: 'fffffff' }, makeApproval(), 'PlanChanged'],
    ['digits that are none', { ...approval, plan: 'F'.repeat(12) }, makeApproval(), 'PlanChanged'],
    ['nothing that waits', { answer: 'approve', purpose: 'approval' }, null, 'ApprovalUnknown'],
    [
      'something else that waits',
      { answer: 'approve', purpose: 'attestation', statement: 'x' },
      makeApproval(),
      'ApprovalUnknown',
    ],
    [
      'a statement without end',
      { ...approval, statement: 'x'.repeat(1_001) },
      makeApproval(),
      'InputInvalid',
    ],
  ])('on %s is not sent', async (_, options, waiting, code) => {
    const { context, sent } = setUp({ waiting });
    await expect(submitDecision(context, 'hub-1', options)).rejects.toMatchObject({ code });
    expect(sent).toEqual([]);
  });
  test('that is refused fails with the endpoint’s message', async () => {
    const failure = new BatonError(
      'ApproverNotAllowed',
      'the requester may not approve their own request',
      {
        fix: 'baton status hub-1',
      },
    );
    await expect(submitDecision(setUp({ failure }).context, 'hub-1', approval)).rejects.toBe(
      failure,
    );
  });
});

describe('the environment', () => {
  const output = createOutput({ json: false, verbose: false });
  const withUrl = (url: string | undefined): Context => {
    vi.stubEnv('BATON_KMS_KEY', 'key');
    vi.stubEnv(
      'BATON_STATE_MACHINE',
      'arn:aws:states:us-east-1:123456789012:stateMachine:baton-failover',
    );
    vi.stubEnv('AWS_REGION', 'us-east-1');
    vi.stubEnv('BATON_APPROVALS_URL', url);
    return contextFromEnvironment(output);
  };
  const request: DecisionRequest = { validator: v, purpose: 'approval', answer: 'approve', plan };
  afterEach(() => {
    vi.unstubAllEnvs();
    vi.unstubAllGlobals();
  });

  test.each([undefined, ''])(
    'without an endpoint (%j) works for other commands, and a decision names the missing variable',
    async (url) => {
      await expect(withUrl(url).answers.submit(request)).rejects.toMatchObject({
        code: 'InputInvalid',
        field: 'BATON_APPROVALS_URL',
        fix: expect.stringContaining('ApprovalsUrl') as string,
      });
    },
  );
  test('with an invalid endpoint reports that', async () => {
    await expectFailure(() => withUrl('approvals').answers.submit(request), 'InputInvalid');
  });
  test('with an endpoint sends to it, signed for its Region', async () => {
    vi.stubEnv('AWS_ACCESS_KEY_ID', 'AKALEX');
    vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
    const sent: [string, unknown][] = [];
    vi.stubGlobal('fetch', async (url: URL, { headers }: { headers: Record<string, string> }) => {
      sent.push([url.href, headers['authorization']]);
      return new Response(JSON.stringify(reply));
    });
    expect(
      await withUrl('https://a.execute-api.eu-west-1.amazonaws.com').answers.submit(request),
    ).toEqual(reply);
    expect(sent).toEqual([
      [
        'https://a.execute-api.eu-west-1.amazonaws.com/answers',
        expect.stringMatching(/AKALEX\/\d{8}\/eu-west-1\/execute-api/),
      ],
    ]);
  });
});

describe.each(['approve', 'deny'] as const)('%s without --plan', (answer) => {
  const options: DecisionOptions = { answer, purpose: 'approval' };

  test('sends nothing if the operator declines', async () => {
    const { context, sent } = setUp({ typed: 'n' });
    await expect(submitDecision(context, 'hub-1', options)).rejects.toMatchObject({
      reason: 'NotConfirmed',
    });
    expect(sent).toEqual([]);
  });

  test('does not prompt with --json, even at a terminal', async () => {
    const { context, sent } = setUp({ typed: 'n' });
    await submitDecision(context, 'hub-1', { ...options, isScript: true });
    expect(sent).toMatchObject([{ answer, plan: makeApproval().planHash }]);
  });
});
