import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { removeNodes } from '../../../../cli/commands/node/remove.ts';
import { upgrade } from '../../../../cli/commands/upgrade/upgrade.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { addNodes } from '../../../../cli/operations/nodes/add.ts';
import { recover } from '../../../../cli/operations/recover/recover.ts';
import { validator } from '../enrolment.ts';
import { advance } from '../unattended.ts';
import { openAdmin } from './admin.ts';
import { ChangingOperator } from './changes.ts';
import { currentRelease, type ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { firstStart } from './events.ts';
import { unmask } from './installer.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { planEvent, type Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** The administrator's commands on every driver, against the model of the installer. */

const minuteMs = 60_000;

interface Scene {
  readonly deployment: Deployment;
  /** Or the spare machine, if there is no standby. */
  readonly standby: ClientMachine;
  /** Writes `deployment.file`, which no command has edited. */
  readonly writeFile: () => { file: string; yes: true };
  /** @returns a refusal as its error. */
  readonly type: <T>(command: (context: Context) => Promise<T>) => Promise<T | Error>;
}

const run = (
  name: DriverName,
  use: (scene: Scene) => Promise<void>,
  setUp: Partial<Plan> = {},
): Promise<void> =>
  withDeployment(
    { ...planEvent(models[name], firstStart, { seed: 1, setup: 'approve' }), ...setUp },
    async (deployment) => {
      const { world, network, file } = deployment;
      const operator = new ChangingOperator(deployment);
      deployment.boot();
      assert(await settle(deployment));
      await use({
        deployment,
        standby: deployment.standby ?? deployment.spare ?? assert.fail(),
        writeFile: () => ({
          file: operator.environment.write('validators.yaml', JSON.stringify(file)),
          yes: true,
        }),
        type: (command) => operator.tryOnce((context) => command(openAdmin(context, deployment))),
      });
      expect([world.violations, network.countConflicts()]).toEqual([[], 0]);
    },
  );

describe.for(driverNames)('%s', (name) => {
  test('node add restarts no guard whose settings are current', () =>
    run(name, async ({ deployment: { machines }, writeFile, type }) => {
      const before = machines.map(({ guard }) => guard);
      const result = await type((context) => addNodes(context, [], { ...writeFile(), all: true }));
      expect(result).toMatchObject({ exitCode: 0 });
      expect(machines.filter(({ guard }) => !before.includes(guard))).toHaveLength(0);
    }));

  test('a removed standby comes back once its unit is unmasked', () =>
    run(name, async ({ deployment, standby, writeFile, type }) => {
      const add = () => type((context) => addNodes(context, [standby.name], writeFile()));
      await type((context) => removeNodes(context, [standby.name], writeFile()));
      expect([standby.guard, standby.systemd.isRunning]).toEqual([null, false]);
      expect(await add()).toMatchObject({ code: 'SetupFailed' });
      unmask(standby);
      expect(await add()).toMatchObject({ exitCode: 0 });
      await type((context) => apply(context, writeFile().file, { yes: true }));
      await settle(deployment);
      expect(deployment.findProblem()).toBeNull();
    }));

  test('upgrade replaces the guard of a standby', () =>
    run(name, async ({ standby, type }) => {
      standby.guardRelease = 'older';
      const options = { skipStack: true, yes: true, wait: '10m' };
      expect(await type((context) => upgrade(context, [], options))).toMatchObject({
        json: { validators: [{ upgraded: [standby.name] }] },
      });
      expect(standby.guardRelease).toBe(currentRelease);
    }));

  test('recover replaces the only machine', () =>
    run(
      name,
      async ({ deployment, standby, writeFile, type }) => {
        const { world, holder, network, model, file } = deployment;
        holder.crash('it is lost');
        holder.destroyed = true;
        file.validators[0].nodes.push(standby.options.node);
        await type((context) => addNodes(context, [standby.name], writeFile()));
        if (standby.runsOnStandby) deployment.startByHand(standby, 'start');
        // With distinct keys, the new node signs before it is the holder.
        if (model.hasDistinctKeys) await advance(world, network.setKeys?.(standby.name) ?? 0);
        const options = { ...writeFile(), to: standby.name, reason: 'It is lost.', wait: true };
        expect(await type((context) => recover(context, validator, options))).toMatchObject({
          json: { status: 'SUCCEEDED' },
        });
        expect([deployment.holder.name, deployment.lastSigner?.name]).toEqual(['birch', 'birch']);
      },
      { nodes: 1, hasSpare: true },
    ));
});

test('recover waits ten minutes for a node, and follows no failover that cannot choose it', () =>
  run('cometbft', async ({ deployment, standby, writeFile, type }) => {
    const { holder, world } = deployment;
    holder.crash('it is lost');
    holder.destroyed = true;
    standby.systemd.stop();
    // As Watch does, but often enough to meet every poll.
    for (let atMs = 0; atMs < 5 * minuteMs; atMs += 1_000) world.startByVerdict(atMs);
    const fromMs = deployment.nowMs;
    const options = { ...writeFile(), to: standby.name, reason: 'It is lost.', wait: true };
    await advance(world, 30_000);
    expect(await type((context) => recover(context, validator, options))).toMatchObject({
      code: 'CandidateNotReady',
    });
    expect(deployment.nowMs - fromMs).toBeGreaterThan(10 * minuteMs);
    expect(deployment.nowMs - fromMs).toBeLessThan(12 * minuteMs);
  }));
