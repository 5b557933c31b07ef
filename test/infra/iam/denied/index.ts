import { functions } from './functions.ts';
import { gate } from './gate.ts';
import { keys } from './keys.ts';
import type { Denied } from './names.ts';
import { nodes } from './nodes.ts';
import { others } from './others.ts';
import { operators } from './operators.ts';
import { selfTest } from './self-test.ts';

/** Calls that must be denied, grouped by caller. */
export const tables: Readonly<Record<string, readonly Denied[]>> = {
  nodes,
  gate,
  functions,
  keys,
  people: operators,
  others,
  'self-test': selfTest,
};
export const denied: readonly Denied[] = Object.values(tables).flat();
