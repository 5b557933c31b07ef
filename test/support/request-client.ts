import { executeRequest, type RequestDeps } from '../../adapters/aws/execute-request.ts';
import { operatorRequest, type RequestClient } from '../../core/failover/request.ts';
import { randomHex } from '../../adapters/os/clock.ts';

/** Calls the request endpoint's logic in-process. */
export const createRequestClient = (
  getCaller: () => Promise<string>,
  deps: () => Omit<RequestDeps, 'randomHex'>,
): RequestClient => ({
  request: async (request) =>
    executeRequest(await getCaller(), operatorRequest.parse(request), { ...deps(), randomHex }),
});
