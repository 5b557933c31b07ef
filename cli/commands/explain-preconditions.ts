import { z } from 'zod';
import { exitsOf, type WorkflowEvent } from '../../core/failover/history.ts';
import {
  precondition,
  mostPreconditions,
  type Precondition,
} from '../../core/failover/precondition.ts';
import { jsonBy } from '../../core/parse.ts';

/** What Assess looked at, for people. */

const withPreconditions = z.looseObject({ gates: z.array(precondition).max(mostPreconditions) });

/**
 * The preconditions of the last Assess in a history; null when none has answered, or an older
 * version did.
 */
export const preconditionsIn = (events: readonly WorkflowEvent[]): Precondition[] | null =>
  jsonBy(withPreconditions, exitsOf(events, 'Assess').at(-1)?.output)?.gates ?? null;

/** One precondition: what was seen, and what was required. */
export const preconditionLine = (
  { gate, seen, required }: Pick<Precondition, 'gate' | 'seen' | 'required'>,
  node: string,
): string =>
  `${[gate, node].filter((part) => part !== '').join(' ')}: ${seen}${seen === required ? '' : `; required: ${required}`}`;

export const marks = { open: 'ok', closed: 'FAILS', waived: 'waived', asks: 'asks' } as const;

/** Each precondition with its verdict, in the order in which they refuse. */
export const preconditionLines = (preconditions: readonly Precondition[]): string[] =>
  preconditions.map(
    (one) => `  ${marks[one.verdict].padEnd(8)}${preconditionLine(one, one.node ?? '')}`,
  );
