import assert from 'node:assert/strict';
import { approve, runAction } from '../../../support/life-cycle/actions.ts';
import { statusPauseMs, waitForSigners } from '../../../support/life-cycle/check.ts';
import type { Life } from '../../../support/life-cycle/life.ts';
import type { Deployment } from './deployment.ts';
import type { OwnStep, StepSite } from './set-up.ts';

/** Such a step keeps the holder, and takes no term but the one that is approved for it. */
export const runOwnStep = async (
  { machines, operator, setUp }: Deployment,
  life: Life,
  { name, make }: OwnStep,
): ReturnType<typeof runAction> => {
  const readTerm = async (): Promise<number> =>
    (await life.environment.readStatus()).validators[0]?.lease?.term ?? assert.fail('no lease');
  const faults: string[] = [];
  const addFault = (fault: string): void => void faults.push(`${name}: ${fault}`);
  let expectedTerm = await readTerm();
  const typeAndApprove = (line: string): Promise<unknown> => {
    // TakeTerm and Reinstate each raise it.
    expectedTerm += 2;
    return Promise.all([operator.type(line), approve(life)]);
  };
  const whilePaused: StepSite['whilePaused'] = async (event) => {
    const { environment, signers } = life;
    await operator.type(`baton pause ${setUp.validator} --reason "a test"`);
    await event();
    await waitForSigners(environment, signers);
    await environment.eventually(async () => {
      assert.equal((await environment.readStatus()).validators[0]?.health, 'healthy');
    }, statusPauseMs);
    await operator.type(`baton resume ${setUp.validator}`);
  };
  const holder = machines.find((machine) => machine.name === life.holder) ?? assert.fail();
  const outcome = await runAction(life, name, () =>
    make({ machines, holder, typeAndApprove, whilePaused, addFault }),
  );
  const term = await readTerm();
  if (term !== expectedTerm) addFault(`the term is ${term}, not ${expectedTerm}`);
  return { ...outcome, faults: [...outcome.faults, ...faults] };
};
