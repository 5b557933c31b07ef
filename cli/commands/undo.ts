import type { Retirement } from '../../aws/past-configs.ts';
import { registry } from '../../chains/registry.ts';
import { checkValidator } from '../../core/config/check.ts';
import { BatonError } from '../../core/errors.ts';
import { configOf, type Context, parseValidator, requireYes } from '../context.ts';
import type { Answer } from '../output.ts';
import { changeLines, changeOf } from '../plan/changes.ts';
import { writeOver } from './apply.ts';

const bringBack = async (context: Context, retired: Retirement, yes: boolean): Promise<Answer> => {
  const { id } = retired.config;
  const refused = new BatonError('ValidatorRetired', `the key of ${id} went to another stack`, {
    fix: 'Run it there. To come back, see docs/retire.md.',
  });
  if (retired.carriedTo !== undefined) throw refused;
  await requireYes(
    context,
    yes,
    `Baton may release the key of ${id} again. Is it true that no signer outside this stack has used it since?`,
  );
  // The list first: if the second write fails, the same command goes on.
  await context.records.writeFleet([id]);
  if (!(await context.records.past.bringBack(retired))) {
    throw new BatonError('PlanChanged', `somebody changed ${id} in the meantime`, {
      fix: `baton status ${id}`,
    });
  }
  return {
    lines: [`${id} is watched again.`, `  next: baton doctor ${id}`],
    json: { validator: id, undone: 'retire' },
  };
};

/**
 * Brings back the configuration before the last change, under the checks of `apply`. A second undo
 * brings back the change.
 */
export const undo = async (
  context: Context,
  name: string,
  { yes }: { readonly yes: boolean },
): Promise<Answer> => {
  const validator = parseValidator(name);
  const { past } = context.records;
  const retired = await past.retirement(validator);
  if (retired) return bringBack(context, retired, yes);
  const { hash } = await configOf(context, validator);
  const before = await past.before(validator, hash);
  if (!before) {
    throw new BatonError('NothingToUndo', `no earlier configuration of ${validator} is kept`, {
      fix: 'Edit the file, then: baton apply validators.yaml',
    });
  }
  const { change } = await changeOf(context, checkValidator(before, registry));
  for (const line of changeLines(change)) context.output.progress(line);
  await requireYes(context, yes, 'Write this?');
  await writeOver(context, { ...change, over: hash });
  return {
    lines: [
      `${validator} has its earlier configuration again.`,
      '  Change validators.yaml back too, or the next apply repeats the change.',
    ],
    json: { validator, undone: 'apply' },
  };
};
