import type { NodeConfig } from '../../../core/config/config.ts';
import { hasId, hasPrincipal } from '../../../core/config/draft.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Context } from '../context.ts';

/** A node that has been added has an id, a role, and a guard that has reported. */
export const isAdded = async (
  { records }: Context,
  validator: ValidatorId,
  node: NodeConfig,
): Promise<boolean> =>
  hasId(node) && hasPrincipal(node) && (await records.readReport(validator, node.id)) !== undefined;
