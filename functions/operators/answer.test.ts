import { describe, expect, test, vi } from 'vitest';
import { BatonError } from '../../core/errors.ts';
import { alex, makeApproval, robin, v } from '../../test/support/core.ts';
import { toFactories, FakeWorld } from '../../test/support/deps.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { answer as contract } from '../contract.ts';
import { createHttpHandler, type HttpResponse } from '../middleware/http.ts';
import { answer, parseEvent } from './answer.ts';

const id = 'a'.repeat(32);
const secret = 'task-token-7f3a';
const plan = 'f'.repeat(12);
const approval = { validator: v, purpose: 'approval', answer: 'approve', plan };
const lambda = { getRemainingTimeInMillis: () => 10_000 };

const buildEvent = (
  by: unknown,
  body: unknown,
  options: Record<string, unknown> = {},
): Record<string, unknown> => ({
  version: '2.0',
  routeKey: 'POST /answers',
  headers: { 'content-type': 'application/json' },
  requestContext: {
    accountId: '123456789012',
    authorizer: { iam: { accessKey: 'AK', userArn: by } },
    http: { method: 'POST' },
  },
  body: typeof body === 'string' ? body : JSON.stringify(body),
  isBase64Encoded: false,
  ...options,
});
const withOpenRequest = (options: Parameters<typeof makeApproval>[0] = {}): FakeWorld => {
  const world = new FakeWorld();
  world.approvals.set(
    id,
    makeApproval({ expiresAtMs: 2_000_000_000_000, token: secret, ...options }),
  );
  return world;
};
const call = async (
  world: FakeWorld,
  event: unknown,
): Promise<HttpResponse & { told: Record<string, unknown> }> => {
  const handler = createHttpHandler(
    { name: 'Answer', ...contract },
    parseEvent,
    answer,
    toFactories(world.deps()),
  );
  const response = (await handler(event, lambda, undefined as never)) as HttpResponse;
  expect(response.headers).toEqual({
    'content-type': 'application/json',
    'cache-control': 'no-store',
    'x-content-type-options': 'nosniff',
  });
  expect(response.body).not.toContain(secret);
  expect(response.body).not.toMatch(/\.ts:\d|\n\s*at /);
  expect(response.body.length).toBeLessThan(4_000);
  return { ...response, told: JSON.parse(response.body) as Record<string, unknown> };
};

test('an accepted decision returns five fields', async () => {
  const world = withOpenRequest({ createdAtMs: 1_700_000_000_000 - 1_500 });
  const { statusCode, told: response } = await call(world, buildEvent(alex, approval));
  expect([statusCode, response]).toEqual([
    200,
    { state: 'approved', counted: 1, quorum: 1, execution: 'one', validator: 'hub-1' },
  ]);
  expect(world.measured.figures).toEqual([
    'ApprovalWaitMs 1500',
    'Done/Answer 1',
    'StepMs/Answer 0',
  ]);
});

test('a base64 body is accepted too', async () => {
  const body = Buffer.from(JSON.stringify({ ...approval, statement: 'é😀' })).toString('base64');
  const world = withOpenRequest({ quorum: 2 });
  expect(await call(world, buildEvent(alex, body, { isBase64Encoded: true }))).toMatchObject({
    statusCode: 200,
    told: { state: 'pending', counted: 1 },
  });
  expect(world.approvals.get(id)?.decisions[0]?.statement).toBe('é😀');
});

