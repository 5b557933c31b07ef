import type { z } from 'zod';
import { decisionRequest } from '../../core/approvals/decision.ts';
import { BatonError } from '../../core/errors.ts';
import { throwawayAnswersPath } from '../../core/self-test/approval.ts';
import { fixPermission } from '../../core/self-test/explain-error.ts';
import { isThrowaway } from '../../core/self-test/ids.ts';
import { stepDenied } from '../../core/self-test/steps.ts';
import { answer as contract } from '../contract.ts';
import { withThrowawayExceptions } from '../middleware/throwaway.ts';
import type { Task } from '../middleware/handler.ts';
import { parseBody, getCaller, createHttpHandler } from '../middleware/http.ts';
import * as make from '../middleware/make.ts';
import { durationMs } from '../../core/safety/time.ts';
import { recordDecision } from './record-decision.ts';

/** Records the decision of an approver whom API Gateway identified by the request's signature. */
export const answer: Task<
  typeof contract,
  | 'clock'
  | 'records'
  | 'chains'
  | 'approvals'
  | 'decisionSender'
  | 'metrics'
  | 'notify'
  | 'singleOperator'
> = (input, deps, signal) =>
  recordDecision({ ...input, noticeMs: durationMs(4_000) }, deps, signal);

/** A response hides AWS's own message from an operator, but the self-test is there to quote it. */
const answerWithExceptions: typeof answer = async (input, ...rest) => {
  try {
    return await withThrowawayExceptions(answer)(input, ...rest);
  } catch (error) {
    if (!isThrowaway(input.request.validator)) throw error;
    const { name, message, cause } = error as Error;
    if (name !== stepDenied) throw cause;
    throw new BatonError('ApproverNotAllowed', `AnswerRole lacks a permission. ${message}`, {
      fix: fixPermission,
      cause,
    });
  }
};

const factories = {
  clock: make.clock,
  records: make.records,
  chains: make.chains,
  approvals: make.approvals,
  decisionSender: make.decisionSender,
  metrics: make.metrics,
  notify: make.notify,
  singleOperator: make.singleOperator,
};

/** Checks the identity first, so that the body of an unauthenticated request is never parsed. */
export const parseEvent = (event: unknown): z.input<typeof contract.input> => {
  const by = getCaller(event);
  const request = parseBody(event, decisionRequest);
  const { routeKey } = event as { readonly routeKey?: unknown };
  if (routeKey === `POST ${throwawayAnswersPath}` && !isThrowaway(request.validator)) {
    throw new BatonError(
      'ApproverNotAllowed',
      `${throwawayAnswersPath} accepts no answer for ${request.validator}, which is a real validator`,
      { field: 'validator', fix: `baton approve ${request.validator}` },
    );
  }
  return { by, request };
};

export const handler = createHttpHandler(
  { name: 'Answer', ...contract },
  parseEvent,
  answerWithExceptions,
  factories,
);
