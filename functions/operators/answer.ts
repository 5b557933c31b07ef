import type { z } from 'zod';
import { decisionRequest } from '../../core/approvals/decision.ts';
import { answer as contract } from '../contract.ts';
import type { Task } from '../middleware/handler.ts';
import { parseBody, getCaller, createHttpHandler } from '../middleware/http.ts';
import * as make from '../middleware/make.ts';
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
> = (input, deps, signal) => recordDecision(input, deps, signal);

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
export const parseEvent = (event: unknown): z.input<typeof contract.input> => ({
  by: getCaller(event),
  request: parseBody(event, decisionRequest),
});

export const handler = createHttpHandler(
  { name: 'Answer', ...contract },
  parseEvent,
  answer,
  factories,
);
