import { isRecord } from './chain-rules.ts';

/**
 * In a draft of validators.yaml a node may lack `id` and `principal`: `baton node add` writes them.
 */

const placeholderId = 'mi-000000000000';
const placeholderPrincipal = 'arn:aws:iam::000000000000:role/not-added-';

export const hasId = ({ id }: { readonly id: string }): boolean => !id.startsWith(placeholderId);
export const hasPrincipal = ({ principal }: { readonly principal: string }): boolean =>
  !principal.startsWith(placeholderPrincipal);

const listNodes = (validator: unknown): unknown[] =>
  isRecord(validator) && Array.isArray(validator['nodes']) ? validator['nodes'] : [];

export const isDraft = (validator: unknown): boolean =>
  listNodes(validator).some((node) => isRecord(node) && !('id' in node && 'principal' in node));

/**
 * Fills in placeholders for the missing fields, so that everything else can be validated. They are
 * never stored.
 */
export const fillPlaceholders = (validator: unknown): unknown => {
  if (!isRecord(validator) || !isDraft(validator)) return validator;
  const nodes = listNodes(validator).map((node, index) =>
    isRecord(node)
      ? { id: `${placeholderId}${index}`, principal: `${placeholderPrincipal}${index}`, ...node }
      : node,
  );
  return { ...validator, nodes };
};
