import assert from 'node:assert/strict';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { ArbiterStore } from '../../../adapters/aws/stores/arbiter.ts';
import { protectJson } from '../../../cli/commands/protect/json.ts';
import { protect } from '../../../cli/commands/protect/protect.ts';
import { apply } from '../../../cli/operations/apply/apply.ts';
import type { Context } from '../../../cli/operations/context.ts';
import { gate } from '../../../cli/operations/gate/gate.ts';
import { createSilentOutput } from '../../../cli/operations/sandbox/enrol.ts';
import { seal } from '../../../cli/operations/seal/seal.ts';
import type { SshHost } from '../../../cli/operations/ssh/host.ts';
import { hasSigningKey, type Member } from '../../../core/guard/member.ts';
import type { Deployment } from '../../safety/sim/drivers/deployment.ts';
import { SimEnvironment } from '../../safety/sim/drivers/environment.ts';
import { firstStart } from '../../safety/sim/drivers/events.ts';
import { memberModels } from '../../safety/sim/drivers/models.ts';
import type { DriverModel } from '../../safety/sim/drivers/network.ts';
import { planEvent } from '../../safety/sim/drivers/plan.ts';
import { listViolations, withDeployment } from '../../safety/sim/drivers/simulate.ts';
import { validator } from '../../safety/sim/enrolment.ts';
import { jo } from '../../safety/sim/operators.ts';
import { advance } from '../../safety/sim/unattended.ts';
import { ParameterStore } from '../../support/aws/parameter-store.ts';
import { createHealthyStack } from '../../support/cli/healthy-stack.ts';
import { waitForSigners } from '../../support/life-cycle/check.ts';
import { restoreListenersAfterTest } from './protect-disturbed/terminal.ts';

/**
 * `baton protect` with custody gate, from the stop on, with each chain's real probe and member
 * driver. protect-disturbed.test.ts runs the phases before the stop.
 */

const everyNode = ['amber', 'birch', 'cedar'];
const limitMs = 3_600_000;

/** The installer reports that the hand-over has begun, and then that it has succeeded. */
const connect = (destination: string): SshHost => ({
  destination,
  run: async () => Buffer.from('0'),
});

class Scene {
  readonly deployment: Deployment;
  readonly environment: SimEnvironment;
  /** Every change of a membership, such as `+amber` or `-amber`. */
  readonly changes: string[] = [];
  onChange = (_change: string): void => undefined;
  /** Ends the running command, as SIGKILL does. */
  kill = (): void => undefined;
  #file = '';

  constructor(deployment: Deployment) {
    this.deployment = deployment;
    this.environment = new SimEnvironment(deployment);
    deployment.world.writeListeners.push(({ pk }) => this.#onWrite(pk));
  }

  #onWrite(pk: string): void {
    const { machines, world } = this.deployment;
    const machine = machines.find(({ id }) => pk === `member#${validator}#${id}`);
    if (!machine) return;
    const member = unmarshall(world.table.items.get(pk) ?? {}) as Member;
    const change = `${hasSigningKey(member) ? '+' : '-'}${machine.name}`;
    this.changes.push(change);
    this.onChange(change);
  }

  async prepareAndStop(): Promise<void> {
    const { environment, deployment } = this;
    const { network, machines } = deployment;
    const [amber = assert.fail()] = machines;
    await environment.watch();
    const file = environment.write('validators.yaml', JSON.stringify(deployment.file));
    const keyFile = environment.write('key', network.keyFile ?? network.key);
    await environment.type(jo, (context) => apply(context, file, { yes: true, prepare: true }));
    await environment.type(jo, (context) => seal(context, validator, keyFile, {}));
    amber.systemd.stop();
    await environment.eventually(() => assert(!amber.systemd.isRunning));
    amber.reinstall({ hasOwnKey: false });
    this.#file = file;
  }

