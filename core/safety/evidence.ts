import * as z from 'zod';
import { nodeId, term } from './ids.ts';
import { toOneLine } from './text.ts';
import { watermark } from './watermark.ts';

export const evidenceKinds = [
  'relinquished',
  'stopped',
  'powered-off',
  'lapsed',
  'attested',
] as const;
export type EvidenceKind = (typeof evidenceKinds)[number];

/** The proof that `node` cannot sign. It is valid only in `term`. */
export const evidence = z.strictObject({
  kind: z.enum(evidenceKinds),
  node: nodeId,
  term,
  /** The source: the guard, an SSM command id, EC2, or an approver's ARN. */
  by: z.string().min(1).max(2_048),
  /** The recorder's wall clock, for display only. */
  atMs: z.number().int().min(0),
  /** A one-line description, for operators. */
  how: z.string().overwrite(toOneLine).min(1).max(1_000),
  /** The exact last duty that the node signed, if the proof includes it. */
  watermark: watermark.optional(),
});
export type Evidence = z.infer<typeof evidence>;
