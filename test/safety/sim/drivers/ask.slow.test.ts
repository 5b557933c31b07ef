import assert from 'node:assert/strict';
import { describe, expect, test } from 'vitest';
import { doctor } from '../../../../cli/commands/doctor/doctor.ts';
import { drain } from '../../../../cli/commands/drain/drain.ts';
import { removeNodes } from '../../../../cli/commands/node/remove.ts';
import { upgrade } from '../../../../cli/commands/upgrade/upgrade.ts';
import { apply } from '../../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../../cli/operations/context.ts';
import { fenceTest } from '../../../../cli/operations/fence-test/fence-test.ts';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { addNodes } from '../../../../cli/operations/nodes/add.ts';
import { buildValidatorStatus } from '../../../../core/view/status.ts';
import { readSnapshot } from '../../../../functions/queries/snapshot.ts';
import { validator } from '../enrolment.ts';
import { advance } from '../unattended.ts';
import { openAdmin, writeAllPeers, writeGuardFiles } from './admin.ts';
import { ChangingOperator } from './changes.ts';
import type { ClientMachine } from './client-machine.ts';
import type { Deployment } from './deployment.ts';
import { machineLoss } from './faults.ts';
import { driverNames, models, type DriverName } from './models.ts';
import { isAccepted } from './obedient/set-ups.ts';
import type { Plan } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

/** Routine work under policy `ask`, with the real peers of each guard, on every driver that allows it. */

const setUp = { setup: 'approve', policy: 'ask', hosting: 'ec2' } as const;
const names = driverNames.filter((name) => isAccepted(models[name], setUp));
const outageMs = 90_000;
const surveyMs = 70_000;
const repair = `baton node add --all --validator ${validator}`;

class Scene {
  readonly deployment: Deployment;
  readonly birch: ClientMachine;
  readonly #operator: ChangingOperator;

  constructor(deployment: Deployment) {
    this.deployment = deployment;
    this.birch = deployment.machines[1] ?? assert.fail();
    this.#operator = new ChangingOperator(deployment);
  }

  /** Saves validators.yaml. @returns the options of a command that reads it. */
  save(): { file: string; yes: true } {
    const text = JSON.stringify(this.deployment.file);
    return { file: this.#operator.environment.write('validators.yaml', text), yes: true };
  }

  /** @returns a refusal as its error. */
  type<T>(command: (context: Context) => Promise<T>): Promise<T | Error> {
    return this.#operator.tryOnce((context) => command(openAdmin(context, this.deployment)));
  }

  apply(): Promise<unknown> {
    return this.type((context) => apply(context, this.save().file, { yes: true }));
  }

  async repair(): Promise<void> {
    const result = await this.type((context) =>
      addNodes(context, [], { ...this.save(), all: true }),
    );
    expect(result).toMatchObject({ exitCode: 0 });
    assert(await settle(this.deployment));
  }

  async addSpare(): Promise<void> {
    const { file, spare } = this.deployment;
    file.validators[0].nodes.push(spare?.options.node ?? assert.fail());
    await this.type((context) => addNodes(context, ['cedar'], this.save()));
    spare?.systemd.start();
    await this.apply();
    assert(await settle(this.deployment));
  }

  drainBirch(): Promise<unknown> {
    return this.type((context) => drain(context, ['birch'], { reason: 'Reboot.', wait: true }));
  }

  async listProblems(): Promise<readonly { readonly code: string }[]> {
    await advance(this.deployment.world, surveyMs);
    const { signal } = new AbortController();
    const snapshot = await this.type((context) =>
      readSnapshot({ ...context, watchShards: 1 }, validator, signal),
    );
    if (snapshot instanceof Error) throw snapshot;
    // These runs do not count duties on the chain.
    return buildValidatorStatus(snapshot).remarks.filter(
      ({ code, level }) => level !== 'note' && code !== 'DutyUnknown',
    );
  }

  async #checkOutage(): Promise<readonly object[]> {
    const result = await this.type((context) => doctor(context, validator, {}));
    if (result instanceof Error) throw result;
    return result.json.findings.filter(({ check }) => check === 'outage');
  }

