import { afterAll, afterEach, beforeEach, expect, test, vi } from 'vitest';
import { contextFromEnvironment } from '../../../cli/operations/context.ts';
import { createOutput } from '../../../cli/io/output.ts';
import { takeRequest as contract } from '../../../functions/contract.ts';
import { createHttpHandler } from '../../../functions/middleware/http.ts';
import { parseEvent, takeRequest } from '../../../functions/operators/take-request.ts';
import { loadLocalDeployment } from '../../../infra/build/artifacts.ts';
import { startApprovalsApi } from '../../../local/aws/approvals-api.ts';
import { startAwsServer } from '../../../local/aws/server.ts';
import { localSts } from '../../../local/aws/sts-sns.ts';
import { localCloudFormation } from '../../../local/aws/stack.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { noMetrics } from '../../support/aws/fake-metrics.ts';

/** From the command line, through the gateway's signature check, to the function. */

const alice = 'arn:aws:sts::123456789012:assumed-role/baton-requester/alice';
const start = vi.fn();
const send = vi.fn();
const handler = createHttpHandler({ name: 'TakeRequest', ...contract }, parseEvent, takeRequest, {
  clock: () => clock,
  metrics: () => noMetrics,
  workflow: () => ({ start }),
  notify: () => ({ send }),
  records: () => ({ readBreaker: async () => ({}) }),
} as never);
const invoke = async (event: unknown) => ({
  ok: true as const,
  payload: await handler(event, { getRemainingTimeInMillis: () => 15_000 }),
});

const deployment = loadLocalDeployment();
const aws = await startAwsServer([
  localSts(),
  localCloudFormation(deployment, (): string => api.url),
]);
const gateway = { region: 'us-east-1', clock, holder: (key: string) => aws.holder(key), invoke };
const api = await startApprovalsApi({ ...gateway, invokeRequest: invoke });
const firstRelease = await startApprovalsApi(gateway);

const move = { validator: 'hub-1', kind: 'failover' };
const request = { want: 'move', execution: 'hub-1.t1.by-hand-0a1b2c3d', reason: 'Down.', move };
const started = {
  name: request.execution,
  input: { ...move, cause: { kind: 'operator', by: alice, reason: 'Down.' } },
};
const createContext = () => contextFromEnvironment(createOutput({ json: true, verbose: false }));

beforeEach(() => {
  const { accessKeyId, secretAccessKey } = aws.principal(alice);
  for (const [name, value] of Object.entries({
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_PROFILE: undefined,
    AWS_REGION: 'us-east-1',
    AWS_ENDPOINT_URL: aws.endpoint,
    BATON_KMS_KEY: 'key',
    BATON_STATE_MACHINE: deployment.stateMachineArn,
    BATON_APPROVALS_URL: undefined,
  })) {
    vi.stubEnv(name, value);
  }
});
afterEach(() => {
  vi.unstubAllEnvs();
  start.mockClear();
});
afterAll(() => Promise.all([aws.close(), api.close(), firstRelease.close()]));

test('the signature identifies the requester, even in a script without BATON_APPROVALS_URL', async () => {
  expect(await createContext().requests.request(request as never)).toEqual({ by: alice });
  expect(start).toHaveBeenCalledExactlyOnceWith(started, expect.anything());
});

test.each([
  ['another name', { ...request, by: 'bob' }, 'InputInvalid'],
  [
    'a cause',
    { ...request, move: { ...move, cause: { kind: 'verdict', by: 'watch', reason: 'x' } } },
    'InputInvalid',
  ],
  [
    'a name that the watch will need',
    { ...request, execution: 'hub-1.t1.04022d27' },
    'InputInvalid',
  ],
  [
    'the name of another validator',
    { ...request, execution: 'hub-2.t1.by-hand-1' },
    'InputInvalid',
  ],
  [
    'a failover that passes for a drill',
    { ...request, execution: 'hub-1.t1.drill-real-1' },
    'InputInvalid',
  ],
  ['a custom message', { want: 'alert-test', message: 'All is well.' }, 'InputInvalid'],
  ['a notice of a stop that never happened', { want: 'tell-stop' }, 'BreakerChanged'],
])('a request with %s starts nothing and sends no notice', async (_, forged, code) => {
  await expect(createContext().requests.request(forged as never)).rejects.toMatchObject({ code });
  expect([start.mock.calls, send.mock.calls]).toEqual([[], []]);
});

test('a stack of the first release lacks the route, so the requester starts the execution directly', async () => {
  vi.stubEnv('BATON_APPROVALS_URL', firstRelease.url);
  const context = createContext();
  const own = vi.spyOn(context.workflow, 'start').mockResolvedValue(true);
  await context.requests.request(request as never);
  expect(own).toHaveBeenCalledExactlyOnceWith(started, undefined);
});
