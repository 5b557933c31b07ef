import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { exportState } from '../../../../cli/commands/export-state/export-state.ts';
import { parseDistressCode } from '../../../../core/compat/legacy-text.ts';
import { maxEpochWaitMs } from '../../../../core/failover/assess/unsettled.ts';
import { keyTrialMs } from '../../../../core/guard/key-trial.ts';
import { eip3076 } from '../../../../core/safety/watermark.ts';
import { measureStep } from '../../../support/life-cycle/budgets.ts';
import { waitForSigners } from '../../../support/life-cycle/check.ts';
import type { Arrangement } from '../../../support/life-cycle/rows.ts';
import { isPage } from '../../../support/pages.ts';
import { listRaisedAlarms } from '../checks/alarms.ts';
import { validator } from '../enrolment.ts';
import { startDrain } from '../machines/commands.ts';
import { jo, robin } from '../operators.ts';
import { Prng } from '../prng.ts';
import { advance } from '../unattended.ts';
import { ChangingOperator } from './changes.ts';
import { spareKeys } from './clients/ethereum.ts';
import type { Deployment } from './deployment.ts';
import { firstStart, listEvents, type ClientEvent } from './events.ts';
import { awsFaults, quickCommands } from './faults.ts';
import { memberModels, models } from './models.ts';
import type { DriverModel } from './network.ts';
import { planEvent, type Plan } from './plan.ts';
import { listSeeds } from './seeds.ts';
import { settle, withDeployment } from './simulate.ts';

/** BATON_SEEDS=FROM-TO runs other seeds. */

const signer = models['ethereum-signer'];
const epochMs = 32 * signer.dutyMs;

const run = (
  model: DriverModel,
  options: Partial<Plan> & { arrangement: Arrangement; oldGuards?: readonly boolean[] },
  use: (operator: ChangingOperator, deployment: Deployment) => Promise<void>,
) => {
  const plan = planEvent(model, firstStart, { seed: 1, setup: 'approve' });
  return withDeployment({ ...plan, ...options }, async (deployment) => {
    const { world, network, machines } = deployment;
    for (const [index, machine] of machines.entries()) {
      machine.hasOldGuard = options.oldGuards?.[index] ?? false;
    }
    const operator = new ChangingOperator(deployment);
    try {
      await operator.protect();
      await use(operator, deployment);
      expect(world.violations).toEqual([]);
      expect(network.countConflicts()).toBe(0);
    } catch (error) {
      const lines = world.lines.filter((line) => !line.includes(' enters ')).slice(-150);
      throw new Error(lines.join('\n'), { cause: error });
    }
  });
};

/** Exactly the keys of validators.yaml vote. A starting watermark may forbid two epochs. */
const expectKeysToVote = async (operator: ChangingOperator, { world, network }: Deployment) => {
  const before = network.votes?.length;
  const listVoters = () => new Set(network.votes?.slice(before).map(({ key }) => key));
  await advance(world, epochMs);
  for (let slot = 0; slot < 70 && listVoters().size < operator.publicKeys.length; slot += 1) {
    await advance(world, signer.dutyMs);
  }
  expect(listVoters()).toEqual(new Set(operator.publicKeys));
};

describe('without a fault', () => {
  const changeTiming = (operator: ChangingOperator) => operator.changeTiming();
  const toggleKey = (operator: ChangingOperator) => operator.toggleKey(0);
  const keyChanges = [
    ['add a key', toggleKey],
    ['remove a key', toggleKey],
  ] as const;

  test.each([
    ['cometbft', [['change the policy', changeTiming]]],
    ['ethereum-signer', [...keyChanges, ['change the policy', changeTiming]]],
    ['ethereum-keymanager', keyChanges],
  ] as const)('each change stays within its budget of missed duties: %s', (name, changes) =>
    run(models[name], { arrangement: 'standby' }, async (operator, deployment) => {
      for (const [step, change] of changes) {
        const { meter } = operator.environment;
        const { term } = deployment.world.lease();
        const { faults } = await measureStep(meter, { step, arrangement: 'standby' }, async () => {
          await change(operator);
          await operator.environment.eventually(() => {
            expect(deployment.world.lease()).toMatchObject({ term: term + 2, phase: 'HELD' });
          });
          await waitForSigners(operator.environment, [deployment.holder.name]);
        });
        expect(faults).toEqual([]);
      }
    }),
  );

  test.each(['one-node', 'standby'] as const)(
    "an added key costs the others only their client's restart: %s",
    (arrangement) =>
      run(signer, { arrangement }, async (operator, deployment) => {
        const { holder, world } = deployment;
        deployment.missedMs = 0;
        expect((await operator.toggleKey(0)).json.executions).toHaveLength(1);
        await settle(deployment);
        await expectKeysToVote(operator, deployment);
        expect(deployment.holder).toBe(holder);
        expect([...world.states.executions.values()].map(({ status }) => status)).toEqual([
          'SUCCEEDED',
        ]);
        const restartMs = signer.pace.stopMs + signer.pace.loadMs;
        expect(deployment.missedMs).toBeLessThanOrEqual(restartMs + signer.dutyMs);
        expect(
          JSON.stringify(world.table.items.get(itemKeys.lease(validator))).length,
        ).toBeLessThan(1_500);
        expect((await operator.apply()).json.applied).toBe(false);
      }),
  );

  test.each([
    ['one-node', models.cometbft],
    ['standby', models.cometbft],
    ['active-active', memberModels['cometbft-active-active']],
  ] as const)('a new chain id is signed within three blocks: %s', (arrangement, model) =>
    run(model, { arrangement, policy: 'stop' }, async (operator, { world, signers }) => {
      await advance(world, 60_000);
      await operator.changeChainId();
      signers.clear();
      await advance(world, 3 * model.dutyMs);
      expect(signers.size).toBeGreaterThan(0);
      expect(world.states.executions.size).toBe(0);
    }),
  );
});