  /** @returns the time of the duties that are missed while the holder cannot reach AWS. */
  async measureOutage(): Promise<number> {
    const { deployment } = this;
    const before = deployment.missedMs;
    // Nobody approves the failover of a holder that has stopped.
    const approvers = deployment.approvers.splice(0);
    deployment.world.injectFault(deployment.holder.id, 'cutAws', outageMs);
    await advance(deployment.world, outageMs);
    const missedMs = deployment.missedMs - before;
    assert(await settle(deployment));
    deployment.approvers.push(...approvers);
    return missedMs;
  }

  /** The status names the repair, an outage is costly before it, and costs nothing afterwards. */
  async expectRepair(edit: () => void = () => undefined): Promise<void> {
    expect(await this.listProblems()).toMatchObject([{ code: 'PeersDiffer', command: repair }]);
    expect(await this.#checkOutage()).toMatchObject([{ state: 'warn' }]);
    expect(await this.measureOutage()).toBeGreaterThan(outageMs / 2);
    edit();
    await this.repair();
    expect(await this.listProblems()).toEqual([]);
    expect(await this.#checkOutage()).toMatchObject([{ state: 'ok' }]);
    expect(await this.measureOutage()).toBe(0);
  }
}

const play = (
  name: DriverName,
  changes: Partial<Plan>,
  story: (scene: Scene, deployment: Deployment) => Promise<void>,
): Promise<void> => {
  const pace = { loadMs: 100, replayMs: 0, stopMs: 100, adminMs: 10 };
  const common = { model: models[name], seed: 1, attester: 'absent', pace, steps: [] } as const;
  return withDeployment({ ...setUp, ...common, ...changes }, async (deployment) => {
    const scene = new Scene(deployment);
    writeGuardFiles(deployment);
    deployment.boot();
    deployment.startSurvey();
    assert(await settle(deployment));
    deployment.missedMs = 0;
    await story(scene, deployment);
    expect([deployment.world.violations, deployment.network.countConflicts()]).toEqual([[], 0]);
  });
};

test('the guard is the signer on two drivers', () => {
  expect(names).toEqual(['cometbft', 'ethereum-signer']);
});

describe.each(names)('%s', (name) => {
  test.each([2, 3] as const)('signs through an outage with %i nodes', (nodes) =>
    play(name, { nodes }, async (scene) => {
      expect(await scene.listProblems()).toEqual([]);
      expect(await scene.measureOutage()).toBe(0);
    }),
  );

  test('stops in an outage if it cannot reach one standby', () =>
    play(name, { nodes: 3 }, async (scene, { peerLink }) => {
      peerLink.cut('cedar', Infinity);
      expect(await scene.measureOutage()).toBeGreaterThan(outageMs / 2);
    }));

  test('a removed node leaves the lists without an edit', () =>
    play(name, { nodes: 3 }, async (scene, { file }) => {
      const options = scene.save();
      expect(await scene.type((context) => removeNodes(context, ['cedar'], options))).toMatchObject(
        { next: expect.stringContaining(repair) as string },
      );
      file.validators[0].nodes.pop();
      await scene.expectRepair();
    }));

  test('a new holder that the other guards do not know is reported', () =>
    play(name, { hasSpare: true }, async (scene, deployment) => {
      await scene.addSpare();
      expect(await scene.listProblems()).toMatchObject([{ code: 'PeersDiffer' }]);
      const options = { kind: 'switchover', to: 'cedar', reason: 'A drill.', wait: true } as const;
      await scene.type((context) => failover(context, validator, options));
      expect(deployment.holder.name).toBe('cedar');
      assert(await settle(deployment));
      await scene.expectRepair(() => writeAllPeers(deployment));
    }));

  test('a wrong public key is reported', () =>
    play(name, {}, async (scene, { holder }) => {
      scene.birch.setPeers([{ id: holder.id, name: 'other' }]);
      scene.birch.restartGuard();
      await scene.expectRepair();
    }));

  test('a change from stop to ask is reported until the guards have it', () =>
    play(name, { policy: 'stop' }, async (scene, deployment) => {
      Object.assign(deployment.file.validators[0]['policy'] ?? {}, { onControlPlaneLoss: 'ask' });
      await scene.apply();
      expect(await scene.listProblems()).toContainEqual(
        expect.objectContaining({ code: 'PeersDiffer' }),
      );
      writeAllPeers(deployment);
      await scene.repair();
      expect([await scene.listProblems(), await scene.measureOutage()]).toEqual([[], 0]);
    }));

  test('a standby is safe to reboot while the holder reaches AWS, and is missed while it is off', () =>
    play(name, {}, async (scene, deployment) => {
      // A new guard reports a promise that it has not given.
      scene.birch.restartGuard();
      expect(await scene.drainBirch()).toMatchObject({ json: { safeToReboot: true } });
      scene.birch.pullPlug();
      await advance(deployment.world, surveyMs);
      expect(await scene.listProblems()).toMatchObject([{ code: 'PeerSilent' }]);
      expect(deployment.missedMs).toBe(0);
    }));

  test('a holder that was lost is missed as a peer until it is removed', () =>
    play(name, { nodes: 3 }, async (scene, deployment) => {
      machineLoss.begin(deployment.holder, deployment);
      await settle(deployment);
      expect(await scene.listProblems()).toMatchObject([
        { code: 'StandbyNotReady' },
        { code: 'PeerSilent' },
      ]);
      const options = { ...scene.save(), gone: true };
      await scene.type((context) => removeNodes(context, ['amber'], options));
      const [entry] = deployment.file.validators;
      Object.assign(entry, { holder: 'birch', nodes: entry.nodes.slice(1) });
      await scene.expectRepair();
    }));

  test('an upgrade of every guard keeps the protection', () =>
    play(name, { nodes: 3 }, async (scene, { machines }) => {
      for (const machine of machines) machine.guardRelease = 'older';
      const options = { skipStack: true, yes: true, wait: '10m' };
      expect(await scene.type((context) => upgrade(context, [], options))).toMatchObject({
        json: { validators: [{ upgraded: ['birch', 'cedar', 'amber'] }] },
      });
      expect([await scene.listProblems(), await scene.measureOutage()]).toEqual([[], 0]);
    }));

  const cuts: Readonly<Record<string, (scene: Scene) => void>> = {
    'is cut off': ({ deployment: { world, holder } }) =>
      world.injectFault(holder.id, 'cutAws', 3_600_000),
    'can only write': ({ deployment: { world, holder } }) =>
      world.injectFault(holder.id, 'cutAwsIn', 3_600_000),
    'is cut off together with its standby': ({ deployment: { world, machines } }) => {
      for (const { id } of machines) world.injectFault(id, 'cutAws', 3_600_000);
    },
  };

  test.each(Object.entries(cuts))('no standby is safe to reboot while the holder %s', (_, cut) =>
    play(name, {}, async (scene, deployment) => {
      cut(scene);
      expect(await scene.drainBirch()).toMatchObject({
        json: { state: 'blocked', safeToReboot: false },
      });
      expect(deployment.missedMs).toBe(0);
      scene.birch.pullPlug();
      await advance(deployment.world, outageMs);
      expect(deployment.missedMs).toBeGreaterThan(outageMs / 2);
    }),
  );

  test('no command stops a guard on whose promises the holder signs', () =>
    play(name, { nodes: 3, hosting: 'latitude' }, async (scene, deployment) => {
      const { birch } = scene;
      const { guard } = birch;
      const options = scene.save();
      birch.guardRelease = 'older';
      deployment.world.injectFault(deployment.holder.id, 'cutAws', 3_600_000);
      const commands: ((context: Context) => Promise<unknown>)[] = [
        (context) => upgrade(context, [], { skipStack: true, yes: true, wait: '1m' }),
        (context) => addNodes(context, ['birch'], options),
        (context) => removeNodes(context, ['birch'], options),
        (context) => fenceTest(context, validator, { node: 'birch', cutPower: true, yes: true }),
      ];
      const results = [];
      for (const command of commands) results.push(await scene.type(command));
      expect(results.slice(1)).toMatchObject(Array(3).fill({ code: 'StillInUse' }));
      expect([birch.guard === guard, deployment.missedMs]).toEqual([true, 0]);
    }));
});
