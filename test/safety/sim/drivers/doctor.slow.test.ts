import assert from 'node:assert/strict';
import { expect, test } from 'vitest';
import { doctor } from '../../../../cli/commands/doctor/doctor.ts';
import { explain } from '../../../../cli/commands/explain/explain.ts';
import { status } from '../../../../cli/commands/status/status.ts';
import { fenceTest } from '../../../../cli/operations/fence-test/fence-test.ts';
import { formatNext } from '../../../../core/format.ts';
import { validator } from '../enrolment.ts';
import { robin } from '../operators.ts';
import { advance } from '../unattended.ts';
import type { Deployment } from './deployment.ts';
import { SimEnvironment } from './environment.ts';
import { firstStart } from './events.ts';
import { driverNames, models } from './models.ts';
import { findContradiction, type DoctorJson, type StatusJson } from './obedient/agreement.ts';
import { planEvent, type Setup } from './plan.ts';
import { settle, withDeployment } from './simulate.ts';

const foreverMs = 3_600_000;

const start = (
  name: (typeof driverNames)[number],
  setup: Setup,
  use: (deployment: Deployment, environment: SimEnvironment) => Promise<void>,
): Promise<void> =>
  withDeployment(planEvent(models[name], firstStart, { seed: 1, setup }), async (deployment) => {
    deployment.boot();
    deployment.startSurvey();
    expect(await settle(deployment)).toBe(true);
    await use(deployment, new SimEnvironment(deployment));
  });

const examine = async (environment: SimEnvironment): Promise<DoctorJson> =>
  (await environment.type(robin, (context) => doctor(context, undefined, {}))).json;

const readStatus = async (environment: SimEnvironment): Promise<StatusJson> =>
  (await environment.type(robin, (context) => status(context, validator))).json as StatusJson;

const findRow = ({ findings }: DoctorJson, check: string, node: string | null = null) =>
  findings.find((row) => row.check === check && row.node === node);

const showStatus = `baton status ${validator}`;

test.each(driverNames)('%s: the doctor finds no failure in a healthy deployment', (name) =>
  start(name, 'approve', async (_, environment) => {
    await environment.type(robin, (context) => fenceTest(context, validator, {}));
    const { findings } = await examine(environment);
    expect(findings.filter(({ state }) => ['fail', 'unknown'].includes(state))).toEqual([]);
  }),
);

test.each(['cometbft', 'solana'] as const)(
  "%s: a holder that signs without AWS gets the status's advice, and no drill",
  (name) =>
    start(name, 'approve', async ({ world, holder }, environment) => {
      world.injectFault(holder.id, 'cutAws', foreverMs);
      // The status needs a survey to see the silence, so the doctor's first run is ahead of it.
      const early = await examine(environment);
      await advance(world, 180_000);
      const shown = await readStatus(environment);
      const late = await examine(environment);
      expect(findContradiction(shown, late)).toBeNull();
      const [{ text, command } = assert.fail()] = shown.validators[0]?.remarks ?? [];
      for (const examined of [early, late]) {
        expect(findRow(examined, 'guard', holder.name)).toMatchObject({
          state: 'fail',
          sentence: text,
          ...(command !== null && { next: command }),
        });
        expect(findRow(examined, 'drill')?.next).toBe(showStatus);
      }
    }),
);

test('the doctor does not work against a failover, or against the quarantine after it', () =>
  start('cometbft', 'auto', async (deployment, environment) => {
    const { world, holder } = deployment;
    holder.crash('it is lost');
    holder.stopReportMs = 60_000;
    await advance(world, 120_000, () => world.lease().phase === 'FENCING');
    await advance(world, 5_000);
    const during = await examine(environment);
    expect(world.lease().phase).toBe('FENCING');
    for (const check of ['guard', 'machine']) {
      expect(findRow(during, check, holder.name)?.next, check).toBe(showStatus);
    }
    expect(findRow(during, 'status')?.next).toBe(`baton explain ${world.lease().claim}`);

    await advance(world, 300_000, () => world.lease().phase === 'HELD');
    await advance(world, 30_000);
    const after = await examine(environment);
    expect(findRow(after, 'failover')).toMatchObject({ state: 'fail', next: showStatus });
  }));

test('explain drops the advice of an outage once the validator signs again', () =>
  start('cometbft', 'approve', async (deployment, environment) => {
    const { world, holder, approvers } = deployment;
    const listSteps = async (): Promise<string[]> => {
      const { lines } = await environment.type(robin, (context) => explain(context, validator));
      return lines.filter((line) => line.startsWith(formatNext('')));
    };
    approvers.splice(0, 1, 'denier');
    holder.systemd.stop();
    await advance(world, 180_000);
    expect(await listSteps()).toEqual([expect.stringContaining(`baton failover ${validator}`)]);
    holder.systemd.start();
    expect(await settle(deployment)).toBe(true);
    expect(await listSteps()).toEqual([]);
  }));
