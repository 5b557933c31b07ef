import assert from 'node:assert/strict';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { LeaseStore } from '../../../../adapters/aws/stores/lease.ts';
import { validatorId } from '../../../../core/safety/ids.ts';
import type { Watermark } from '../../../../core/safety/watermark.ts';
import { operatorArns } from '../../../../local/cloud.ts';
import { region } from '../../../../local/deployment.ts';
import { expectMove, runAction, runStep } from '../../../support/life-cycle/actions.ts';
import { runControl } from '../../../support/life-cycle/check.ts';
import { beginLife, type Life } from '../../../support/life-cycle/life.ts';
import { listSteps, systemdSteps, type StepName } from '../../../support/life-cycle/steps.ts';
import { changeToActiveActive, planChange } from './checklists.ts';
import type { Deployment } from './deployment.ts';
import { startMachines } from './enter.ts';
import { toEnvironment } from './environment.ts';
import type { Machine } from './machine.ts';
import { runOwnStep } from './own-step.ts';
import type { ObservedStep } from './set-up.ts';

/** Leads a row through its steps on the rig. */

interface Step {
  readonly name: ObservedStep['name'];
  readonly run: () => ReturnType<typeof runAction>;
}

const planSteps = (deployment: Deployment, life: Life): Step[] => {
  const { arrangement, isFake, setUp, terminal } = deployment;
  const listOwn = (next: StepName): Step[] =>
    (setUp.ownSteps ?? [])
      .filter(({ before = 'crash once' }) => before === next)
      .map((step) => ({ name: step.name, run: () => runOwnStep(deployment, life, step) }));
  const steps = (isFake ? systemdSteps : listSteps(arrangement)).flatMap((name): Step[] => [
    ...listOwn(name),
    { name, run: () => runStep(life, name) },
  ]);
  if (!terminal) return steps;
  // At a terminal, one command hands over and switches over, or takes a member out and back in.
  const hasMembers = arrangement === 'active-active';
  const name = 'protect at the terminal';
  const protect = (): Promise<void> => {
    life.stage = 'protected';
    if (hasMembers) life.signers = life.environment.nodes;
    else expectMove(life);
    return terminal.protect();
  };
  const merged: Step = { name, run: () => runAction(life, name, protect) };
  return steps
    .filter((step) => hasMembers || step.name !== 'switch over')
    .map((step) => (step.name === 'hand over' ? merged : step));
};

const readWatermark = async ({ station, setUp }: Deployment): Promise<Watermark> => {
  const { cloud } = station.aws;
  const client = new DynamoDBClient({
    region,
    endpoint: cloud.endpoints['AWS_ENDPOINT_URL_DYNAMODB'] ?? assert.fail('no table'),
    credentials: cloud.credentials(operatorArns.custodian),
  });
  const leases = new LeaseStore({ client, table: cloud.deployment.table });
  const lease = await leases.read(validatorId.parse(setUp.validator));
  return lease?.watermark ?? assert.fail('the lease has no watermark');
};

/** @returns the faults that do not keep the later steps from running. */
const takeSteps = async (deployment: Deployment, life: Life, steps: Step[]): Promise<string[]> => {
  const { station, setUp, machines, log } = deployment;
  const getHolder = (): Machine =>
    machines.find(({ name }) => name === life.holder) ?? assert.fail();
  const faults: string[] = [];
  const addFault = (fault: string): void => {
    log(`FAULT ${fault}`);
    faults.push(fault);
  };
  for (const { name, run } of steps) {
    log(`STEP ${name}`);
    const take = async (): Promise<Machine> => {
      const outcome = await run();
      for (const { subject, message } of outcome.messages) log(`MESSAGE ${subject}\n${message}`);
      log(`COST ${outcome.cost}`);
      for (const fault of outcome.faults) addFault(fault);
      return getHolder();
    };
    if (setUp.observe && name !== 'watch' && name !== 'go back') {
      const step = { name, machines, holder: getHolder(), take };
      const found = await setUp.observe({
        ...step,
        readWatermark: () => readWatermark(deployment),
      });
      for (const fault of found) addFault(`${name}: ${fault}`);
    } else await take();
    assert.deepEqual([...station.aws.court.refused], [], 'a policy has refused a call');
  }
  return faults;
};

const endLife = async (deployment: Deployment, life: Life, steps: Step[]): Promise<string[]> => {
  const { operator, log } = deployment;
  const faults = await takeSteps(deployment, life, steps);
  log('STEP control');
  await runControl(life);
  return [...faults, ...operator.missingLines.map((line) => `not printed: ${line}`)];
};

/** @returns the faults. */
export const live = (deployment: Deployment): Promise<string[]> => {
  const life = beginLife(deployment.arrangement, toEnvironment(deployment));
  return endLife(deployment, life, planSteps(deployment, life));
};

/** Two protected nodes become three members, which then leave Baton. @returns the faults. */
export const liveThroughChange = async (deployment: Deployment): Promise<string[]> => {
  const before = beginLife(deployment.arrangement, toEnvironment(deployment));
  const steps = planSteps(deployment, before);
  const untilProtected = steps.slice(0, steps.findIndex(({ name }) => name === 'switch back') + 1);
  const faults = await takeSteps(deployment, before, untilProtected);

  await startMachines(deployment, deployment.spares);
  const changed = planChange(deployment);
  const environment = toEnvironment(changed);
  const { arrangement } = changed;
  const life: Life = { ...before, arrangement, environment, signers: environment.nodes };
  const name = 'change to active-active';
  const rest: Step[] = [
    { name, run: () => runAction(life, name, () => changeToActiveActive(changed)) },
    { name: 'go back', run: () => runStep(life, 'go back') },
  ];
  return [...faults, ...(await endLife(changed, life, rest))];
};
