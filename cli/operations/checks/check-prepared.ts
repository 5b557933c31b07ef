import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { Context } from '../context.ts';
import { checkValidators } from './check-nodes.ts';
import type { Finding } from './finding.ts';
import { observe } from './read.ts';

/**
 * The checks of `baton doctor` that need no key or lease, for validators that are not enrolled. The
 * configurations need not be stored.
 */
export const checkPrepared = async (
  context: Context,
  configs: readonly ValidatorConfig[],
): Promise<Finding[]> => {
  const subjects = configs.map((config) => ({ validator: config.id, prepared: config }));
  const caller = await observe(context.whoAmI());
  return (await checkValidators(context, subjects, { caller })).findings;
};
