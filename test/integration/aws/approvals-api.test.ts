import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { ApprovalsEndpoint } from '../../../adapters/aws/workflow/approvals-endpoint.ts';
import type { DecisionRequest } from '../../../core/approvals/decision.ts';
import { epochMs, type Clock } from '../../../core/safety/time.ts';
import { answer as contract } from '../../../functions/contract.ts';
import { createHttpHandler } from '../../../functions/middleware/http.ts';
import { answer, parseEvent } from '../../../functions/operators/answer.ts';
import {
  defaultThrottle,
  startApprovalsApi,
  type ApprovalsApi,
  type ApprovalsApiOptions,
} from '../../../local/aws/approvals-api.ts';
import type { InvokeResult } from '../../../local/lambda/pool.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { alex, makeApproval, sam, v } from '../../support/core.ts';
import { toFactories, FakeWorld } from '../../support/deps.ts';
import { computeAuthorization } from '../../support/aws/sigv4.ts';
import { wording } from '../../support/message-matchers.ts';
import { ManualTimeouts, patientClock } from '../../support/patient-clock.ts';

/** The client, the gateway that verifies its signature, and the real handler behind the gateway. */

const region = 'eu-central-1';
const id = 'a'.repeat(32);
const identities: Readonly<Record<string, { arn: string; secretAccessKey: string }>> = {
  AKALEX: { arn: alex, secretAccessKey: 'alex-secret' },
  AKSAM: { arn: sam, secretAccessKey: 'sam-secret' },
};
const alexKeys = { accessKeyId: 'AKALEX', secretAccessKey: 'alex-secret' };
const request: DecisionRequest = {
  validator: v,
  purpose: 'approval',
  answer: 'approve',
  plan: 'f'.repeat(12),
};

const impatientClock: Clock = { ...systemClock, sleep: async () => undefined };

let api: ApprovalsApi;
let world: FakeWorld;
let events: Record<string, unknown>[] = [];

const open = async (options: Partial<ApprovalsApiOptions> = {}): Promise<void> => {
  world = new FakeWorld();
  world.approvals.set(
    id,
    makeApproval({ expiresAtMs: 2_000_000_000_000, quorum: 2, token: 'task-token' }),
  );
  events = [];
  const handler = createHttpHandler(
    { name: 'Answer', ...contract },
    parseEvent,
    answer,
    toFactories(world.deps()),
  );
  const invoke = async (event: unknown): Promise<InvokeResult> => {
    events.push(event as Record<string, unknown>);
    return {
      ok: true,
      payload: await handler(event, { getRemainingTimeInMillis: () => 10_000 }, undefined as never),
    };
  };
  api = await startApprovalsApi({
    region,
    clock: systemClock,
    holder: (key) => identities[key],
    invoke,
    ...options,
  });
};
const createClient = (
  keys = alexKeys,
  options: { clock?: Clock; region?: string } = {},
): ApprovalsEndpoint =>
  new ApprovalsEndpoint({
    url: api.url,
    region: options.region ?? region,
    clock: options.clock ?? patientClock,
    credentials: async () => keys,
  });
const listApprovers = (): string[] =>
  (world.approvals.get(id)?.decisions ?? []).map(({ by }) => by);

/** Signs a request independently of the SDK, and then modifies it. */
const post = async (change: {
  path?: string;
  method?: string;
  signed?: Record<string, string>;
  sent?: Record<string, string | null>;
  body?: string;
  service?: string;
  keys?: typeof alexKeys;
}): Promise<{ status: number; body: unknown }> => {
  const { method = 'POST', path = '/answers', keys = alexKeys, service = 'execute-api' } = change;
  const body = JSON.stringify(request);
  const date = new Date(systemClock.epochMs()).toISOString().replace(/[-:]|\.\d+/g, '');
  const headers = {
    host: new URL(api.url).host,
    'content-type': 'application/json',
    'x-amz-date': date,
    ...change.signed,
  };
  const authorization = computeAuthorization(
    { method, path, headers, body },
    { ...keys, region, service },
  );
  const all = Object.entries({ ...headers, authorization, ...change.sent }).filter(
    (item): item is [string, string] => item[1] !== null,
  );
  const response = await fetch(`${api.url}${path}`, {
    method,
    headers: Object.fromEntries(all),
    body: method === 'GET' ? null : (change.body ?? body),
  });
  return { status: response.status, body: await response.json() };
};