  /** @returns undefined if the command was killed. */
  async protect() {
    const { world } = this.deployment;
    const proc = world.operators.newProcess();
    this.kill = () => proc.kill();
    const lines: string[] = [];
    const progress = (line: string): void => void lines.push(line);
    const context: Context = {
      ...world.operators.createContext(jo, proc),
      output: { ...createSilentOutput(progress), progress },
      stackReader: createHealthyStack(),
      secrets: new ParameterStore().secrets(),
    };
    const running = protect(context, validator, { file: this.#file }, connect);
    let hasEnded = false;
    void Promise.allSettled([running]).then(() => (hasEnded = true));
    // Virtual time stands still while the doctor reads a real file.
    world.scheduler.fileUsers += 1;
    await advance(world, limitMs, () => hasEnded || proc.dead);
    world.scheduler.fileUsers -= 1;
    if (proc.dead) return undefined;
    assert(hasEnded, lines.at(-1));
    const { json, exitCode, lines: last } = await running;
    expect([...lines, ...last].join('\n')).not.toMatch(
      /baton (switchover|failover|lower-floor|fence-test|retire|gate close)/,
    );
    const { phases } = protectJson.parse(json);
    return { exitCode, pausedAt: phases.find(({ done }) => !done)?.name, phases };
  }

  async cause(event: 'cut power' | 'restore power', ...nodes: string[]): Promise<void> {
    for (const node of nodes) await this.environment.cause(event, node);
  }
}

const withScene = (model: DriverModel, use: (scene: Scene) => Promise<void>): Promise<void> => {
  restoreListenersAfterTest();
  const plan = planEvent(model, firstStart, { seed: 1, setup: 'unanswered' });
  const settings = { arrangement: 'active-active', policy: 'stop', hasOldFiles: true } as const;
  return withDeployment({ ...plan, ...settings }, async (deployment) => {
    const scene = new Scene(deployment);
    await scene.prepareAndStop();
    await use(scene);
    expect(listViolations(deployment)).toEqual([]);
  });
};

describe.each(Object.entries(memberModels))('%s', (_, model) => {
  test('the others sign while amber is out, all sign at the end, and a second run changes nothing', () =>
    withScene(model, async (scene) => {
      const { deployment, environment, changes } = scene;
      const missedMs: number[] = [];
      scene.onChange = () => void missedMs.push(deployment.missedMs);
      const result = await scene.protect();
      expect(result).toMatchObject({ pausedAt: undefined });
      expect(result?.phases.filter(({ skipped }) => skipped)).toMatchObject([{ name: 'fences' }]);
      expect(changes.slice(3)).toEqual(['-amber', '+amber']);
      await waitForSigners(environment, everyNode);
      // On Ethereum, two slots of each epoch have no key of this set, and count as missed.
      const [outMs = NaN, backMs = NaN] = missedMs.slice(3);
      const beforeMs = deployment.missedMs;
      await advance(deployment.world, model.keyDutyMs ?? model.dutyMs);
      expect(backMs - outMs).toBeLessThanOrEqual(deployment.missedMs - beforeMs);
      expect(await scene.protect()).toMatchObject({ pausedAt: undefined });
      expect(changes).toHaveLength(5);
    }));

  test.each([
    ['the first member is added', 1],
    ['amber is taken out', 4],
    ['amber is added again', 5],
  ])('killed when %s, the next run finishes', (_point, count) =>
    withScene(model, async (scene) => {
      scene.onChange = () => scene.changes.length === count && scene.kill();
      expect(await scene.protect()).toBeUndefined();
      expect(await scene.protect()).toMatchObject({ pausedAt: undefined });
      // Only a test that had not passed yet is repeated.
      expect(scene.changes.filter((change) => change === '-amber')).toHaveLength(
        count === 4 ? 2 : 1,
      );
      await waitForSigners(scene.environment, everyNode);
    }),
  );

  test('if one write of the enrolment is lost, the next run finishes', () =>
    withScene(model, async (scene) => {
      const lost = { outcome: 'unknown', cause: new Error('timeout') } as const;
      const open = vi.spyOn(ArbiterStore.prototype, 'open').mockResolvedValueOnce(lost);
      onTestFinished(() => open.mockRestore());
      await expect(scene.protect()).rejects.toMatchObject({ code: 'LeaseUnreachable' });
      expect(await scene.protect()).toMatchObject({ pausedAt: undefined });
      await waitForSigners(scene.environment, everyNode);
    }));

  test('if the others stop while amber is out, amber signs again, and the test is repeated', () =>
    withScene(model, async (scene) => {
      scene.onChange = (change) =>
        change === '-amber' && void scene.cause('cut power', 'birch', 'cedar');
      expect(await scene.protect()).toMatchObject({ exitCode: 6, pausedAt: 'take-out' });
      await waitForSigners(scene.environment, ['amber']);
      scene.onChange = () => undefined;
      // Their last reports still say that they sign.
      expect(await scene.protect()).toMatchObject({ exitCode: 7, pausedAt: 'take-out' });
      expect(scene.changes.slice(3)).toEqual(['-amber', '+amber']);
      await scene.cause('restore power', 'birch', 'cedar');
      await waitForSigners(scene.environment, everyNode);
      expect(await scene.protect()).toMatchObject({ pausedAt: undefined });
      expect(scene.changes).toHaveLength(7);
    }));

  test('a member that an operator has removed stays out, and a closed arbiter is refused', () =>
    withScene(model, async (scene) => {
      const { environment, changes } = scene;
      await scene.protect();
      await environment.setMember('remove', 'amber');
      expect(await scene.protect()).toMatchObject({ pausedAt: undefined });
      expect(changes.slice(5)).toEqual(['-amber']);
      const close = { subcommand: 'close', validator, node: undefined };
      await environment.type(jo, (context) => gate(context, close, { yes: true }));
      await expect(scene.protect()).rejects.toMatchObject({ code: 'ArbiterClosed' });
    }));
});
