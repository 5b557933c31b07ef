import { isSameSite, type Site, siteName } from '../../core/config/site.ts';
import { account, region } from '../deployment.ts';
import { type Machines, getMachineRecord } from '../machines.ts';
import type { Resolved } from '../template/index.ts';
import { type Caller, type Service, ServiceError } from './server.ts';

/**
 * Accounts and Regions. A call goes to the account of its credentials and the Region of its
 * signature, and sees only the resources there.
 */

export const homeSite: Site = { account, region };

export const getCallSite = (caller: Caller): Site => ({
  account: caller.arn.split(':')[4] ?? '',
  region: caller.region ?? region,
});

/** @throws ServiceError. */
export const requireHome = (caller: Caller): void => {
  const site = getCallSite(caller);
  if (!isSameSite(site, homeSite)) {
    throw new ServiceError(
      'ResourceNotFoundException',
      `there is no such resource in ${siteName(site)}`,
    );
  }
};

export const homeOnly = (service: Service): Service => ({
  ...service,
  handle: async (action, input, caller) => {
    requireHome(caller);
    return service.handle(action, input, caller);
  },
});

/** Creates one service per site, which sees only that site's machines. */
export const perSite = (
  allMachines: Machines,
  createService: (machines: Machines, site: Site) => Service,
): Service => {
  const services = new Map<string, Service>();
  const getService = (site: Site): Service => {
    const machines: Machines = {
      get: (id) =>
        isSameSite(getMachineRecord(allMachines, id), site) ? allMachines.get(id) : undefined,
      getRecord: (id) => getMachineRecord(allMachines, id),
    };
    const service = services.get(siteName(site)) ?? createService(machines, site);
    services.set(siteName(site), service);
    return service;
  };
  return {
    target: getService(homeSite).target,
    handle: (action, input, caller) =>
      getService(getCallSite(caller)).handle(action, input, caller),
  };
};

/** The properties of each resource of this type, keyed by physical name. */
export const findResourcesByType = (
  stacks: readonly Resolved[],
  type: string,
): Map<string, Readonly<Record<string, unknown>>> =>
  new Map(
    stacks.flatMap(({ resources, ref }) =>
      Object.entries(resources)
        .filter(([, { Type }]) => Type === type)
        .map(([id, { Properties }]) => [ref(id), Properties] as const),
    ),
  );
