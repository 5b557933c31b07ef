import { evaluateAccess } from './ask.ts';
import { denied } from './denied/index.ts';
import { toAccessRequest, stacks } from './denied/names.ts';
import { listPermissions, findUnusedPermissions } from './permissions.ts';
import { record, stacksForCalls } from './record.ts';
import { unseen } from './unseen.ts';

/** Runs all policy checks and counts them, for `npm run check:deploy`. */

export interface PolicyCounts {
  /** Recorded calls that are allowed. */
  readonly allowed: number;
  /** Forbidden calls that are denied. */
  readonly denied: number;
  /** Individual permissions in the policies. */
  readonly permissions: number;
  /** A message for each failed check. */
  readonly wrong: readonly string[];
}

export const countPolicies = async (seeds: number): Promise<PolicyCounts> => {
  const recorder = await record(seeds);
  const [evaluated, decrypts] = [await recorder.answers(), await recorder.decrypts()];
  const refused = evaluated.filter(({ allowed }) => !allowed);
  const open: string[] = [];
  for (const item of denied) {
    if ((await evaluateAccess(stacks[item.in ?? 'home'], toAccessRequest(item))).allowed)
      open.push(item.why);
  }
  const { home } = stacksForCalls();
  const idle = findUnusedPermissions(home, evaluated).filter(
    (permission) => !Object.keys(unseen).some((begin) => permission.startsWith(begin)),
  );
  const keys = decrypts.filter(({ granted, allowed }) => !granted || allowed);
  return {
    allowed: evaluated.length - refused.length,
    denied: denied.length - open.length,
    permissions: listPermissions(home).length,
    wrong: [
      ...refused.map(
        ({ who, question: request }) =>
          `${who} is denied ${request.action} on ${request.resource}, which it calls`,
      ),
      ...open.map((why) => `allowed: ${why}`),
      ...idle.map((item) => `no call needs ${item}`),
      ...keys.map(() => 'a node decrypts otherwise than by a grant of its own term'),
    ],
  };
};