describe('the approver is identified only by the authorizer', () => {
  const strange = 'arn:aws:sts::123456789012:assumed-role/visitor/max';
  test('not by the body, a header or the query', async () => {
    const world = withOpenRequest();
    const headers = { 'x-user-arn': alex, 'x-amz-user-arn': alex, userarn: alex, by: alex };
    const event = buildEvent(strange, approval, {
      headers,
      queryStringParameters: { by: alex },
      by: alex,
      userArn: alex,
    });
    expect(await call(world, event)).toMatchObject({
      statusCode: 403,
      told: { code: 'ApproverNotAllowed', message: wording(strange) },
    });
    expect((await call(world, buildEvent(strange, { ...approval, by: alex }))).statusCode).toBe(
      400,
    );
    expect(world.approvals.get(id)?.decisions).toEqual([]);
  });
  test.each<[string, unknown]>([
    ['no request context', { body: JSON.stringify(approval) }],
    ['no authorizer', buildEvent(alex, approval, { requestContext: {} })],
    [
      'another authorizer',
      buildEvent(alex, approval, {
        requestContext: {
          authorizer: { jwt: { claims: { sub: alex } }, lambda: { userArn: alex } },
        },
      }),
    ],
    ['no ARN', buildEvent(undefined, approval)],
    ['an empty ARN', buildEvent('', approval)],
    ['null', buildEvent(null, approval)],
    ['a list', buildEvent([alex], approval)],
    ['a name', buildEvent('alex', approval)],
    ['an ARN of something else', buildEvent('arn:aws:s3:::bucket/alex', approval)],
    ['an ARN without end', buildEvent(`${alex}${'x'.repeat(3_000)}`, approval)],
    ['two lines', buildEvent(`${alex}\n${alex}`, approval)],
    ['nothing at all', undefined],
    ['no object', 'POST'],
  ])('%s is unauthenticated', async (_, event) => {
    const world = withOpenRequest();
    expect(await call(world, event)).toMatchObject({
      statusCode: 401,
      told: { code: 'ApproverNotAllowed', message: wording() },
    });
    expect(world.approvals.get(id)?.decisions).toEqual([]);
    expect(world.measured.figures).toEqual(['Failed/Answer 1', 'StepMs/Answer 0']);
  });
});

describe('the request body is validated', () => {
  const long = (letters: number): string =>
    JSON.stringify({ ...approval, statement: 'x'.repeat(letters) });
  test.each<[string, Record<string, unknown>]>([
    ['no body', { body: undefined }],
    ['a body that is no text', { body: approval }],
    ['a flag that is no flag', { isBase64Encoded: 'yes' }],
    ['an empty body', { body: '' }],
    ['half of it', { body: JSON.stringify(approval).slice(0, -3) }],
    [
      'base64 that is not said to be',
      { body: Buffer.from(JSON.stringify(approval)).toString('base64') },
    ],
    [
      'bytes that are no text',
      { body: Buffer.from([0x22, 0xff, 0x22]).toString('base64'), isBase64Encoded: true },
    ],
    ['more than 16 KB', { body: long(16_384) }],
    [
      'more than 16 KB in base64',
      { body: Buffer.from(long(16_384)).toString('base64'), isBase64Encoded: true },
    ],
    ['far more', { body: long(100_000) }],
    ['a list', { body: '[]' }],
    ['a longer statement than a record may hold', { body: long(1_001) }],
  ])('%s is 400', async (_, change) => {
    const { statusCode, told: response } = await call(
      withOpenRequest(),
      buildEvent(alex, approval, change),
    );
    expect([statusCode, response['code'], response['message']]).toEqual([
      400,
      'InputInvalid',
      wording(),
    ]);
  });
  test.each<[string, Record<string, unknown>, string]>([
    ['no plan', { plan: undefined }, 'plan'],
    ['too few digits', { plan: 'fffffff' }, 'plan'],
    ['too many digits', { plan: 'f'.repeat(65) }, 'plan'],
    ['capital letters', { plan: 'F'.repeat(12) }, 'plan'],
    ['another purpose', { purpose: 'failover' }, 'purpose'],
    ['another answer', { answer: 'yes' }, 'answer'],
    ['no validator', { validator: undefined }, 'validator'],
    ['another name', { validator: '../x' }, 'validator'],
    ['an empty statement', { statement: '' }, 'statement'],
    ['one field more', { token: 'x' }, 'body'],
  ])('%s is 400, and the field is named', async (_, change, field) => {
    expect(
      await call(withOpenRequest(), buildEvent(alex, { ...approval, ...change })),
    ).toMatchObject({
      statusCode: 400,
      told: { code: 'InputInvalid', field },
    });
  });
  test('an overlong field name is not echoed back', async () => {
    const { statusCode, body } = await call(
      withOpenRequest(),
      buildEvent(alex, { ...approval, ['k'.repeat(15_000)]: 1 }),
    );
    expect([statusCode, body.length < 1_500]).toEqual([400, true]);
  });
});

