import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { maxEpochWaitMs } from '../../../../core/failover/assess/unsettled.ts';
import { readRestartMark } from '../../../../core/safety/restart.ts';
import { isMidMove } from '../../../../core/safety/resumption.ts';
import { getBudgetMs, getReturnBudgetMs, type Pace } from '../../../support/life-cycle/budgets.ts';
import { validator } from '../enrolment.ts';
import { watermarkFile } from '../node/guard-run.ts';
import { listAttempts } from '../on-call.ts';
import { advance } from '../unattended.ts';
import { ChangingOperator } from './changes.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { firstStart } from './events.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { planEvent, type Plan } from './plan.ts';
import { listViolations, settle, withDeployment } from './simulate.ts';

/**
 * Every way in which a term opens, on every driver. The holder loses its route to AWS at each step in
 * turn. Before the route returns, its guard may restart or its machine may lose power. The approver
 * decides only the planned move, so that no failover hides what the term costs.
 */

const minuteMs = 60_000;
/** Longer than a move that finds no proof, and than Verify's deadline. */
const cutMs = 6 * minuteMs;
/** From a restart or a power cut until the route returns. */
const leadMs = 5_000;
/** Watch finishes an interrupted move, and the workflow gives up a release, within this time. */
const repairMs = 90_000;

/** A state of the workflow, or one of these. */
type Moment = string;
const never = 'no step';
/** The lease is first written, at an enrolment or by TakeTerm. No guard can have read that. */
const leaseWrite = 'the write of the lease';

interface Way {
  readonly title: string;
  readonly prepare?: (operator: ChangingOperator) => Promise<unknown>;
  readonly begin: (operator: ChangingOperator) => unknown;
  /** Cut off here, the holder signs on. */
  readonly signsOnAt: readonly Moment[];
  /** Cut off here, the holder may have stopped or not begun, and waits for its route. */
  readonly waitsAt: readonly Moment[];
  readonly step: 'hand over' | 'switch over' | 'renew the term';
  readonly requests?: number;
  /** Nobody signs until Baton has repaired the move. */
  readonly isDisturbed?: true;
  readonly plan?: Partial<Plan>;
}

const waitForEnd = async ({ world }: Deployment): Promise<void> => {
  await advance(world, 60 * minuteMs, () => world.states.running);
  await advance(world, 60 * minuteMs, () => !world.states.running);
};

const move = ({ deployment }: ChangingOperator): void => deployment.requestMove();

/** Runs `action` on entering this state for the first time. */
const onFirst = ({ world }: Deployment, state: string, action: () => void): void => {
  let isDone = false;
  world.beforeState(state, () => {
    if (!isDone) action();
    isDone = true;
  });
};

