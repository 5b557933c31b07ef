import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../context.ts';
import { diffFile, type Changes, type DiffOptions } from '../plan/changes.ts';

/** What is left of a plan after the wait for a validator's silence, during which it is down. */

export const isPlanCurrent = (
  context: Context,
  file: string,
  options: DiffOptions,
  { id }: Changes,
): Promise<boolean> =>
  diffFile(context, file, options).then(
    (current) => current.id === id,
    (error: unknown) => {
      // The file may be half edited. A table that does not respond fails the next read too.
      if (error instanceof BatonError) return false;
      throw error;
    },
  );

/** The hashes of what the table has for the validator. */
export const readOwnHashes = async (
  { records }: Context,
  { id }: ValidatorConfig,
): Promise<string> => {
  const stored = await Promise.all([records.readConfig(id), records.monitored.read(id)]);
  return stored.map((item) => item?.hash).join();
};

/**
 * The plan for this validator alone, as the operator has confirmed it.
 * @throws BatonError PlanChanged if its own stored configuration has changed since.
 */
export const narrowPlan = async (
  context: Context,
  file: string,
  { config, hashes }: { readonly config: ValidatorConfig; readonly hashes: string },
): Promise<Changes> => {
  const plan = await diffFile(context, file, { config });
  const isSame = (await readOwnHashes(context, config)) === hashes;
  if (isSame && plan.changes[0]?.kind === 'enrol') return plan;
  const message = `someone else changed ${config.id} in the stack during the wait; nothing was written`;
  throw new BatonError('PlanChanged', message, { fix: 'Run the same command again.' });
};
