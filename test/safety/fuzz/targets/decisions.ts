import { ApprovalsEndpoint } from '../../../../adapters/aws/workflow/approvals-endpoint.ts';
import type { DecisionRequest } from '../../../../core/approvals/decision.ts';
import { errorCodes } from '../../../../core/errors.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import { answer, parseEvent } from '../../../../functions/operators/answer.ts';
import { answer as contract } from '../../../../functions/contract.ts';
import { createHttpHandler, type HttpResponse } from '../../../../functions/middleware/http.ts';
import { alex, makeApproval, v } from '../../../support/core.ts';
import { toFactories, FakeWorld } from '../../../support/deps.ts';
import { VirtualClock } from '../../../support/virtual-clock.ts';
import * as check from '../check.ts';
import { randomExecution, validator } from '../examples.ts';
import { mutate, mutateText, weirdText, type Plain } from '../mutate.ts';
import { stubFetch, restoreFetch } from '../replies.ts';
import { canary, ensure, ensureEqual, target, type Outcome, type Target } from '../target.ts';
import { restoreUnknownFields } from '../../../../core/other-builds.ts';

/**
 * Fuzzes the approvals endpoint's HTTP event through the real handler, and the client's handling of
 * responses.
 */

const statuses = [200, 400, 401, 403, 404, 409, 410, 500, 503];
const lambda = { getRemainingTimeInMillis: () => 10_000 } as never;
const id = 'a'.repeat(32);
const approved = (body: string): string =>
  JSON.stringify({ authorizer: { iam: { userArn: alex } }, body });

const isRequest = check.isShape({
  validator: check.isValidatorId,
  purpose: check.isOneOf('approval', 'attestation'),
  answer: check.isOneOf('approve', 'deny'),
  plan: (value) =>
    typeof value === 'string' &&
    value.length >= 8 &&
    value.length <= 64 &&
    check.isHex(value.length)(value),
  statement: check.maybe(check.isText(1, 1_000)),
});
const isReply = check.isShape({
  state: check.isOneOf('pending', 'approved', 'denied', 'expired'),
  counted: check.isInt(0, 50),
  quorum: check.isInt(1, 10),
  execution: check.isExecution,
  validator: check.isValidatorId,
});
const isFailure = check.isShape({
  code: check.isOneOf(...errorCodes, 'Unexpected'),
  message: check.isText(1, 3_000),
  fix: check.isText(1, 3_000),
  field: check.maybe(check.isText(0, 400)),
});

interface Event {
  readonly event: unknown;
}