const ways: readonly Way[] = [
  {
    title: 'an enrolment',
    begin: ({ environment }) => environment.handOver(),
    signsOnAt: [],
    waitsAt: [leaseWrite],
    step: 'hand over',
    plan: { arrangement: 'standby' },
  },
  {
    title: 'a move',
    begin: move,
    signsOnAt: [],
    waitsAt: ['Fence', 'ReleaseKey', 'Verify'],
    step: 'switch over',
  },
  {
    title: 'a move back',
    prepare: async (operator) => {
      move(operator);
      assert(await settle(operator.deployment));
    },
    begin: move,
    signsOnAt: [leaseWrite],
    waitsAt: ['Fence', 'ReleaseKey', 'Verify'],
    step: 'switch over',
  },
  {
    title: 'a term in place',
    begin: ({ deployment }) => deployment.requestTermInPlace(),
    signsOnAt: ['TakeTerm', leaseWrite],
    waitsAt: ['Reinstate', 'Verify'],
    step: 'renew the term',
  },
  {
    title: 'a reinstatement without a relinquish',
    begin: move,
    signsOnAt: ['Assess', 'RequestApproval', 'TakeTerm', leaseWrite],
    waitsAt: [],
    step: 'switch over',
  },
  {
    title: 'two reinstatements without a relinquish',
    begin: async (operator) => {
      const { deployment } = operator;
      move(operator);
      await waitForEnd(deployment);
      // With distinct keys that move has gone through, and the stash must not choose a fenced node.
      if (deployment.model.hasDistinctKeys) assert(await settle(deployment));
      move(operator);
    },
    requests: 2,
    signsOnAt: [leaseWrite],
    waitsAt: [],
    step: 'switch over',
  },
  {
    title: 'a reinstatement with a relinquish',
    begin: (operator) => {
      const { deployment } = operator;
      const { world, standby } = deployment;
      // The release waits for KMS until the standby has reported its full disk.
      onFirst(deployment, 'ReleaseKey', () => {
        world.takeAway('kms', 2 * leadMs, 'errors');
        world.injectFault(standby?.id ?? '', 'diskFull', 2 * minuteMs);
      });
      move(operator);
    },
    signsOnAt: [],
    waitsAt: ['ReleaseKey', 'ReinstateIfAlive', 'Verify'],
    step: 'switch over',
    isDisturbed: true,
  },
  {
    title: 'a resumed execution',
    begin: (operator) => {
      const { deployment } = operator;
      const { states } = deployment.world;
      onFirst(deployment, 'Fence', () => states.executions.forEach((one) => states.stop(one)));
      move(operator);
    },
    signsOnAt: [leaseWrite],
    waitsAt: ['Fence', 'ReleaseKey', 'Verify'],
    step: 'switch over',
    isDisturbed: true,
  },
];

const disturbances = {
  nothing: () => undefined,
  'a guard restart': (machine: ClientMachine) => machine.restartGuard(),
  'a power cut': (machine: ClientMachine, deployment: Deployment) => {
    if (!machine.up) return;
    machine.crash('a power cut');
    deployment.after(leadMs, () => machine.power === 'running' && machine.boot());
  },
};
type Disturbance = keyof typeof disturbances;

const cutOffHolder = (
  deployment: Deployment,
  disturbance: Disturbance = 'nothing',
  lengthMs = cutMs,
): void => {
  const { holder, world } = deployment;
  world.injectFault(holder.id, 'cutAws', lengthMs);
  deployment.after(lengthMs - leadMs, () => disturbances[disturbance](holder, deployment));
  deployment.after(lengthMs);
};

const run = <T>(
  name: DriverName,
  options: Partial<Plan>,
  use: (operator: ChangingOperator) => Promise<T>,
): Promise<T> => {
  const usual = planEvent(models[name], firstStart, { seed: 1, setup: 'unanswered' });
  return withDeployment({ ...usual, ...options }, async (deployment) => {
    const { world, machines, plan } = deployment;
    const operator = new ChangingOperator(deployment);
    try {
      if (plan.arrangement) await operator.environment.watch();
      else {
        deployment.boot();
        assert(await settle(deployment));
      }
      for (const { process } of machines) process.pace = plan.pace;
      const result = await use(operator);
      expect(listViolations(deployment)).toEqual([]);
      return result;
    } catch (error) {
      const lines = world.lines.filter((line) => !line.includes(' enters ')).slice(-60);
      const ends = listAttempts(world).map(({ end }) => `${end?.name}: ${end?.what}`);
      throw new Error([String(error), ...lines, ...ends].join('\n'), { cause: error });
    }
  });
};

interface Case {
  readonly way: Way;
  readonly moment: Moment;
  readonly disturbance: Disturbance;
}

const cases = ways.flatMap((way): Case[] => [
  { way, moment: never, disturbance: 'nothing' },
  ...[...way.signsOnAt, ...way.waitsAt].flatMap((moment) =>
    Object.keys(disturbances).map((name) => ({ way, moment, disturbance: name as Disturbance })),
  ),
]);

/** Solana's and NEAR's clients replay what they have missed, at four times the chain's speed. */
const getCatchUpMs = ({ chain, dutyMs, startMs }: Pace): number => {
  if (!['solana', 'near'].includes(chain.kind)) return 0;
  // A power cut loses up to 75 duties, and peers respond after 15. agave is healthy 128 slots early.
  const waitMs = (15 + (chain.kind === 'solana' ? 128 : 0)) * dutyMs;
  return (leadMs + startMs + 75 * dutyMs) / 3 + waitMs;
};

