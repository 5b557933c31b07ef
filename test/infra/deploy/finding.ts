import { isTree, type Tree } from '../../../local/template/read.ts';

/**
 * A problem that a check found: a stable code, a location and a message. Checks are pure, and
 * return all their findings.
 */
export interface Finding {
  readonly code: string;
  readonly at: string;
  readonly message: string;
}

/** Formats a value for a message. */
export const formatValue = (value: unknown): string =>
  typeof value === 'string' ? value : (JSON.stringify(value) ?? 'nothing');

export const finding = (code: string, at: string, message: string): Finding => ({
  code,
  at,
  message,
});

/** Only the code and location, which is what tests compare. */
export const listCodes = (findings: readonly Finding[]): string[] =>
  findings.map(({ code, at }) => `${code} ${at}`);

export class CheckFailed extends Error {
  readonly findings: readonly Finding[];

  constructor(findings: readonly Finding[]) {
    super(findings.map(({ code, at, message }) => `${code} ${at}: ${message}`).join('\n'));
    this.name = 'CheckFailed';
    this.findings = findings;
  }
}

/** @throws CheckFailed that names every finding. */
export const requireNone = (findings: readonly Finding[]): void => {
  if (findings.length > 0) throw new CheckFailed(findings);
};

export { isTree, type Tree };

/** Returns an empty map for anything that is not a map, so a missing section has no members. */
export const treeAt = (value: unknown, ...path: readonly string[]): Tree => {
  let here = value;
  for (const step of path) here = isTree(here) ? here[step] : undefined;
  return isTree(here) ? here : {};
};

/** Visits every leaf and every map of a tree, with its path. */
export const walk = (
  value: unknown,
  visit: (value: unknown, path: readonly string[]) => void,
  path: readonly string[] = [],
): void => {
  visit(value, path);
  if (Array.isArray(value)) {
    value.forEach((item, index) => walk(item, visit, [...path, String(index)]));
  } else if (isTree(value)) {
    for (const [key, item] of Object.entries(value)) walk(item, visit, [...path, key]);
  }
};