beforeEach(() => open());
afterEach(() => api.close());

describe('a signed decision', () => {
  test('is counted for the owner of the access key', async () => {
    expect(await createClient().submit(request)).toEqual({
      state: 'pending',
      counted: 1,
      quorum: 2,
      execution: 'one',
      validator: 'hub-1',
    });
    expect(listApprovers()).toEqual([alex]);
    expect(events[0]).toMatchObject({
      version: '2.0',
      routeKey: 'POST /answers',
      requestContext: {
        authorizer: { iam: { userArn: alex, accessKey: 'AKALEX' } },
        http: { method: 'POST', path: '/answers' },
      },
      body: JSON.stringify(request),
      isBase64Encoded: false,
    });
  });
  test('may be signed by any correct implementation, and may have any content type', async () => {
    expect(await post({ signed: { 'content-type': 'application/octet-stream' } })).toMatchObject({
      status: 200,
    });
    expect(events[0]).toMatchObject({
      isBase64Encoded: true,
      body: Buffer.from(JSON.stringify(request)).toString('base64'),
    });
    expect(listApprovers()).toEqual([alex]);
  });
  test('is counted once if it is sent again', async () => {
    const signed = { 'x-note': 'kept' };
    const first = await post({ signed });
    const second = await post({ signed });
    expect([first.status, second]).toEqual([200, first]);
    expect(listApprovers()).toEqual([alex]);
  });
  test('from a second approver completes the approval', async () => {
    await createClient().submit(request);
    expect(
      await createClient({ accessKeyId: 'AKSAM', secretAccessKey: 'sam-secret' }).submit(request),
    ).toMatchObject({ state: 'approved', counted: 2 });
    expect(world.sentDecisions.map(({ token }) => token)).toEqual(['task-token']);
  });
  test('returns the error code if it is refused', async () => {
    await expect(createClient().submit({ ...request, plan: 'e'.repeat(8) })).rejects.toMatchObject({
      code: 'PlanChanged',
      field: 'plan',
    });
  });
});

describe('a request without a valid signature never reaches the function', () => {
  test.each<[string, { accessKeyId: string; secretAccessKey: string }]>([
    ['another secret', { accessKeyId: 'AKALEX', secretAccessKey: 'sam-secret' }],
    ['an unknown key', { accessKeyId: 'AKNOBODY', secretAccessKey: 'alex-secret' }],
  ])('%s', async (_, keys) => {
    await expect(createClient(keys).submit(request)).rejects.toMatchObject({
      code: 'ApproverNotAllowed',
      message: wording('403'),
    });
    expect(events).toEqual([]);
  });
  test('signed for another Region', async () => {
    await expect(
      createClient(alexKeys, { region: 'us-east-1' }).submit(request),
    ).rejects.toMatchObject({
      code: 'ApproverNotAllowed',
    });
  });
  test.each([
    [-301_000, false],
    [-290_000, true],
    [290_000, true],
    [301_000, false],
  ])('a clock that is off by %i ms: %s', async (offMs, taken) => {
    const nowMs = systemClock.epochMs();
    await api.close();
    await open({ clock: { ...systemClock, epochMs: () => nowMs } });
    const clock = { ...patientClock, epochMs: () => epochMs(nowMs + offMs) };
    const given = createClient(alexKeys, { clock }).submit(request);
    if (taken) expect(await given).toMatchObject({ counted: 1 });
    else await expect(given).rejects.toMatchObject({ code: 'ApproverNotAllowed' });
  });
  const sha256Hex = (text: string): string => createHash('sha256').update(text).digest('hex');
  const forged = JSON.stringify({ ...request, answer: 'deny' });
  test.each<[string, Parameters<typeof post>[0]]>([
    ['a body that was changed', { body: forged }],
    [
      'a modified body with the original hash',
      { signed: { 'x-amz-content-sha256': sha256Hex(JSON.stringify(request)) }, body: forged },
    ],
    ['no signature', { sent: { authorization: null } }],
    [
      'a malformed signature',
      { sent: { authorization: 'AWS4-HMAC-SHA256 Credential=AKALEX/20260101/x/y/aws4_request' } },
    ],
    ['no date', { sent: { 'x-amz-date': null } }],
    ['a date that was changed', { sent: { 'x-amz-date': '20261125T073005Z' } }],
    ['a header that was changed', { signed: { 'x-note': 'a' }, sent: { 'x-note': 'b' } }],
    ['a signature for another service', { service: 'sts' }],
    ['a query that was not signed', { path: '/answers?by=x' }],
  ])('%s', async (_, change) => {
    expect(await post(change)).toEqual({ status: 403, body: { message: 'Forbidden' } });
    expect(events).toEqual([]);
  });
  test('a signature that omits the host', async () => {
    const date = new Date(systemClock.epochMs()).toISOString().replace(/[-:]|\.\d+/g, '');
    const body = JSON.stringify(request);
    const headers = { 'x-amz-date': date };
    const authorization = computeAuthorization(
      { method: 'POST', path: '/answers', headers, body },
      { ...alexKeys, region, service: 'execute-api' },
    );
    const response = await fetch(`${api.url}/answers`, {
      method: 'POST',
      headers: { ...headers, authorization },
      body,
    });
    expect([response.status, events]).toEqual([403, []]);
  });
});

