import type * as z from 'zod';
import { carryOut } from '../../adapters/aws/carry-out.ts';
import { personRequest } from '../../core/failover/request.ts';
import { takeRequest as contract } from '../contract.ts';
import type { Task } from '../middleware/handler.ts';
import { bodyOf, callerOf, httpHandlerOf } from '../middleware/http.ts';
import * as make from '../middleware/make.ts';

/**
 * Acts for a requester whom API Gateway has identified. People neither start executions nor
 * publish.
 */
export const takeRequest: Task<
  typeof contract,
  'clock' | 'randomHex' | 'records' | 'workflow' | 'alertTests' | 'notify'
> = async ({ by, request }, deps, signal) => ({
  ...(await carryOut(by, request, deps, signal)),
  sentence: `${by} asked for ${request.want === 'move' ? request.execution : request.want}.`,
});

export const read = (event: unknown): z.input<typeof contract.input> => ({
  by: callerOf(event),
  request: bodyOf(event, personRequest),
});

export const handler = httpHandlerOf({ name: 'TakeRequest', ...contract }, read, takeRequest, {
  clock: make.clock,
  randomHex: make.randomHex,
  records: make.records,
  workflow: make.workflow,
  alertTests: make.alertTests,
  notify: make.notify,
  measure: make.measure,
});