describe('every refusal has its status', () => {
  test.each<[number, string, string, (world: FakeWorld) => void, unknown]>([
    [403, 'ApproverNotAllowed', robin, () => undefined, approval],
    [404, 'ApprovalUnknown', alex, (world) => void world.approvals.clear(), approval],
    [
      404,
      'ApprovalUnknown',
      alex,
      () => undefined,
      { ...approval, purpose: 'attestation', statement: 'x' },
    ],
    [409, 'PlanChanged', alex, () => undefined, { ...approval, plan: 'e'.repeat(12) }],
    [
      409,
      'ApprovalInvalid',
      alex,
      (world) => void world.approvals.set(id, makeApproval({ state: 'denied', token: secret })),
      approval,
    ],
    [
      410,
      'ApprovalExpired',
      alex,
      (world) => void world.approvals.set(id, makeApproval({ expiresAtMs: 1, token: secret })),
      approval,
    ],
    [
      410,
      'ApprovalExpired',
      alex,
      (world) =>
        void world.sendErrors.push(
          new BatonError('ApprovalExpired', 'too late', { fix: 'baton status' }),
        ),
      approval,
    ],
    [503, 'LeaseUnreachable', alex, (world) => void world.down.add('approvals'), approval],
    [
      503,
      'WorkflowFailed',
      alex,
      (world) =>
        void world.sendErrors.push(
          new BatonError('WorkflowFailed', 'no answer', { fix: 'Again.' }),
        ),
      approval,
    ],
    [
      500,
      'LeaseInvalid',
      alex,
      (world) =>
        void world.sendErrors.push(new BatonError('LeaseInvalid', 'by hand', { fix: 'Look.' })),
      approval,
    ],
  ])('%i for %s', async (statusCode, code, by, prepare, body) => {
    const world = withOpenRequest();
    prepare(world);
    const response = await call(world, buildEvent(by, body));
    expect(response).toMatchObject({
      statusCode,
      told: { code, message: expect.any(String) as string, fix: expect.any(String) as string },
    });
    expect(world.measured.figures.slice(-2)).toEqual(['Failed/Answer 1', 'StepMs/Answer 0']);
  });
  test('500 for an unexpected error, whose message stays in the log', async () => {
    const logged = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    const world = withOpenRequest();
    world.sendErrors.push(new TypeError(`cannot read ${secret} of undefined`));
    const { statusCode, told: response } = await call(world, buildEvent(alex, approval));
    expect([statusCode, response]).toEqual([
      500,
      {
        code: 'Unexpected',
        message: wording(),
        fix: wording(),
      },
    ]);
    logged.mockRestore();
  });
});

test('a second invocation of the same container measures its own time', async () => {
  const world = withOpenRequest({ quorum: 2 });
  const handler = createHttpHandler(
    { name: 'Answer', ...contract },
    parseEvent,
    answer,
    toFactories(world.deps()),
  );
  await handler(buildEvent(alex, approval), lambda, undefined as never);
  await world.clock.run(world.clock.sleep(90_000 as never));
  await handler(undefined, lambda, undefined as never);
  expect(world.measured.figures).toEqual([
    'Done/Answer 1',
    'StepMs/Answer 0',
    'Failed/Answer 1',
    'StepMs/Answer 0',
  ]);
});
