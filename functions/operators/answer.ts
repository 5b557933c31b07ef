import type { z } from 'zod';
import { answerRequest } from '../../core/approvals/answer.ts';
import { answer as contract } from '../contract.ts';
import type { Task } from '../middleware/handler.ts';
import { bodyOf, callerOf, httpHandlerOf } from '../middleware/http.ts';
import * as make from '../middleware/make.ts';
import { giveAnswer } from './give-answer.ts';

/**
 * Counts the answer of a person whom API Gateway has identified by the signature of the request.
 */
export const answer: Task<
  typeof contract,
  'clock' | 'records' | 'chains' | 'approvals' | 'answers' | 'measure' | 'notify'
> = (input, deps, signal) => giveAnswer(input, deps, signal);

const makers = {
  clock: make.clock,
  records: make.records,
  chains: make.chains,
  approvals: make.approvals,
  answers: make.answers,
  measure: make.measure,
  notify: make.notify,
};

/** Identity first: what an unidentified caller sent is not even read. */
export const read = (event: unknown): z.input<typeof contract.input> => ({
  by: callerOf(event),
  request: bodyOf(event, answerRequest),
});

export const handler = httpHandlerOf({ name: 'Answer', ...contract }, read, answer, makers);