const event = target<Event>({
  name: 'answer-event',
  about: 'functions/operators/answer.ts: the HTTP event, from identity and body to the response',
  make: (random, valid) => {
    const requestBody: Plain = {
      validator,
      purpose: 'approval',
      answer: random.pick(['approve', 'deny']),
      plan: 'f'.repeat(random.between(8, 64)),
      ...(random.once(3) ? { statement: 'I looked at it.' } : {}),
    };
    const changed =
      valid || random.once(4)
        ? requestBody
        : random.once(3)
          ? { ...requestBody, by: alex, userArn: alex }
          : mutate(random, requestBody);
    const text = JSON.stringify(changed) ?? '';
    const body =
      valid || !random.once(5) ? text : random.once(3) ? approved(text) : mutateText(random, text);
    const base64 = random.once(3);
    const found = {
      version: '2.0',
      headers: { 'content-type': 'application/json', 'x-user-arn': alex },
      requestContext: {
        accountId: '123456789012',
        authorizer: { iam: { userArn: alex, accessKey: canary } },
      },
      body: base64 ? Buffer.from(body).toString('base64') : body,
      isBase64Encoded: base64,
    };
    return {
      event:
        valid || random.once(2)
          ? found
          : random.once(10)
            ? weirdText(random)
            : mutate(random, found),
    };
  },
  run: async ({ event: given }): Promise<Outcome> => {
    const world = new FakeWorld();
    world.approvals.set(
      id,
      makeApproval({ validator: v, expiresAtMs: 2_000_000_000_000, token: canary }),
    );
    const handler = createHttpHandler(
      { name: 'Answer', ...contract },
      parseEvent,
      answer,
      toFactories(world.deps()),
    );
    const response = (await handler(given, lambda, undefined as never)) as HttpResponse;
    ensure(statuses.includes(response.statusCode), `status ${response.statusCode}`);
    ensure(
      !response.body.includes(canary) && !/\bat .*\.ts:/.test(response.body),
      'the response leaks private data',
    );
    ensure(response.body.length < 8_000, `a response of ${response.body.length} characters`);
    const responseBody: unknown = JSON.parse(response.body);
    const decisions = world.approvals.get(id)?.decisions ?? [];
    if (response.statusCode !== 200) {
      check.assertValid(isFailure, responseBody, 'a refusal');
      ensureEqual([decisions, world.sentDecisions], [[], []], 'what a refused request left behind');
      return 'refused';
    }
    check.assertValid(isReply, responseBody, 'a reply');
    const iam = (given as { requestContext: { authorizer: { iam: { userArn: unknown } } } })
      .requestContext.authorizer.iam;
    ensureEqual(
      decisions.map(({ by }) => by),
      [iam.userArn],
      'who answered',
    );
    const { body, isBase64Encoded } = given as { body: string; isBase64Encoded?: boolean };
    const requestBody = JSON.parse(
      isBase64Encoded === true ? Buffer.from(body, 'base64').toString('utf8') : body,
    ) as Plain;
    check.assertValid(isRequest, requestBody, 'a body');
    ensureEqual(
      [world.sentDecisions.length, world.sentDecisions[0]?.token],
      [1, canary],
      'the decisions sent to the workflow',
    );
    return 'accepted';
  },
});

const clock: Clock = Object.assign(new VirtualClock(), { sleep: async () => undefined });
const request: DecisionRequest = {
  validator: v,
  purpose: 'approval',
  answer: 'approve',
  plan: 'f'.repeat(12),
};
const client = new ApprovalsEndpoint({
  url: 'https://a.execute-api.eu-west-1.amazonaws.com',
  region: undefined,
  clock,
  credentials: async () => ({ accessKeyId: 'AK', secretAccessKey: canary }),
});

const reply = target<{ status: number; body: string }>({
  name: 'answer-reply',
  about: 'adapters/aws/workflow/approvals-endpoint.ts: any response from the approvals endpoint',
  make: (random, valid) => {
    const good: Plain = {
      state: random.pick(['pending', 'approved', 'denied']),
      counted: random.below(3),
      quorum: random.between(1, 3),
      execution: randomExecution(random),
      validator,
    };
    const bad: Plain = {
      code: random.pick(['PlanChanged', 'Unexpected', '']),
      message: weirdText(random),
      fix: random.once(2) ? 'Read the plan.' : weirdText(random),
      ...(random.once(2) ? { field: weirdText(random) } : {}),
    };
    const gateways: Plain = { message: weirdText(random) };
    if (valid) return { status: 200, body: JSON.stringify(good) };
    const value = random.pick([good, bad, gateways]);
    const text = JSON.stringify(random.once(2) ? value : mutate(random, value)) ?? '';
    return {
      status: random.pick([200, 200, 201, 302, 400, 401, 403, 404, 409, 429, 500, 503]),
      body: random.once(3) ? mutateText(random, text) : text,
    };
  },
  run: async ({ status, body }): Promise<Outcome> => {
    stubFetch(() => ({ status, body }));
    const found = await client.submit(request);
    ensure(status === 200, `status ${status} was taken for a reply`);
    // A newer stack may add fields, which the client hides.
    check.assertValid(isReply, structuredClone(found), 'a reply');
    ensureEqual(restoreUnknownFields(found), JSON.parse(body), 'the reply');
    ensureEqual(found.validator, validator, 'the validator');
    return 'accepted';
  },
  close: restoreFetch,
});

export const decisionTargets: readonly Target[] = [event, reply];
