import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import { hasId, hasPrincipal } from '../../../core/config/draft.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Context } from '../context.ts';

/** A node that has been added has an id, a role, and a guard that has reported. */
const isAdded = async (
  { records }: Context,
  validator: ValidatorId,
  node: NodeConfig,
): Promise<boolean> =>
  hasId(node) && hasPrincipal(node) && (await records.readReport(validator, node.id)) !== undefined;

/** @param assumeAdded decides for a node whose report cannot be read. Without it, that is an error. */
export const listNodesToAdd = async (
  context: Context,
  { id, nodes }: ValidatorConfig,
  assumeAdded?: (error: unknown) => boolean,
): Promise<string[]> => {
  const names: string[] = [];
  for (const node of nodes) {
    if (!(await isAdded(context, id, node).catch(assumeAdded))) names.push(node.name);
  }
  return names;
};
