import type { ProblemCode } from '../../../../core/problems/kinds.ts';
import { decays, findNotices, type Decay, type Repair } from '../decay/decays.ts';
import type { World } from '../world.ts';

/** What has really decayed and since when, against which Baton's notices are checked. */

export interface Damage {
  readonly decay: Decay;
  /** The end of its reporting time, on the wall clock. */
  readonly dueMs: number;
  readonly repair: Repair;
}

/** Two decays of one group undo each other, or one disables the check that would find the other. */
const exclusiveCauses: readonly (readonly ProblemCode[])[] = [
  ['CustodyKeyDisabled', 'CustodyKeyDeleted', 'ReleaseRefused', 'RehearsalOverdue'],
  ['StopFenceFailed', 'FenceTestOverdue'],
  ['PowerFenceFailed', 'FenceTestOverdue'],
  ['VantagesLost', 'WatchStopped'],
  ['NoApprover', 'ApproversUnchecked'],
  ['ClientOutdated', 'ClientSetting'],
];

/** A failover must succeed despite any other cause. */
const blockingCauses: readonly ProblemCode[] = [
  'CustodyKeyDeleted',
  'CustodyKeyDisabled',
  'DryRun',
  'FleetFrozen',
  'NoApprover',
  'OrderUnreadable',
  'Paused',
  'PowerFenceFailed',
  'ReleaseRefused',
  'StandbyNotReady',
  'TableReplaced',
  'VantagesLost',
  'WatchStopped',
];

/** A pause announces work on the nodes, so Baton holds back most other notices meanwhile. */
const conflicts = (a: Decay, b: Decay): boolean =>
  a.cause === b.cause ||
  [a.cause, b.cause].includes('Paused') ||
  exclusiveCauses.some((group) => group.includes(a.cause) && group.includes(b.cause));

export class Ledger {
  readonly damages = new Set<Damage>();
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  listPossible(): Decay[] {
    return decays.filter((next) => ![...this.damages].some(({ decay }) => conflicts(decay, next)));
  }

  begin(decay: Decay): Damage {
    const world = this.#world;
    const dueMs = world.scheduler.wallMs + decay.withinMs;
    const damage = { decay, dueMs, repair: decay.begin(world) };
    this.damages.add(damage);
    return damage;
  }

  /** @returns false if nothing has decayed in this way. */
  repair(cause: string): boolean {
    const damage = [...this.damages].find(({ decay }) => decay.cause === cause);
    damage?.repair();
    return damage !== undefined && this.damages.delete(damage);
  }

  /** Whether a notice that Baton has not resolved names the cause and the validator. */
  isReported(cause: ProblemCode, validator?: string): boolean {
    const { published } = this.#world;
    return findNotices(this.#world, cause, validator).some((notice) => {
      const { page } = notice.attributes;
      return published.findLast(({ attributes }) => attributes['page'] === page) === notice;
    });
  }

  listUnreported(): Damage[] {
    return [...this.damages].filter(({ decay }) => !this.isReported(decay.cause));
  }

  /** @returns why a failover that did not happen now would break the promise, or null. */
  findSurprise(validator: string): string | null {
    const blocking = this.listUnreported().filter(({ decay }) =>
      blockingCauses.includes(decay.cause),
    );
    const overdue = blocking.find(({ dueMs }) => dueMs < this.#world.scheduler.wallMs);
    if (overdue) return `an old cause was unreported: ${overdue.decay.name}`;
    const isExplained =
      blocking.length > 0 || blockingCauses.some((cause) => this.isReported(cause, validator));
    return isExplained ? null : 'neither a notice nor a recent decay explains that';
  }
}
