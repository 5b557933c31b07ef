import { isSameSite, type Site, siteName } from '../../core/config/site.ts';
import { account, region } from '../deployment.ts';
import { type Machines, recordOf } from '../machines.ts';
import type { Resolved } from '../template/index.ts';
import { type Caller, type Service, ServiceError } from './server.ts';

/**
 * Accounts and Regions. A call lands in the account of its credentials and the Region of its
 * signature, and finds only what is there.
 */

export const homeSite: Site = { account, region };

export const siteOfCall = (caller: Caller): Site => ({
  account: caller.arn.split(':')[4] ?? '',
  region: caller.region ?? region,
});

/** @throws ServiceError. */
export const requireHome = (caller: Caller): void => {
  const site = siteOfCall(caller);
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

/** One service for each site, which knows the machines of that site alone. */
export const atEachSite = (
  all: Machines,
  make: (machines: Machines, site: Site) => Service,
): Service => {
  const services = new Map<string, Service>();
  const at = (site: Site): Service => {
    const machines: Machines = {
      get: (id) => (isSameSite(recordOf(all, id), site) ? all.get(id) : undefined),
      recordOf: (id) => recordOf(all, id),
    };
    const service = services.get(siteName(site)) ?? make(machines, site);
    services.set(siteName(site), service);
    return service;
  };
  return {
    target: at(homeSite).target,
    handle: (action, input, caller) => at(siteOfCall(caller)).handle(action, input, caller),
  };
};

/** Properties of each resource of this type, by its physical name. */
export const namedIn = (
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
