import { RouteMissing } from '../../../adapters/aws/workflow/approvals-endpoint.ts';
import { BatonError } from '../../../core/errors.ts';
import type { DrainRequest, RequestResponse } from '../../../core/failover/requests/request.ts';
import type { Context } from '../context.ts';

/** An earlier release has no such route, does not know the request, or allows only a short body. */
const isTooOld = (error: unknown): boolean =>
  error instanceof RouteMissing ||
  (error instanceof BatonError &&
    error.code === 'InputInvalid' &&
    (error.field === 'want' || error.field === 'body'));

/** @throws BatonError with the endpoint's error, or the reason UpgradeRequired. */
export const sendDrainRequest = async (
  { requests }: Context,
  request: DrainRequest,
): Promise<RequestResponse> => {
  try {
    return await requests.request(request);
  } catch (error) {
    if (!isTooOld(error)) throw error;
    const message =
      'the stack is too old to drain a machine or return validators; nothing was changed';
    throw new BatonError('WorkflowFailed', message, {
      reason: 'UpgradeRequired',
      cause: error,
      fix: 'Have an administrator run: baton upgrade. Until then, move each validator with baton switchover VALIDATOR.',
    });
  }
};