const getCaseBudgetMs = ({ way, moment, disturbance }: Case, pace: Pace): number => {
  const returnMs = getReturnBudgetMs(pace);
  const disturbanceMs = {
    nothing: 0,
    'a guard restart': leadMs + getBudgetMs('restart the guard', 'standby', pace),
    'a power cut':
      getBudgetMs('lose power briefly', 'standby', { ...pace, powerMs: leadMs }) +
      getCatchUpMs(pace),
  }[disturbance];
  if (way.signsOnAt.includes(moment)) return returnMs + disturbanceMs;
  // These holders have started in the epoch of their move, so an Ethereum signer names no due keys.
  const step = way.step === 'switch over' ? 'renew the term' : way.step;
  const stepMs = getBudgetMs(step, 'standby', pace) * (way.requests ?? 1);
  const wayMs = stepMs + (way.isDisturbed ? repairMs : 0);
  // A new holder that is cut off loses the key again, by the way back or by a term in place.
  if (moment !== never) return 2 * (wayMs + returnMs) + cutMs + disturbanceMs;
  // A Polkadot node must end to forget its keys, so it starts again for a term in place.
  const isReloaded = pace.chain.kind === 'polkadot' && way.step !== 'switch over';
  return wayMs + (way.isDisturbed || isReloaded ? returnMs : 0);
};

describe.each(cases)('$way.title, cut off at $moment, then $disturbance', (one) => {
  const { way, moment, disturbance } = one;
  test.each(driverNames)('%s', (name) =>
    run(name, way.plan ?? {}, async (operator) => {
      const { deployment } = operator;
      const { world } = deployment;
      await way.prepare?.(operator);
      deployment.missedMs = 0;
      let isCut = false;
      let hasReturned = false;
      let isStandbySigning = false;
      const cut = (): void => {
        if (isCut) return;
        isCut = true;
        isStandbySigning = deployment.lastSigner === deployment.standby;
        cutOffHolder(deployment, disturbance, cutMs * (way.requests ?? 1));
      };
      world.beforeState(moment, cut);
      world.writeListeners.push(({ pk }) => {
        if (pk !== itemKeys.lease(validator)) return;
        if (moment === leaseWrite && (way.step === 'hand over' || isMidMove(world.lease()))) cut();
        hasReturned ||= readRestartMark(world.lease().sealed) !== null;
      });
      await way.begin(operator);
      expect([await settle(deployment), isCut]).toEqual([true, moment !== never]);
      if (moment === leaseWrite && way.signsOnAt.includes(moment)) {
        // With distinct keys the stash has chosen the standby, so the move must go through.
        expect(hasReturned).toBe(!isStandbySigning);
      }
      expect(deployment.missedMs).toBeLessThanOrEqual(
        getCaseBudgetMs(one, operator.environment.meter.pace),
      );
    }),
  );
});

const cutOffWhenTaken = (deployment: Deployment): void => {
  deployment.world.writeListeners.push(({ before, after }) => {
    const isTaken = before?.['phase']?.S === 'HELD' && after?.['phase']?.S === 'FENCING';
    if (isTaken) cutOffHolder(deployment);
  });
};

/** The holder signs on through a switchover, until its route returns. */
const returnTerm = async (operator: ChangingOperator, meanwhile?: () => void): Promise<void> => {
  const { deployment } = operator;
  onFirst(deployment, 'TakeTerm', () => cutOffHolder(deployment));
  deployment.missedMs = 0;
  move(operator);
  await waitForEnd(deployment);
  meanwhile?.();
  expect(listAttempts(deployment.world).at(-1)?.end?.name).toBe('Reinstated');
};

