import { listFaultKinds, type PlannedFault, type SiteKind } from './faults.ts';
import { simulate } from '../simulate.ts';
import { getScenario, scenarios } from '../scenarios.ts';
import type { WorldOptions } from '../world.ts';

/**
 * Plans exhaustive runs: each single fault at every site that a fault-free run reaches, and each
 * pair of fault classes.
 */

const plainSeed = 1;

interface Site {
  readonly site: string;
  readonly kind: SiteKind;
  readonly count: number;
}

const listSites = async (scenario: string): Promise<Site[]> => {
  const { seen } = await simulate({ seed: plainSeed, scenario: getScenario(scenario) });
  return [...seen].map(([site, { kind, count }]) => ({ site, kind, count }));
};

/** The first, the second and the middle call. */
const listCallsToFail = (count: number): number[] =>
  [...new Set([1, 2, Math.ceil(count / 2)])].filter((nth) => nth <= count);

const isRogueSite = (site: string): boolean => site.startsWith('rogue');

export interface Plan {
  readonly jobs: readonly WorldOptions[];
  readonly sites: number;
}

export const planSingleFaults = async (): Promise<Plan> => {
  const jobs: WorldOptions[] = [];
  const visited = new Set<string>();
  for (const scenario of scenarios) {
    for (const { site, kind, count } of await listSites(scenario.name)) {
      if (isRogueSite(site)) continue;
      visited.add(site);
      const nths = kind === 'state' || kind === 'task' ? [1] : listCallsToFail(count);
      for (const nth of nths) {
        for (const fault of listFaultKinds(kind)) {
          jobs.push({ seed: plainSeed, scenario, planned: [{ site, nth, kind: fault }] });
        }
      }
    }
  }
  return { jobs, sites: visited.size };
};

/** Sites that differ only in which item is read are one class. */
const getSiteClass = ({ site, kind }: Site): string =>
  kind === 'read' || kind === 'staleRead' ? `${site.split(' ').slice(0, -1).join(' ')} *` : site;

const pairKinds: Readonly<Record<SiteKind, readonly string[]>> = {
  write: ['lose', 'late'],
  read: ['lose'],
  staleRead: ['stale'],
  task: ['lose', 'zombie'],
  state: [
    'amber_reboot',
    'amber_cutAws',
    'birch_killGuard',
    'birch_freeze',
    'stopAndRedrive',
    'second',
  ],
};
const pairStates: readonly string[] = [
  'enter TakeTerm',
  'enter Fence',
  'enter ReleaseKey',
  'enter Verify',
];
const pairScenarios = ['switchover', 'freeze'];

const listClassFaults = (sites: readonly Site[]): PlannedFault[] => {
  const classes = new Map<string, SiteKind>();
  for (const entry of sites) {
    if (isRogueSite(entry.site) || (entry.kind === 'state' && !pairStates.includes(entry.site)))
      continue;
    classes.set(getSiteClass(entry), entry.kind);
  }
  return [...classes].flatMap(([site, kind]) =>
    pairKinds[kind].map((fault) => ({ site, nth: 1, kind: fault })),
  );
};

export const planFaultPairs = async (): Promise<Plan> => {
  const jobs: WorldOptions[] = [];
  let classes = 0;
  for (const name of pairScenarios) {
    const all = listClassFaults(await listSites(name));
    classes += all.length;
    for (let first = 0; first < all.length; first += 1) {
      for (let second = first + 1; second < all.length; second += 1) {
        const planned = [all[first], all[second]].filter((fault) => fault !== undefined);
        jobs.push({ seed: plainSeed, scenario: getScenario(name), planned });
      }
    }
  }
  return { jobs, sites: classes };
};
