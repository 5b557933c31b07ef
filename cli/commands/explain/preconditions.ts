import { z } from 'zod';
import { getNodeName, type Named } from '../../../core/config/node-names.ts';
import { findStateExits, type WorkflowEvent } from '../../../core/failover/history.ts';
import {
  precondition,
  maxPreconditions,
  type Precondition,
} from '../../../core/failover/assess/check-result.ts';
import { tryParseJson } from '../../../core/parse.ts';

/** Formats the preconditions that Assess checked. */

const withPreconditions = z.looseObject({ gates: z.array(precondition).max(maxPreconditions) });

/**
 * The preconditions of the last Assess in a history. Null if none has finished, or an older version
 * ran it.
 */
export const findPreconditions = (events: readonly WorkflowEvent[]): Precondition[] | null =>
  tryParseJson(withPreconditions, findStateExits(events, 'Assess').at(-1)?.output)?.gates ?? null;

/** Shows what was observed and what was required. */
export const formatPrecondition = (
  { gate, node, seen, required }: Omit<Precondition, 'verdict'>,
  named: Named,
): string => {
  const subject = node === null ? gate : `${gate} ${getNodeName(named, node)}`;
  return `${subject}: ${seen}${seen === required ? '' : `; required: ${required}`}`;
};

export const verdictLabels = {
  open: 'ok',
  closed: 'FAILS',
  waived: 'waived',
  asks: 'asks',
} as const;

/** Lists each precondition with its verdict, in the order in which they are checked. */
export const formatPreconditions = (
  preconditions: readonly Precondition[],
  named: Named,
): string[] =>
  preconditions.map(
    (entry) => `  ${verdictLabels[entry.verdict].padEnd(8)}${formatPrecondition(entry, named)}`,
  );
