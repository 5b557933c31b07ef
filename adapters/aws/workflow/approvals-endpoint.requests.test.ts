import { afterEach, expect, test, vi } from 'vitest';
import type { OperatorRequest } from '../../../core/failover/requests/request.ts';
import { epochMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import { amber, robin, v } from '../../../test/support/core.ts';
import { someSignal } from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { ApprovalsEndpoint } from './approvals-endpoint.ts';

const url = 'https://approvals.invalid';
const undo: OperatorRequest = { want: 'undo-drain', machines: [amber] };
const repeat = <T>(length: number, value: T): T[] => Array.from({ length }, () => value);

/** Each attempt gets the next HTTP status or network error. */
const endpointWith = (results: readonly (number | Error)[]) => {
  const sent: unknown[] = [];
  const slept: number[] = [];
  vi.stubGlobal('fetch', async (to: URL, { method, body }: RequestInit) => {
    const result = results[sent.length] ?? new Error('no response is left');
    sent.push([method, to.href, body]);
    if (result instanceof Error) throw result;
    return Response.json(result === 200 ? { by: robin } : { message: 'No' }, { status: result });
  });
  const clock: Clock = {
    epochMs: () => epochMs(0),
    monotonicMs: () => monotonicMs(0),
    timeout: someSignal,
    sleep: async (lengthMs) => {
      if (slept.push(lengthMs) >= results.length) throw new Error('one retry too many');
    },
  };
  const credentials = async () => ({ accessKeyId: 'AKLOCAL', secretAccessKey: 'local' });
  return {
    sent,
    slept,
    endpoint: new ApprovalsEndpoint({ url, region: 'us-east-1', clock, credentials }),
  };
};

afterEach(() => {
  vi.unstubAllGlobals();
});

test("an operator's request is posted to its own route", async () => {
  const { sent, endpoint } = endpointWith([200]);
  expect(await endpoint.request(undo)).toEqual({ by: robin });
  expect(sent).toEqual([['POST', `${url}/requests`, JSON.stringify(undo)]]);
});

test.each<[OperatorRequest, string]>([
  [{ want: 'alert-test' }, 'AlertFailed'],
  [{ want: 'tell-stop' }, 'AlertFailed'],
  [undo, 'WorkflowFailed'],
])('%j that IAM denies is reported as %s', async (request, code) => {
  await expect(endpointWith([403]).endpoint.request(request)).rejects.toMatchObject({
    code,
    reason: 'AccessDenied',
    fix: wording(),
  });
});

test('a request without a response may have taken effect', async () => {
  const cause = new TypeError('fetch failed');
  await expect(endpointWith(repeat(3, cause)).endpoint.request(undo)).rejects.toMatchObject({
    code: 'WorkflowFailed',
    reason: 'ServiceUnreachable',
    fix: wording(),
    cause,
  });
});

test.each([
  [429, 33],
  [503, 3],
])('a request that keeps getting HTTP %i is sent %i times', async (status, attempts) => {
  const { sent, slept, endpoint } = endpointWith(repeat(attempts, status));
  await expect(endpoint.request(undo)).rejects.toThrow(`HTTP ${status}`);
  expect([sent.length, slept]).toEqual([attempts, [500, ...repeat(attempts - 2, 2_000)]]);
});

test('a throttled decision gets no extra retries', async () => {
  const { slept, endpoint } = endpointWith(repeat(3, 429));
  await expect(
    endpoint.submit({ validator: v, purpose: 'approval', answer: 'approve', plan: 'f'.repeat(12) }),
  ).rejects.toThrow('HTTP 429');
  expect(slept).toEqual([500, 2_000]);
});