test.each(Object.entries(models).filter(([, { hasDistinctKeys }]) => !hasDistinctKeys))(
  'planned work on %s pages nobody',
  (_, model) =>
    run(model, { arrangement: 'standby' }, async (operator, deployment) => {
      const { world, machines } = deployment;
      for (const options of [{}, { undo: true }]) {
        const drain = startDrain(world, ['amber'], options);
        await advance(world, 30 * 60_000, () => drain.isOver);
        expect([drain.exitCode, deployment.holder.name]).toEqual([0, 'birch']);
      }
      // The installer waits until each client is ready.
      await operator.changeTiming(120_000);
      await advance(world, 60_000);
      expect(await settle(deployment)).toBe(true);
      // As an upgrade does.
      for (const machine of machines) machine.restartGuard();
      await advance(world, 4 * 60_000);
      expect(await settle(deployment)).toBe(true);
      const pages = world.published
        .filter(isPage)
        .filter(({ attributes }) => attributes['kind'] !== 'waiting');
      expect(pages.map(({ message }) => message)).toEqual([]);
      expect(listRaisedAlarms(world).filter((alarm) => alarm.isPage)).toEqual([]);
    }),
);

test('a holder that is lost while its new term awaits approval is replaced', () =>
  run(signer, { arrangement: 'standby', setup: 'unanswered' }, async (operator, deployment) => {
    const { world, holder, standby } = deployment;
    const { environment } = operator;
    // Baton starts no failover this soon after an enrolment.
    await advance(world, maxEpochWaitMs - epochMs);
    await operator.toggleKey(0);
    await advance(world, 30_000);
    await environment.cause('cut power', holder.name);
    await advance(world, 180_000);
    const request = await environment.type(robin, ({ approvals }) => approvals.waiting(validator));
    expect(request).toMatchObject({ requester: 'watch', state: 'pending' });
    await environment.approve(request?.planHash ?? '');
    await environment.eventually(() => expect(deployment.lastSigner).toBe(standby));
    await expectKeysToVote(operator, deployment);
  }));

test('a new term in place is refused before it stops a holder that KMS would give no key', () =>
  run(signer, { arrangement: 'one-node' }, async (operator, deployment) => {
    const { world } = deployment;
    await operator.toggleKey(0);
    deployment.missedMs = 0;
    world.takeAway('kms', 300_000, 'errors');
    await advance(world, 300_000);
    expect([world.lease().term, deployment.missedMs]).toEqual([1, 0]);
    await operator.apply();
    await settle(deployment);
    await expectKeysToVote(operator, deployment);
  }));

describe("the standby's client tries new keys first", () => {
  const changeMs = keyTrialMs + 120_000;
  const breakNextStarts = ({ machines }: Deployment, isBroken: boolean): void => {
    for (const { process } of machines) process.isBroken = isBroken;
  };
  const readDistress = async ({ environment }: ChangingOperator, { world }: Deployment) =>
    parseDistressCode(
      await environment.type(robin, ({ records }) =>
        records.readReport(validator, world.lease().holder),
      ),
    );

  test('an addition that breaks it waits, and costs no duty', () =>
    run(signer, { arrangement: 'standby' }, async (operator, deployment) => {
      const { world } = deployment;
      breakNextStarts(deployment, true);
      deployment.missedMs = 0;
      await operator.toggleKey(0);
      await advance(world, changeMs);
      expect([world.lease().term, deployment.missedMs]).toEqual([1, 0]);
      breakNextStarts(deployment, false);
      await operator.apply();
      await advance(world, changeMs);
      await expectKeysToVote(operator, deployment);
    }));

  test("a removal goes ahead, and leaves the holder's client running", () =>
    run(signer, { arrangement: 'standby' }, async (operator, deployment) => {
      const { world, holder } = deployment;
      await operator.toggleKey(0);
      await advance(world, changeMs);
      const { pid } = holder.process;
      breakNextStarts(deployment, true);
      deployment.missedMs = 0;
      await operator.toggleKey(0);
      await advance(world, changeMs);
      expect(deployment.missedMs).toBeLessThanOrEqual(signer.dutyMs);
      holder.restartGuard();
      await expectKeysToVote(operator, deployment);
      expect([holder.process.pid, await readDistress(operator, deployment)]).toEqual([
        pid,
        'RestartPending',
      ]);
      breakNextStarts(deployment, false);
      holder.process.end('crash', 1);
      await advance(world, 60_000);
      expect(await readDistress(operator, deployment)).toBeNull();
    }));

  test.each(['stopped', 'off'])('a standby that is %s holds nothing back', (state) =>
    run(signer, { arrangement: 'standby' }, async (operator, deployment) => {
      const { world, standby } = deployment;
      if (state === 'stopped') standby?.systemd.stop();
      else standby?.crash('a power cut');
      await advance(world, 10_000);
      await operator.toggleKey(0);
      await advance(world, changeMs);
      await expectKeysToVote(operator, deployment);
    }),
  );

  test('a holder that is lost meanwhile is replaced', () =>
    run(signer, { arrangement: 'standby', setup: 'auto' }, async (operator, deployment) => {
      const { world, holder, standby } = deployment;
      await advance(world, maxEpochWaitMs - epochMs);
      await operator.toggleKey(0);
      await advance(world, 20_000);
      await operator.environment.cause('cut power', holder.name);
      await operator.environment.eventually(() => expect(deployment.lastSigner).toBe(standby));
    }));
});

