import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { itemKeys } from '../../../../../adapters/aws/stores/items.ts';
import { validator } from '../../enrolment.ts';
import { advance } from '../../unattended.ts';
import { firstStart, type ClientEvent } from '../events.ts';
import { isolation, lastingFaults } from '../faults.ts';
import { memberModels, models } from '../models.ts';
import type { DriverModel } from '../network.ts';
import { planEvent } from '../plan.ts';
import { restartGuard, stopGuard } from './machine-steps.ts';
import type { ObedientOperator } from './operator.ts';
import { lossForGood, unrepairedFaults, type ObedientPlan } from './plan.ts';
import { simulateObedience } from './rules.ts';
import { drainMachine } from './stories/machines.ts';
import { complete, persist, waitUntil } from './stories/persist.ts';
import { rename } from './stories/rename.ts';
import { restoreTable } from './stories/restore.ts';

/** Situations in which the random runs have met advice that did harm, or led nowhere. */

type Run = (operator: ObedientOperator) => Promise<unknown>;

const obey = async (model: DriverModel, changes: Partial<ObedientPlan>, run?: Run) => {
  const story = run && {
    id: 'directed',
    fits: () => true,
    run: async (operator: ObedientOperator) => void (await run(operator)),
  };
  const { findings, lines, acts, missedMs } = await simulateObedience({
    ...planEvent(model, firstStart, { seed: 1, setup: 'approve' }),
    ...{ steps: [], story: story ?? null, storyAfterMs: 0, maxLookMs: 60_000, publishesAll: true },
    attester: 'powers-off',
    ...changes,
  });
  expect(findings, lines.slice(-40).join('\n')).toEqual([]);
  return {
    acts: acts.map(({ what }) => what),
    advice: acts.map(({ text }) => text),
    lines,
    missedMs,
  };
};

const strike = (event: ClientEvent | string, target: 'holder' | 'standby') => {
  const found = unrepairedFaults.find(({ id }) => id === event) ?? event;
  assert(typeof found !== 'string');
  return { steps: [{ event: found, target, afterMs: 0 }] };
};

const wait = ({ deployment }: ObedientOperator, lengthMs: number) =>
  advance(deployment.world, lengthMs);

/** The operator does not look at Baton meanwhile. */
const waitFor = ({ deployment }: ObedientOperator, isDone: () => boolean) =>
  advance(deployment.world, 30 * 60_000, isDone);

describe.each(Object.entries(models))('%s', (_, model) => {
  test('a holder that signs without AWS is left alone', async () => {
    const { acts } = await obey(model, { attester: 'absent', ...strike(isolation, 'holder') });
    expect(acts.filter((what) => what.includes('restart baton-guard'))).toEqual([]);
  });

  test("a standby's stopped client is started", () =>
    obey(model, strike('client-stopped', 'standby')));

  test("a single node's stopped client is started", () =>
    obey(model, { nodes: 1, ...strike('client-stopped', 'holder') }));

  test.each([1, 2] as const)(
    'after a restore, the guards of %i nodes may finish a long wait',
    (nodes) =>
      obey(model, { nodes, policy: 'stop', timing: { leaseMs: 300_000 } }, (operator) =>
        restoreTable(operator, () => wait(operator, 10_000)),
      ),
  );
});

const { cometbft, lightning, solana } = models;
const keymanager = models['ethereum-keymanager'];
const polkadot = models['polkadot-distinct-keys'];

describe('a fenced node becomes a standby again', () => {
  test('if its machine was switched off', async () => {
    const { advice } = await obey(cometbft, { setup: 'auto', maxLookMs: 180_000 }, (operator) => {
      const { hosting, holder } = operator.deployment;
      operator.declined = /^(aws|baton node add)/;
      hosting.setPower(holder, false);
      return wait(operator, 300_000);
    });
    expect(advice).toContainEqual(expect.stringMatching(/^\s*Start the machine of amber/));
  });

  test('if its guard stops during the quarantine', () =>
    obey(cometbft, { setup: 'auto' }, async (operator) => {
      const { deployment } = operator;
      const { holder, world } = deployment;
      holder.process.freeze();
      await waitFor(operator, () => world.lines.some((line) => line.includes('lets amber rejoin')));
      await wait(operator, 1_000);
      holder.process.signal('SIGKILL');
      stopGuard(holder);
    }));

  test.each([lightning, keymanager])('if only its client has stayed masked', (model) =>
    obey(model, {}, (operator) => {
      const { standby } = operator.deployment;
      assert(standby);
      standby.nodeMasked = true;
      return wait(operator, 60_000);
    }),
  );
});

test('Verify does not wait an hour for a holder that is lost after a term in place', async () => {
  const { missedMs } = await obey(lightning, {}, async (operator) => {
    const { deployment } = operator;
    const { world, holder } = deployment;
    await operator.type(`baton switchover ${validator} --in-place`);
    await waitFor(operator, () => world.lease().phase === 'RELEASED' && holder.canSign());
    lossForGood.begin(holder, deployment);
  });
  expect(missedMs).toBeLessThan(30 * 60_000);
});

