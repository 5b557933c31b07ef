import { executeRequest, type RequestDeps } from '../../adapters/aws/execute-request.ts';
import { operatorRequest, type RequestClient } from '../../core/failover/request.ts';
import { randomHex } from '../../adapters/os/clock.ts';

/** The endpoint's function, without the network in between. */
export const requestsOf = (
  whoAmI: () => Promise<string>,
  deps: () => Omit<RequestDeps, 'randomHex'>,
): RequestClient => ({
  request: async (request) =>
    executeRequest(await whoAmI(), operatorRequest.parse(request), { ...deps(), randomHex }),
});
