import assert from 'node:assert/strict';
import { approve, runAction } from '../../../support/life-cycle/actions.ts';
import type { Life } from '../../../support/life-cycle/life.ts';
import type { Deployment } from './deployment.ts';
import type { OwnStep } from './set-up.ts';

/** A routine change keeps the holder, and takes no term but the one that is approved for it. */
export const runOwnStep = async (
  { machines, operator }: Deployment,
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
  const holder = machines.find((machine) => machine.name === life.holder) ?? assert.fail();
  const outcome = await runAction(life, name, () =>
    make({ machines, holder, typeAndApprove, addFault }),
  );
  const term = await readTerm();
  if (term !== expectedTerm) addFault(`the term is ${term}, not ${expectedTerm}`);
  return { ...outcome, faults: [...outcome.faults, ...faults] };
};