test('Verify does not wait an hour for a silent holder although no other node is ready', async () => {
  const { missedMs } = await obey(lightning, { setup: 'auto' }, async (operator) => {
    const { deployment } = operator;
    const { world, holder } = deployment;
    lastingFaults.find(({ id }) => id === 'crash-loop')?.begin(holder, deployment);
    await waitFor(operator, () => world.lease().phase === 'RELEASED');
    await wait(operator, 5_000);
    lossForGood.begin(deployment.holder, deployment);
  });
  expect(missedMs).toBeLessThan(15 * 60_000);
});

test('a Solana client that is stopped while it waits for its tower is started', () =>
  obey(solana, {}, async (operator) => {
    const { deployment } = operator;
    lossForGood.begin(deployment.holder, deployment);
    await waitFor(operator, () => deployment.world.lines.some((line) => /TowerMissing/.test(line)));
    deployment.holder.systemd.stop();
  }));

test('a drain whose move cannot get a proof leads to the repair', () =>
  obey(cometbft, { hosting: 'unswitched', evidence: ['powered-off'] }, (operator) =>
    complete(operator, 'baton drain amber'),
  ));

test('a retirement ends although the policy accepts no proof from the guard', async () => {
  const { lines } = await obey(
    solana,
    { hosting: 'unswitched', evidence: ['attested'] },
    async (operator) => {
      operator.declined = /^baton node remove/;
      await operator.planStop(() => persist(operator, `baton retire ${validator} --stop`));
      await complete(operator, `baton undo ${validator}`);
    },
  );
  expect(lines.filter((line) => line.includes('Start its guard'))).toEqual([]);
});

describe.each(Object.entries(memberModels))('%s: a member is not safe to reboot', (_, model) => {
  test.each([
    ['stopped', 9_000, 90_000],
    ['stopping', 80_000, 0],
  ])('while the client of the other one is %s', async (__, stopMs, afterMs) => {
    const members = { arrangement: 'active-active', policy: 'stop', nodes: 2 } as const;
    const pace = { ...model.pace, stopMs };
    const { acts } = await obey(model, { ...members, pace }, async (operator) => {
      const [amber, birch] = operator.deployment.machines;
      birch.systemd.stop();
      await wait(operator, afterMs);
      await drainMachine(operator, amber);
    });
    expect(acts).not.toContain('reboot (amber)');
  });
});

test('a drain can rely on a report: it shows a client that has been stopping for a second', () => {
  const model = memberModels['ethereum-active-active'];
  const pace = { ...model.pace, stopMs: 9_000 };
  return obey(model, { arrangement: 'active-active', policy: 'stop', pace }, async (operator) => {
    const { world, machines } = operator.deployment;
    const [, birch] = machines;
    const readDistress = () =>
      world.table.items.get(itemKeys.node(validator, birch.id))?.['distress']?.S;
    for (let round = 0; round < 4; round++) {
      expect(readDistress()).toBeUndefined();
      birch.systemd.stop();
      await wait(operator, 1_000);
      expect(readDistress()).toMatch(/^ValidatorDown/);
      await wait(operator, 10_000);
      birch.systemd.start();
      await wait(operator, 59_500);
    }
  });
});

test("a member's failed claim does not hide that its client was stopped", () =>
  obey(
    memberModels['ethereum-active-active'],
    { arrangement: 'active-active', policy: 'stop' },
    async (operator) => {
      const { deployment } = operator;
      const { world, machines } = deployment;
      world.takeAway('dynamo', 30_000, 'errors');
      await wait(operator, 25_000);
      for (const { systemd } of machines) systemd.stop();
    },
  ));

test('a drain without a standby advises nothing that restarts the holder', async () => {
  const { acts } = await obey(models.near, { nodes: 1, policy: 'stop' }, async (operator) => {
    const { file, holder } = operator.deployment;
    Object.assign(file.validators[0]['policy'] as object, { onControlPlaneLoss: 'hold' });
    operator.declined = /^baton node add --all --validator/;
    await operator.type('baton apply validators.yaml');
    await drainMachine(operator, holder);
  });
  expect(acts.filter((what) => what.startsWith('baton node add'))).toEqual([]);
});

test.each(['solana', 'cometbft'] as const)(
  '%s: a table from the middle of a move is restored, and the old holder cannot report in it',
  (name) =>
    obey(
      models[name],
      { hosting: 'unswitched', policy: 'hold', evidence: ['stopped', 'attested'] },
      async (operator) => {
        const { deployment } = operator;
        const { world, holder, hosting } = deployment;
        hosting.setPower(holder, false);
        await waitFor(operator, () => world.lease().phase === 'FENCING');
        await restoreTable(operator, async () => {
          await waitFor(operator, () => world.lease().phase === 'HELD');
          await waitFor(operator, () => holder.guard !== null);
          await wait(operator, 120_000);
        });
      },
    ),
);

