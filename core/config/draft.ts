import { isRecord } from './chain-rules.ts';

/**
 * In a draft of validators.yaml a node may lack `id` and `principal`: `baton node add` writes them.
 */

const noId = 'mi-000000000000';
const noPrincipal = 'arn:aws:iam::000000000000:role/not-added-';

export const hasId = ({ id }: { readonly id: string }): boolean => !id.startsWith(noId);
export const hasPrincipal = ({ principal }: { readonly principal: string }): boolean =>
  !principal.startsWith(noPrincipal);

const nodesOf = (validator: unknown): unknown[] =>
  isRecord(validator) && Array.isArray(validator['nodes']) ? validator['nodes'] : [];

export const isDraft = (validator: unknown): boolean =>
  nodesOf(validator).some((node) => isRecord(node) && !('id' in node && 'principal' in node));

/**
 * With stand-ins for what is missing, so that everything else can be checked. They are never
 * stored.
 */
export const withStandIns = (validator: unknown): unknown => {
  if (!isRecord(validator) || !isDraft(validator)) return validator;
  const nodes = nodesOf(validator).map((node, index) =>
    isRecord(node) ? { id: `${noId}${index}`, principal: `${noPrincipal}${index}`, ...node } : node,
  );
  return { ...validator, nodes };
};
