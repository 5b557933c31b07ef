import type * as z from 'zod';
import { executeRequest } from '../../adapters/aws/workflow/execute-request.ts';
import {
  isDrainRequest,
  maxRequestBytes,
  operatorRequest,
} from '../../core/failover/requests/request.ts';
import { takeRequest as contract } from '../contract.ts';
import type { Task } from '../middleware/handler.ts';
import { parseBody, getCaller, createHttpHandler } from '../middleware/http.ts';
import * as make from '../middleware/make.ts';
import { executeDrainRequest } from './request-drain.ts';

/**
 * Acts on behalf of a requester whom API Gateway identified. Operators cannot start executions or
 * publish to the topic themselves.
 */
export const takeRequest: Task<
  typeof contract,
  'clock' | 'randomHex' | 'settings' | 'records' | 'lease' | 'workflow' | 'alertTests' | 'notify'
> = async ({ by, request }, deps, signal) => ({
  ...(await (isDrainRequest(request)
    ? executeDrainRequest(by, request, deps, signal)
    : executeRequest(by, request, deps, signal))),
  sentence: `${by} asked for ${request.want === 'move' ? request.execution : request.want}.`,
});

export const parseEvent = (event: unknown): z.input<typeof contract.input> => ({
  by: getCaller(event),
  request: parseBody(event, operatorRequest, maxRequestBytes),
});

export const handler = createHttpHandler(
  { name: 'TakeRequest', ...contract },
  parseEvent,
  takeRequest,
  {
    clock: make.clock,
    randomHex: make.randomHex,
    settings: make.settings,
    records: make.fleetRecords,
    lease: make.fleetLease,
    workflow: make.workflow,
    alertTests: make.alertTests,
    notify: make.notify,
    metrics: make.metrics,
  },
);
