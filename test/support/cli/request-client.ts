import {
  executeRequest,
  type RequestDeps,
} from '../../../adapters/aws/workflow/execute-request.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import {
  isDrainRequest,
  operatorRequest,
  type RequestClient,
} from '../../../core/failover/requests/request.ts';
import {
  executeDrainRequest,
  type DrainRequestDeps,
} from '../../../functions/operators/request-drain.ts';

type ClientDeps = Omit<RequestDeps & DrainRequestDeps, 'randomHex' | 'settings'> &
  Partial<Pick<DrainRequestDeps, 'settings'>>;

/** Calls the request endpoint's logic in-process. */
export const createRequestClient = (
  getCaller: () => Promise<string>,
  getDeps: () => ClientDeps,
): RequestClient => ({
  request: async (unparsed) => {
    const by = await getCaller();
    const request = operatorRequest.parse(unparsed);
    const deps = { settings: { dryRun: false, approvalRequired: false }, ...getDeps(), randomHex };
    return isDrainRequest(request)
      ? executeDrainRequest(by, request, deps, new AbortController().signal)
      : executeRequest(by, request, deps);
  },
});