describe('a validator is renamed', () => {
  test('although only an attestation can end its lease', () =>
    obey(
      models['polkadot-insert-key'],
      { nodes: 1, evidence: ['powered-off', 'attested'] },
      rename.run,
    ));

  test('although its holder is cut off from AWS while its guard is removed', () =>
    obey(
      models.lightning,
      { nodes: 3, hosting: 'latitude', ...strike(isolation, 'holder') },
      rename.run,
    ));

  test('although its holder, which asks for promises, is lost after the retirement', () =>
    obey(
      cometbft,
      { nodes: 3, policy: 'ask', hosting: 'unswitched', ...rename.needs },
      async (operator) => {
        const { deployment } = operator;
        await operator.planStop(async () => {
          await operator.type(`baton retire ${validator}`);
          lossForGood.begin(deployment.holder, deployment);
          await wait(operator, 120_000);
        });
        await rename.run(operator);
      },
    ));

  test('although a machine is lost while the new guards are installed', async () => {
    const { acts } = await obey(keymanager, { ...rename.needs }, async (operator) => {
      const { deployment } = operator;
      const { world, standby } = deployment;
      assert(standby);
      const loseStandby = (): void => {
        if (world.config.id === validator) world.scheduler.after(100, 'watch', loseStandby);
        else lossForGood.begin(standby, deployment);
      };
      loseStandby();
      await rename.run(operator);
    });
    expect(acts).toContain('baton node remove birch --validator hub-2 --gone');
  });

  test('although one of its two members is lost', () =>
    obey(
      memberModels['cometbft-active-active'],
      {
        arrangement: 'active-active',
        policy: 'stop',
        ...rename.needs,
        ...strike(lossForGood, 'standby'),
      },
      async (operator) => {
        await wait(operator, 60_000);
        await rename.run(operator);
      },
    ));
});

describe('with distinct keys', () => {
  test('a standby that signs becomes the holder although its file is out of date', async () => {
    const { acts } = await obey(polkadot, { policy: 'stop' }, async (operator) => {
      const { file, network } = operator.deployment;
      Object.assign(file.validators[0]['policy'] as object, { onControlPlaneLoss: 'hold' });
      operator.declined = /^baton node add/;
      await operator.type('baton apply validators.yaml');
      await wait(operator, (network.setKeys?.('birch') ?? 0) + 60_000);
    });
    expect(acts).not.toContain("correct the guard's file (birch)");
  });

  test("a standby's signatures do not keep a lost holder's lease from ending", async () => {
    const { lines } = await obey(polkadot, { hosting: 'unswitched' }, async (operator) => {
      const { holder, network } = operator.deployment;
      operator.declined = /^baton node remove/;
      await operator.planStop(async () => {
        await operator.type(`baton retire ${validator}`);
        lossForGood.begin(holder, operator.deployment);
        await wait(operator, (network.setKeys?.('birch') ?? 0) + 60_000);
        await persist(operator, `baton retire ${validator} --stop`);
      });
      await complete(operator, `baton undo ${validator}`);
    });
    expect(lines).toContainEqual(expect.stringMatching(/birch keeps signing/));
  });

  test('the stash is told to set the keys of one standby only', async () => {
    const { acts } = await obey(polkadot, { nodes: 3, ...strike(lossForGood, 'holder') });
    expect(acts.filter((what) => what.startsWith('set new session keys'))).toHaveLength(1);
  });

  test('a standby whose keys are about to be active is not safe to reboot', async () => {
    const { acts } = await obey(polkadot, {}, async (operator) => {
      const { standby, network } = operator.deployment;
      assert(standby);
      network.setKeys?.(standby.name);
      await wait(operator, 30_000);
      await drainMachine(operator, standby);
    });
    expect(acts).not.toContain('reboot (birch)');
  });

  test('a standby that signs can be drained', () =>
    obey(polkadot, {}, async (operator) => {
      await wait(operator, (operator.deployment.network.setKeys?.('birch') ?? 0) + 60_000);
      operator.declined = /^baton drain birch --undo/;
      await complete(operator, 'baton drain birch');
      operator.declined = undefined;
      await complete(operator, 'baton drain birch --undo');
    }));

  test('a fenced holder is not told to start its client after a retirement is undone', async () => {
    const { acts } = await obey(polkadot, { nodes: 1 }, async (operator) => {
      const { holder } = operator.deployment;
      operator.declined = /^baton node remove/;
      await operator.planStop(() => persist(operator, `baton retire ${validator} --stop`));
      await persist(operator, `baton undo ${validator}`);
      holder.nodeMasked = true;
      holder.guardMasked = false;
      restartGuard(holder);
      await wait(operator, 300_000);
    });
    expect(acts).not.toContain('start the client (amber)');
  });

  test('a retirement is undone while a standby signs', () =>
    obey(polkadot, {}, async (operator) => {
      const { deployment } = operator;
      operator.declined = /^baton node remove/;
      await persist(operator, `baton retire ${validator}`);
      deployment.network.setKeys?.('birch');
      await waitUntil(operator, () => deployment.lastSigner?.name === 'birch');
      await complete(operator, `baton undo ${validator}`);
    }));
});
