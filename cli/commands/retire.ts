import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { readLast } from '../arbiter-lanes.ts';
import { configOf, type Context, parseValidator, requireYes } from '../context.ts';
import type { Answer } from '../output.ts';

const requireAtRest = async (context: Context, config: ValidatorConfig): Promise<void> => {
  const { id } = config;
  if (config.custody === 'gate' && (await readLast(context, config))?.phase === 'open') {
    throw new BatonError('StillInUse', `the arbiter of ${id} is open`, {
      fix: `baton gate close ${id}`,
    });
  }
  const lease = await context.lease.read(id);
  if (lease && lease.phase !== 'HELD' && (await context.workflow.isRunning(lease.claim))) {
    throw new BatonError('StillInUse', `${lease.claim} is moving ${id}`, {
      fix: `Wait for it to end: baton status ${id}`,
    });
  }
};

/**
 * Takes a validator out of the fleet. Its lease and its sealed key stay: a term never starts anew,
 * and no key is lost.
 */
export const retire = async (
  context: Context,
  name: string,
  { yes }: { readonly yes: boolean },
): Promise<Answer> => {
  const validator = parseValidator(name);
  const { records } = context;
  if (!(await records.past.retirement(validator))) {
    const { config, hash } = await configOf(context, validator);
    await requireYes(
      context,
      yes,
      `Baton will neither watch nor move ${validator}. Type ${validator} to retire it:`,
      validator,
    );
    await requireAtRest(context, config);
    if (
      !(await records.past.retire(
        { config, by: await context.whoAmI(), atMs: context.clock.epochMs() },
        hash,
      ))
    ) {
      throw new BatonError(
        'PlanChanged',
        `somebody changed ${validator} in the meantime; nothing was written`,
        { fix: `baton retire ${validator}` },
      );
    }
  }
  await records.dropFromFleet(validator);
  return {
    lines: [
      `${validator} is retired. A node that signs for it keeps signing until you remove that node.`,
      `  next: baton node remove --all --validator ${validator}`,
      '  Then take it out of validators.yaml, and close any page about it that is still open.',
    ],
    json: { validator, retired: true },
  };
};