describe('the gateway', () => {
  test.each([
    ['GET', '/answers'],
    ['POST', '/'],
    ['POST', '/answers/1'],
    ['PUT', '/answers'],
  ])('has no route %s %s', async (method, path) => {
    expect(await post({ method, path })).toEqual({ status: 404, body: { message: 'Not Found' } });
  });
  test('throttles, and the client backs off and retries', async () => {
    await api.close();
    await open({ throttle: { perSecond: 3, burst: 1 } });
    await post({});
    expect((await post({})).status).toBe(429);
    expect(await createClient().submit(request)).toMatchObject({ counted: 1 });
  });
  test('throttles as the template does by default', () => {
    const template = readFileSync(
      join(import.meta.dirname, '..', '..', '..', 'template.yaml'),
      'utf8',
    );
    expect(/ApprovalsPerSecond:\n(?: +.*\n)*? +Default: (\d+)/.exec(template)?.[1]).toBe(
      String(defaultThrottle.perSecond),
    );
    expect(/ThrottlingBurstLimit: (\d+)/.exec(template)?.[1]).toBe(String(defaultThrottle.burst));
  });
  test.each<[string, InvokeResult]>([
    [
      'a function that fails',
      { ok: false, errorType: 'Runtime.ExitError', errorMessage: 'secret' },
    ],
    ['a function with a malformed response', { ok: true, payload: { sentence: 'Done.' } }],
  ])('reveals no details of %s', async (_, result) => {
    await api.close();
    await open({ invoke: async () => result });
    expect(await post({})).toEqual({ status: 500, body: { message: 'Internal Server Error' } });
    const client = createClient(alexKeys, { clock: impatientClock });
    await expect(client.submit(request)).rejects.toMatchObject({ code: 'WorkflowFailed' });
  });
  test('decodes a base64 body', async () => {
    await api.close();
    const body = Buffer.from('{"ü":1}').toString('base64');
    await open({
      invoke: async () => ({ ok: true, payload: { statusCode: 418, body, isBase64Encoded: true } }),
    });
    expect(await post({})).toEqual({ status: 418, body: { ü: 1 } });
  });
});

test('a client that gets no response times out on each try, and reports that the decision may have been counted', async () => {
  await api.close();
  let attempts = 0;
  const timeouts = new ManualTimeouts();
  await open({
    invoke: () => {
      attempts += 1;
      timeouts.expire();
      return new Promise(() => undefined);
    },
  });
  const clock: Clock = { ...impatientClock, timeout: timeouts.timeout };
  await expect(createClient(alexKeys, { clock }).submit(request)).rejects.toMatchObject({
    code: 'LeaseUnreachable',
    message: wording('TimeoutError'),
  });
  expect(attempts).toBe(3);
});

test('a client reports that the endpoint is unreachable', async () => {
  await api.close();
  await expect(
    createClient(alexKeys, { clock: impatientClock }).submit(request),
  ).rejects.toMatchObject({
    code: 'LeaseUnreachable',
  });
  await open();
});