test.each([
  ['ethereum-signer', 0],
  ['ethereum-keymanager', 0],
  ['ethereum-signer', 3 * epochMs],
] as const)("a removed key's history covers its votes: %s, cut off for %i ms", (name, cutOffMs) =>
  run(models[name], { arrangement: 'one-node', policy: 'hold' }, async (operator, deployment) => {
    const { world, network, holder } = deployment;
    const { environment } = operator;
    const key = spareKeys[0]?.publicKey ?? '';
    const exportKey = () =>
      environment.type(jo, (context) =>
        exportState(context, validator, { format: 'eip3076', key: [key] }),
      );
    await operator.toggleKey(0);
    await settle(deployment);
    await expectKeysToVote(operator, deployment);
    // The holder loses AWS before it can read the new term, so it signs on.
    world.writeListeners.push(({ before, after }) => {
      const isTermTaken = before?.['phase']?.S === 'HELD' && after?.['phase']?.S === 'FENCING';
      if (isTermTaken && cutOffMs > 0) world.injectFault(holder.id, 'cutAws', cutOffMs);
    });
    await operator.toggleKey(0);
    await expect(exportKey()).rejects.toMatchObject({ code: 'HolderSigns' });
    await advance(world, Math.max(0, cutOffMs - 60_000));
    const { json } = await environment.eventually(exportKey, 20_000);
    await expectKeysToVote(operator, deployment);
    const last = Math.floor(Number(network.votes?.findLast((vote) => vote.key === key)?.slot) / 32);
    expect(eip3076.parse(json.watermark).target - last).toBeOneOf(
      cutOffMs > 0 ? [0, 1, 2] : [0, 1],
    );
  }),
);

const failedMove: ClientEvent = {
  id: 'failed-move',
  title: 'A planned move whose standby loses power after the fence',
  begin: (_, deployment) => {
    const { standby, world } = deployment;
    world.beforeState(world.random.pick(['ReleaseKey', 'Verify']), () => {
      standby?.crash('a power cut');
      deployment.after(60_000, () => standby?.power === 'running' && standby.boot());
    });
    deployment.requestMove();
  },
};

test.each(listSeeds('1-3'))('random changes during faults end with one signer: seed %i', (seed) => {
  const random = new Prng(seed * 7_919);
  const model = [models.cometbft, signer, models['ethereum-keymanager']][seed % 3] ?? signer;
  const options = {
    seed,
    arrangement: random.chance(0.25) ? 'one-node' : 'standby',
    setup: random.pick(['auto', 'approve'] as const),
    policy: random.pick(['hold', 'stop'] as const),
    oldGuards: [random.chance(0.3), random.chance(0.3)],
  } as const;
  return run(model, options, async (operator, deployment) => {
    const { world, machines } = deployment;
    const kinds = [listEvents(model), awsFaults, quickCommands, [failedMove]];
    operator.interruptChance = 0.4;
    for (let step = 0; step < 4; step += 1) {
      const [event, machine] = [random.pick(random.pick(kinds)), random.pick(machines)];
      deployment.after(random.between(0, 60_000), () => {
        world.log(`EVENT ${event.id} on ${machine.name}.`);
        if (machine.up) event.begin(machine, deployment);
      });
      await advance(world, random.between(0, 60_000));
      if (random.chance(0.25)) await operator.changeTiming();
      else if (model.kind === 'cometbft') await operator.changeChainId();
      else await operator.toggleKey(random.int(spareKeys.length));
      await advance(world, random.between(0, 90_000));
    }
    operator.interruptChance = 0;
    await advance(world, Math.max(0, deployment.busyUntilMs - deployment.nowMs));
    // `baton status` advises this for as long as a guard has not followed.
    await operator.environment.eventually(async () => {
      expect((await operator.apply()).json.applied).toBe(false);
      expect(world.lease().phase).toBe('HELD');
      expect(await operator.environment.findSigners()).toEqual([deployment.holder.name]);
    }, 90_000);
    if (model.kind === 'ethereum') await expectKeysToVote(operator, deployment);
  });
});