// With distinct keys, the stash has moved the duties before a switchover begins.
describe.each(driverNames.filter((name) => !models[name].hasDistinctKeys))(
  'a client that starts at once signs nothing twice: %s',
  (name) => {
    const pace = { loadMs: 500, replayMs: 0, stopMs: 5_000, adminMs: 20 };

    test('under the kept watermark', () =>
      run(name, { pace }, async (operator) => {
        const { world } = operator.deployment;
        const { watermark } = world.lease();
        await returnTerm(operator);
        expect(await settle(operator.deployment)).toBe(true);
        expect(world.lease().watermark).toEqual(watermark);
      }));

    // The functions of earlier releases write the same lease.
    test('under the estimate that a guard gets if it reports an earlier protocol', () =>
      run(name, { pace }, async (operator) => {
        const { deployment } = operator;
        const { world, holder } = deployment;
        holder.hasOldGuard = true;
        holder.restartGuard();
        await advance(world, minuteMs);
        const { watermark } = world.lease();
        await returnTerm(operator);
        expect(readRestartMark(world.lease().sealed)).toBeNull();
        expect(world.lease().watermark).not.toEqual(watermark);
        expect(await settle(deployment)).toBe(true);
      }));
  },
);

describe('a term that returns while the chain does not finalize', () => {
  test.each(['ethereum-signer', 'ethereum-keymanager'] as const)(
    'costs no more than a restart, and blocks no later move: %s',
    (name) =>
      run(name, {}, async (operator) => {
        const { deployment, environment } = operator;
        const { world, network, standby } = deployment;
        network.stallFinality?.(true);
        await advance(world, maxEpochWaitMs);
        await returnTerm(operator);
        expect(await settle(deployment)).toBe(true);
        await advance(world, maxEpochWaitMs);
        expect(deployment.missedMs).toBeLessThanOrEqual(getReturnBudgetMs(environment.meter.pace));
        move(operator);
        expect([await settle(deployment), deployment.lastSigner]).toEqual([true, standby]);
      }),
  );

  test('covers an added key with an estimate, and costs the other keys of a signer nothing', () =>
    run('ethereum-signer', { arrangement: 'standby' }, async (operator) => {
      const { deployment, environment } = operator;
      const { world, network } = deployment;
      await environment.handOver();
      assert(await settle(deployment));
      network.stallFinality?.(true);
      await advance(world, maxEpochWaitMs);
      const { watermark } = world.lease();
      cutOffWhenTaken(deployment);
      deployment.approvers.push('honest');
      deployment.missedMs = 0;
      await operator.toggleKey(0);
      await environment.eventually(() => expect(world.lease().watermark).not.toEqual(watermark));
      deployment.approvers.pop();
      expect(readRestartMark(world.lease().sealed)).toEqual({ since: null });
      expect(await settle(deployment)).toBe(true);
      const { pace } = environment.meter;
      const budgetMs = getReturnBudgetMs(pace) + getBudgetMs('add a key', 'standby', pace);
      expect(deployment.missedMs).toBeLessThanOrEqual(budgetMs);
    }));

  test('does not halt a chain that needs the vote of a holder that has stopped by itself', () =>
    run('cometbft', { policy: 'stop' }, async (operator) => {
      const { deployment, environment } = operator;
      deployment.network.requireValidator?.();
      cutOffWhenTaken(deployment);
      deployment.missedMs = 0;
      deployment.requestTermInPlace();
      expect(await settle(deployment)).toBe(true);
      // A client asks for each vote once, so the guard restarts it.
      const { pace } = environment.meter;
      const budgetMs = cutMs + getReturnBudgetMs(pace) + pace.stopMs + pace.startMs;
      expect(deployment.missedMs).toBeLessThanOrEqual(budgetMs);
    }));
});

test.each(['cometbft', 'ethereum-signer'] as const)(
  'a signer that has lost its record does not open a term that returns: %s',
  (name) =>
    run(name, {}, async (operator) => {
      const { deployment } = operator;
      const { world, holder, standby } = deployment;
      await returnTerm(operator, () => {
        holder.killGuard();
        holder.disk.asDisk().rmSync(watermarkFile, { force: true });
      });
      await advance(world, cutMs);
      expect(await operator.environment.findSigners()).toEqual([]);
      // The refusal advises this.
      move(operator);
      await operator.environment.eventually(() => expect(deployment.lastSigner).toBe(standby));
    }),
);
