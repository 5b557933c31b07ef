import { type Caller, type Service, ServiceError } from './server.ts';

/**
 * Throttles whoever waits for something. Once a poll has shown unfinished work, the same caller's
 * next identical requests are refused. That happens once for each thing that is awaited.
 */

export interface PollAction {
  readonly action: string;
  readonly code: string;
  readonly isUnfinished: (response: unknown) => boolean;
}

/** As many as the SDK's attempts, so that the failure reaches Baton's own code. */
const burstLength = 3;

export const commandPolls: PollAction = {
  action: 'GetCommandInvocation',
  code: 'ThrottlingException',
  isUnfinished: (response) =>
    ['Pending', 'InProgress'].includes((response as { Status: string }).Status),
};

export const executionPolls: PollAction = {
  action: 'DescribeExecution',
  code: 'ThrottlingException',
  isUnfinished: (response) => (response as { status: string }).status === 'RUNNING',
};

export const stackPolls: PollAction = {
  action: 'DescribeStacks',
  code: 'Throttling',
  isUnfinished: (response) => String(response).includes('_IN_PROGRESS<'),
};

export const throttlePolls = (
  service: Service,
  polls: PollAction,
  isAffected: (caller: Caller, input: Record<string, unknown>) => boolean = () => true,
): Service => {
  const refusalsLeft = new Map<string, number>();
  return {
    target: service.target,
    ...(service.actionAt && { actionAt: service.actionAt }),
    handle: async (action, input, caller) => {
      if (action !== polls.action || !isAffected(caller, input)) {
        return service.handle(action, input, caller);
      }
      const key = JSON.stringify([caller, input]);
      const left = refusalsLeft.get(key);
      if (left) {
        refusalsLeft.set(key, left - 1);
        throw new ServiceError(polls.code, 'Rate exceeded');
      }
      const response = await service.handle(action, input, caller);
      if (left === undefined && polls.isUnfinished(response)) refusalsLeft.set(key, burstLength);
      return response;
    },
  };
};
