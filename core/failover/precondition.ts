import * as z from 'zod';
import { nodeId } from '../safety/ids.ts';
import { oneLine } from '../safety/text.ts';
import type { RefusalCode } from './assess-input.ts';

/** One precondition: what was seen, what was required, and whether it let the request through. */

export const preconditionVerdicts = ['open', 'closed', 'waived', 'asks'] as const;

const longest = 300;
const words = z.string().overwrite(oneLine).max(longest);
export const precondition = z.strictObject({
  /** Its name. Outputs that programs read call a precondition a gate. */
  gate: z.string().max(40),
  /** Which standby it is about; null when it is about the request. */
  node: nodeId.nullable(),
  seen: words,
  required: words,
  /** `waived`: not asked of this request. `asks`: open, and people are asked. */
  verdict: z.enum(preconditionVerdicts),
});
export type Precondition = z.infer<typeof precondition>;
/** Of 19 standbys with nine preconditions each, and the request itself. */
export const mostPreconditions = 200;

export interface Refusal {
  readonly code: RefusalCode;
  readonly sentence: string;
  readonly next: string;
}
export interface JudgedPrecondition {
  readonly precondition: Precondition;
  readonly refusal: Refusal | null;
}

export const bounded = (text: string): string => text.slice(0, longest);
export const refuse = (code: RefusalCode, sentence: string, next: string): Refusal => ({
  code,
  sentence,
  next,
});
export const judge = (
  name: string,
  seen: string,
  required: string,
  refusal: Refusal | null,
): JudgedPrecondition => ({
  precondition: {
    gate: name,
    node: null,
    seen: bounded(seen),
    required: bounded(required),
    verdict: refusal ? 'closed' : 'open',
  },
  refusal,
});
export const waivedFor = (
  reason: string | null,
  { precondition, refusal }: JudgedPrecondition,
): JudgedPrecondition =>
  reason === null
    ? { precondition, refusal }
    : {
        precondition: {
          ...precondition,
          required: `${precondition.required} (waived: ${reason})`,
          verdict: 'waived',
        },
        refusal: null,
      };
