import assert from 'node:assert/strict';
import { appendFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { runStep } from '../../../support/life-cycle/actions.ts';
import { runControl } from '../../../support/life-cycle/check.ts';
import { beginLife } from '../../../support/life-cycle/life.ts';
import type { RowName } from '../../../support/life-cycle/rows.ts';
import { listSteps } from '../../../support/life-cycle/steps.ts';
import { reportAndExit } from '../isolate.ts';
import { startDeployment, type Deployment } from './deployment.ts';
import { toEnvironment } from './environment.ts';
import { runOwnStep } from './own-step.ts';

/** One row of the life cycle. `runIsolated` starts it, so its servers and machines end with it. */

const text = { type: 'string', default: '' } as const;
const { values } = parseArgs({
  options: { row: text, dir: text, rootfs: text, group: text, installation: text },
});
process.env['TMPDIR'] = values.dir;

const log = (line: string): void => {
  appendFileSync(join(values.dir, 'story'), `[${process.uptime().toFixed(0)}] ${line}\n`);
};

/** @returns the faults that do not keep the later steps from running. */
const live = async (deployment: Deployment): Promise<string[]> => {
  const { arrangement, operator, station, setUp } = deployment;
  const life = beginLife(arrangement, toEnvironment(deployment));
  const faults: string[] = [];
  const changes = (setUp.ownSteps ?? []).map((change) => ({
    name: change.name,
    run: () => runOwnStep(deployment, life, change),
  }));
  const steps = listSteps(arrangement).flatMap((name) => [
    ...(name === 'crash once' ? changes : []),
    { name, run: () => runStep(life, name) },
  ]);
  for (const { name, run } of steps) {
    log(`STEP ${name}`);
    const outcome = await run();
    for (const { subject, message } of outcome.messages) log(`MESSAGE ${subject}\n${message}`);
    for (const fault of outcome.faults) log(`FAULT ${fault}`);
    faults.push(...outcome.faults);
    assert.deepEqual([...station.aws.court.refused], [], 'a policy has refused a call');
  }
  log('STEP control');
  await runControl(life);
  return [...faults, ...operator.missingLines.map((line) => `not printed: ${line}`)];
};

const main = async (): Promise<string[]> => {
  const deployment = await startDeployment(values.row as RowName, values, log);
  try {
    return await live(deployment);
  } finally {
    for (const machine of deployment.machines) {
      writeFileSync(join(values.dir, `${machine.name}.journal`), await machine.journal());
    }
  }
};

await reportAndExit(values.dir, main());
