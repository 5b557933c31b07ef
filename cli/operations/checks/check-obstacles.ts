import { type ProblemCode, problemKinds } from '../../../core/problems/kinds.ts';
import { isObstacleCode, describeObstacle } from '../../../core/problems/obstacles/kinds.ts';
import type { TrackedProblem } from '../../../core/problems/survey-notes.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Context } from '../context.ts';
import { diagnose, type Diagnosis, type Finding } from './finding.ts';
import { observe } from './read.ts';

/** The obstacles that only the stack checks. The doctor has a fresher check of each of the others. */
const remedies: Partial<Record<ProblemCode, string>> = {
  ReleaseRefused:
    'Repair the sealed key, the key policy or the node. The next rehearsal is within an hour.',
  RehearsalOverdue: 'Enable RehearsalSchedule, and read the log of the function release-key.',
  NoApprover: 'See docs/guides/people.md',
  ApproversUnchecked:
    "Allow iam:ListUsers, iam:ListRoles and iam:GetGroup in the stack's permissions boundary, or check the approvers yourself.",
  ClientOutdated: 'Upgrade the client on that node.',
  CheckFailed: 'Read the log of the function survey.',
};

const check = 'survey';

const diagnoseProblem = (validator: ValidatorId, problem: TrackedProblem): Diagnosis | null => {
  const { code } = problem;
  const remedy = remedies[code];
  if (remedy === undefined) return null;
  if (!isObstacleCode(code)) {
    return diagnose(
      'unchecked',
      problemKinds[code].advise?.(validator, problem).text ?? code,
      remedy,
    );
  }
  const { blocks, text } = describeObstacle(validator, { ...problem, code });
  return diagnose(blocks ? 'fail' : 'warn', text, remedy);
};

export const checkObstacles = async (
  { records }: Pick<Context, 'records'>,
  validators: readonly ValidatorId[],
  signal: AbortSignal,
): Promise<Finding[]> => {
  const notes = await observe(records.journal.readSurvey(validators, signal));
  if (!('value' in notes)) {
    const diagnosis = diagnose('unchecked', 'The last survey cannot be read.', 'baton status');
    return [{ check, validator: null, node: null, ...diagnosis }];
  }
  return validators.flatMap((validator) =>
    (notes.value.get(validator)?.problems ?? []).flatMap((problem) => {
      const diagnosis = problem.sent && diagnoseProblem(validator, problem);
      return diagnosis ? [{ check, validator, node: problem.node ?? null, ...diagnosis }] : [];
    }),
  );
};
