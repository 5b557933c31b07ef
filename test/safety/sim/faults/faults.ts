import type { Prng } from '../prng.ts';

/**
 * Decides which calls fail, and how. A site is a kind of call, such as `Fence UpdateItem lease`.
 * Its calls are counted from 1.
 */

export const writeFaults = ['refuse', 'throttle', 'lose', 'late', 'twice', 'echo', 'slow'] as const;
export const readFaults = ['refuse', 'throttle', 'lose', 'slow', 'stale'] as const;
export const taskFaults = [
  'throttled',
  'lose',
  'twice',
  'slow',
  'crash',
  'zombie',
  'unsent',
] as const;
export const hostFaults = [
  'crash',
  'reboot',
  'freeze',
  'pauseGuard',
  'killGuard',
  'killNode',
  'cutAws',
  'cutAwsOut',
  'cutAwsIn',
  'cutChain',
  'diskFull',
  'diskTear',
  'putBack',
  'powerOff',
] as const;
export const operatorFaults = ['stop', 'stopAndRedrive', 'second'] as const;

export type HostFault = (typeof hostFaults)[number];

export interface PlannedFault {
  readonly site: string;
  /** Which call fails, or 0 for all of them. A site that ends in `*` is a prefix. */
  readonly nth: number;
  readonly kind: string;
}

export const formatPlannedFault = ({ site, nth, kind }: PlannedFault): string =>
  `${site}#${nth === 0 ? 'all' : nth}=${kind}`;

export const parsePlannedFault = (text: string): PlannedFault => {
  const match = /^(.+)#(all|\d+)=(\w+)$/.exec(text);
  if (!match) throw new Error(`not a fault: ${text}`);
  return {
    site: match[1] ?? '',
    nth: match[2] === 'all' ? 0 : Number(match[2]),
    kind: match[3] ?? '',
  };
};

/** A site is a read, a read that may be stale, a write, a task, or the entry into a state. */
export type SiteKind = 'read' | 'staleRead' | 'write' | 'task' | 'state';

export class Faults {
  readonly seen = new Map<string, { kind: SiteKind; count: number }>();
  readonly struck: string[] = [];
  enabled = true;
  readonly #planned: readonly PlannedFault[];
  readonly #random: Prng;
  readonly #counts = new Map<PlannedFault, number>();
  /** The chance of each kind of fault, for swarm runs. Empty if all faults are planned. */
  readonly #drawn: Readonly<Record<SiteKind, readonly (readonly [string, number])[]>>;

  constructor(options: {
    planned: readonly PlannedFault[];
    chances: Readonly<Record<string, number>>;
    random: Prng;
  }) {
    this.#planned = options.planned;
    const drawn = (kind: SiteKind): readonly (readonly [string, number])[] =>
      listFaultKinds(kind).flatMap((fault) => {
        const chance = options.chances[`${getFamily(kind)}.${fault}`];
        return chance === undefined ? [] : [[fault, chance] as const];
      });
    this.#drawn = {
      read: drawn('read'),
      staleRead: drawn('staleRead'),
      write: drawn('write'),
      task: drawn('task'),
      state: drawn('state'),
    };
    this.#random = options.random;
  }

  /**
   * The faults to inject into this call: all that are planned, or else at most one random fault.
   */
  draw(site: string, kind: SiteKind): string[] {
    const known = this.seen.get(site) ?? { kind, count: 0 };
    known.count += 1;
    this.seen.set(site, known);
    if (!this.enabled) return [];
    const faults = this.#planned
      .filter((planned) => this.#matches(planned, site))
      .map((planned) => planned.kind);
    if (faults.length === 0) faults.push(...this.#byChance(kind));
    for (const fault of faults) this.struck.push(`${site}#${known.count}=${fault}`);
    return faults;
  }

  #matches(planned: PlannedFault, site: string): boolean {
    if (
      planned.site.endsWith('*')
        ? !site.startsWith(planned.site.slice(0, -1))
        : planned.site !== site
    ) {
      return false;
    }
    const count = (this.#counts.get(planned) ?? 0) + 1;
    this.#counts.set(planned, count);
    return planned.nth === 0 || planned.nth === count;
  }

  #byChance(kind: SiteKind): string[] {
    for (const [fault, chance] of this.#drawn[kind])
      if (this.#random.chance(chance)) return [fault];
    return [];
  }
}

const getFamily = (kind: SiteKind): string => (kind === 'task' || kind === 'state' ? kind : 'sdk');

const stateKinds = [
  ...hostFaults.flatMap((fault) => [`amber_${fault}`, `birch_${fault}`]),
  ...operatorFaults,
];

export const listFaultKinds = (kind: SiteKind): readonly string[] => {
  if (kind === 'write') return writeFaults;
  if (kind === 'task') return taskFaults;
  if (kind === 'state') return stateKinds;
  return kind === 'staleRead' ? readFaults : readFaults.filter((fault) => fault !== 'stale');
};

export const familyKinds: Readonly<Record<'sdk' | 'task' | 'state', readonly string[]>> = {
  sdk: [...new Set([...writeFaults, ...readFaults])],
  task: taskFaults,
  state: stateKinds,
};
