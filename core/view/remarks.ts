import type { VerdictState } from '../watch/verdict.ts';

/** undefined */

/**
 * What is known of the validator's signatures. `unknown` is a word of its own: nobody looked, or
 * nobody could tell.
 */
export type ShownHealth = VerdictState | 'unknown';

/**
 * `act`: a person must do something. `look`: something is not as it should be. `note`: it is so by
 * intention.
 */
export type Level = 'act' | 'look' | 'note' | 'calm';
export const levels = ['act', 'look', 'note', 'calm'] as const satisfies readonly Level[];

export interface Remark {
  readonly level: Exclude<Level, 'calm'>;
  readonly text: string;
  /** What to type, or null when there is nothing to type. */
  readonly command: string | null;
}
