import type { ObstacleCode } from '../../../core/problems/obstacles/obstacle.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { listObstacles } from '../../../core/problems/obstacles.ts';
import type { Context } from '../context.ts';
import { diagnose, type Finding } from './finding.ts';
import { observe } from './read.ts';

/** The obstacles that only the stack checks. The doctor has a fresher check of each of the others. */
const remedies: Partial<Record<ObstacleCode, string>> = {
  ReleaseRefused:
    'Repair the sealed key, the key policy or the node. The next rehearsal is within an hour.',
  RehearsalOverdue: 'Enable RehearsalSchedule, and read the log of the function release-key.',
  NoApprover: 'See docs/guides/people.md',
  ClientOutdated: 'Upgrade the client on that node.',
  CheckFailed: 'Read the log of the function survey.',
};

const check = 'survey';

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
    listObstacles({ validator, obstacles: notes.value.get(validator)?.obstacles }).flatMap(
      ({ code, node, blocks, text }) => {
        const remedy = remedies[code];
        if (remedy === undefined) return [];
        return { check, validator, node, ...diagnose(blocks ? 'fail' : 'warn', text, remedy) };
      },
    ),
  );
};
