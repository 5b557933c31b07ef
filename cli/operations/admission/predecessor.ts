import { areSameKeys } from '../../../core/admission/plan.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { isEnded } from '../../../core/safety/lease.ts';
import type { Context } from '../context.ts';
import { listKeys } from '../seal/chain-keys.ts';
import { listOwnKeyNodes } from './handed-over.ts';
import { indexKeys } from './owners.ts';

/**
 * A change to active-active enrols the keys under a new id. Their former id, the predecessor, signs
 * under its lease until the new one has passed every check, and only then does an operator stop it.
 */

export const hasStopped = async (
  { records, lease }: Context,
  id: ValidatorId,
): Promise<boolean> => {
  const stored = await lease.read(id);
  return stored !== undefined && isEnded(stored) && !!(await records.past.retirement(id));
};

/** @returns the validator that has exactly these keys under a lease, or had them last. */
export const findPredecessor = async (
  context: Context,
  config: ValidatorConfig,
): Promise<ValidatorId | undefined> => {
  // A node with its own key is handed over in the usual way, whichever id had the key before.
  if (config.custody !== 'gate' || (await listOwnKeyNodes(context, config)).length > 0) {
    return undefined;
  }
  const { records } = context;
  const keys = listKeys(config);
  const { current } = await indexKeys(context);
  for (const id of new Set(keys.flatMap(({ name }) => current.get(name) ?? []))) {
    const retired = await records.past.retirement(id);
    const owner = (retired ?? (await records.readConfig(id)))?.config;
    if (owner?.custody !== 'release' || !areSameKeys(listKeys(owner), keys)) continue;
    // An earlier run may have been interrupted after it had claimed the keys for this id.
    if (retired?.carriedTo === undefined || retired.carriedTo === config.id) return id;
  }
  return undefined;
};
