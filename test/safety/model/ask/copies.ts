import {
  assumePromisesAtStart,
  buildPromiseFields,
  respondToRequest,
  type Promises,
} from '../../../../core/safety/peer-promises.ts';
import { createHoldState } from '../../../../core/safety/right-to-sign.ts';
import { maxPromiseMs } from '../../../../core/safety/timing.ts';
import { amber, birch, makePromiseRequest, makeReport, v } from '../../../support/core.ts';
import type { Model, Step } from '../explorer.ts';
import { timing } from '../fence/world.ts';
import { now } from './world.ts';

/**
 * One standby under policy `ask`, whose guards restart, and are displaced by guards on copies of
 * its machine. Its report must never deny a promise that one of them has given, or can still give.
 *
 * Time passes in two sizes: one promise, and the whole wait for a displaced guard.
 */

export interface CopiesScope {
  /** The guard believes of every build that its `promised: true` leaves out other machines. */
  readonly trustsOldBuilds: boolean;
}

interface CopiesWorld {
  /** The guard that writes the report, or null after it has ended. */
  readonly guard: Promises | null;
  /** The report is by a build that says `promised: true` for other machines too. */
  readonly isOldBuild: boolean;
  readonly promised: boolean | undefined;
  /** A displaced guard is cut off from the table, and can still promise. */
  readonly hasDisplaced: boolean;
  readonly isPromiseLive: boolean;
}

const report = (world: CopiesWorld, guard: Promises): CopiesWorld => {
  const { promised } = buildPromiseFields({ highestTermSeen: 1 }, guard, now);
  return { ...world, guard, promised: world.isOldBuild ? (promised ?? true) : promised };
};

/** @param ended the writer of the report has provably ended. Otherwise it may be running. */
const start = (
  world: CopiesWorld,
  scope: CopiesScope,
  { ended, isOldBuild }: { ended: boolean; isOldBuild: boolean },
): CopiesWorld => {
  const before = makeReport({ promised: world.promised });
  const separatesPromises = !isOldBuild && (scope.trustsOldBuilds || !world.isOldBuild);
  const guard = assumePromisesAtStart({ before, ended, separatesPromises, timing }, now);
  const hasDisplaced = world.hasDisplaced || world.guard !== null;
  return report({ ...world, isOldBuild, hasDisplaced }, guard);
};

const promise = (promises: Promises): Promises | null =>
  respondToRequest(
    {
      validator: v,
      hold: createHoldState(birch, { relinquished: 0, highestTermSeen: 1 }),
      promises,
      writer: { mode: 'writer', ackedMs: now },
      idle: true,
      peers: [amber],
    },
    makePromiseRequest({ promiseMs: maxPromiseMs }),
    now,
  ).promises;

/** The long wait is not counted down by the short one, which only makes it end later. */
const letPromisePass = (guard: Promises): Promises =>
  guard.untilMs > maxPromiseMs ? guard : { ...guard, untilMs: now };

const listSteps = (world: CopiesWorld, scope: CopiesScope): Step<CopiesWorld>[] => {
  const { guard } = world;
  const steps: Step<CopiesWorld>[] = [];
  const add = (description: string, to: CopiesWorld): void => {
    steps.push({ describe: () => description, to });
  };
  for (const isOldBuild of [false, true]) {
    const build = isOldBuild ? 'An old guard' : 'A guard';
    add(`${build} starts on a copy.`, start(world, scope, { ended: false, isOldBuild }));
    if (!guard) add(`${build} restarts.`, start(world, scope, { ended: true, isOldBuild }));
  }
  if (guard) {
    add('The guard ends.', { ...world, guard: null });
    add('The guard reports.', report(world, guard));
    // Only a report from after a promise can count against it, as the other scopes show.
    add('The guard promises.', report({ ...world, isPromiseLive: true }, promise(guard) ?? guard));
  }
  if (world.hasDisplaced) add('A displaced guard promises.', { ...world, isPromiseLive: true });
  const expired = { ...world, isPromiseLive: false };
  add('The time of a promise passes.', { ...expired, guard: guard && letPromisePass(guard) });
  add('The long wait passes.', {
    ...expired,
    hasDisplaced: false,
    guard: guard && { untilMs: now },
  });
  return steps;
};

export const copiesModel = (name: string, scope: CopiesScope): Model<CopiesWorld> => ({
  name,
  initial: {
    guard: { untilMs: now },
    isOldBuild: false,
    promised: false,
    hasDisplaced: false,
    isPromiseLive: false,
  },
  steps: (world) => listSteps(world, scope),
  wrong: ({ promised, isPromiseLive }) =>
    promised === false && isPromiseLive
      ? 'The report denies a live promise, so the holder and this node can both sign.'
      : null,
  encode: (world) => JSON.stringify(world),
});
