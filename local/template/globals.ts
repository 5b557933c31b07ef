import { isTree, type Tree } from './read.ts';

/** The Globals section of SAM. */

const sections: Readonly<Record<string, string>> = {
  Function: 'AWS::Serverless::Function',
  HttpApi: 'AWS::Serverless::HttpApi',
  StateMachine: 'AWS::Serverless::StateMachine',
};

const isFunctionCall = (value: Tree): boolean =>
  Object.keys(value).some((key) => key === 'Ref' || key.startsWith('Fn::'));

/** Merges as SAM does: maps are merged, lists are concatenated, and everything else is replaced. */
const merge = (common: unknown, own: unknown): unknown => {
  if (Array.isArray(common) && Array.isArray(own)) {
    return [...(common as unknown[]), ...(own as unknown[])];
  }
  if (!isTree(common) || !isTree(own) || isFunctionCall(common) || isFunctionCall(own)) return own;
  const entries = Object.entries(own).map(
    ([key, value]) => [key, key in common ? merge(common[key], value) : value] as const,
  );
  return { ...common, ...Object.fromEntries(entries) };
};

/** A resource's properties, merged with the globals of its type. */
export const withGlobals = (globals: Tree, type: unknown, own: Tree): unknown => {
  const section = Object.entries(sections).find(([, sectionType]) => sectionType === type)?.[0];
  return section === undefined ? own : merge(globals[section] ?? {}, own);
};

export const globalSections = Object.keys(sections);
