import * as z from 'zod';
import type { ValidatorConfig } from '../../config/config.ts';
import { nodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import { toOneLine } from '../../safety/text.ts';
import type { Override } from '../plan.ts';
import type { RefusalCode } from './assess-input.ts';

/** A precondition records what was observed, what was required, and whether the request passed. */

export const preconditionVerdicts = ['open', 'closed', 'waived', 'asks'] as const;

const maxTextLength = 300;
const shortText = z.string().overwrite(toOneLine).max(maxTextLength);
export const precondition = z.strictObject({
  /**
   * The precondition's name. The JSON output calls a precondition a `gate`; it is unrelated to the
   * guard's gate.
   */
  gate: z.string().max(40),
  /** The standby that it is about, or null if it is about the request. */
  node: nodeId.nullable(),
  seen: shortText,
  required: shortText,
  /**
   * `open`: passed. `closed`: failed. `waived`: does not apply to this request. `asks`: passed, but
   * needs approval.
   */
  verdict: z.enum(preconditionVerdicts),
});
export type Precondition = z.infer<typeof precondition>;
/** Enough for 19 standbys with nine preconditions each, and for the request itself. */
export const maxPreconditions = 200;

export interface Refusal {
  readonly code: RefusalCode;
  readonly sentence: string;
  readonly next: string;
}
export interface PreconditionResult {
  readonly precondition: Precondition;
  readonly refusal: Refusal | null;
  /** Set if it passes only with an approval. */
  readonly override?: Override;
}

export const truncateField = (text: string): string => text.slice(0, maxTextLength);
export const refuse = (code: RefusalCode, message: string, next: string): Refusal => ({
  code,
  sentence: message,
  next,
});
export const toResult = (
  name: string,
  observed: string,
  required: string,
  refusal: Refusal | null,
): PreconditionResult => ({
  precondition: {
    gate: name,
    node: null,
    seen: truncateField(observed),
    required: truncateField(required),
    verdict: refusal ? 'closed' : 'open',
  },
  refusal,
});
export const waiveIf = (reason: string | null, result: PreconditionResult): PreconditionResult =>
  reason === null
    ? result
    : {
        precondition: {
          ...result.precondition,
          required: `${result.precondition.required} (waived: ${reason})`,
          verdict: 'waived',
        },
        refusal: null,
      };

/** Leaves a failed precondition to the validator's approvers. Without any, it still refuses. */
export const askInstead = (
  { policy }: ValidatorConfig,
  result: PreconditionResult,
  override: Override,
): PreconditionResult =>
  result.refusal && policy.approvers.length > 0
    ? { precondition: { ...result.precondition, verdict: 'asks' }, refusal: null, override }
    : result;

export const refuseRunningClaim = ({ term, claim }: Pick<Lease, 'term' | 'claim'>): Refusal =>
  refuse(
    'ClaimRunning',
    `A failover is already running in term ${term}: ${claim}.`,
    `baton explain ${claim}`,
  );
