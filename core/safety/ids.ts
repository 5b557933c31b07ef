import * as z from 'zod';

/**
 * Identifiers that cross process boundaries. All are safe to use in shell words, DynamoDB keys, IAM
 * resources and execution names.
 */

export const validatorId = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]{0,39}$/, 'expected 1–40 of a–z, 0–9 and -')
  .brand<'ValidatorId'>();
/** One signing identity. */
export type ValidatorId = z.infer<typeof validatorId>;

export const nodeId = z
  .string()
  .regex(
    /^m?i-[a-f0-9]{8,17}$/,
    'expected an EC2 instance id (i-…) or an SSM managed node id (mi-…)',
  )
  .brand<'NodeId'>();
/**
 * Identifies a machine: `i-…` or `mi-…`. The lease stores this id instead of the node's name, so
 * that a configuration change can never point a fence at another machine.
 */
export type NodeId = z.infer<typeof nodeId>;

export const term = z.number().int().min(1).max(Number.MAX_SAFE_INTEGER).brand<'Term'>();
/** The fencing token. It only increases. */
export type Term = z.infer<typeof term>;

export const executionName = z
  .string()
  .regex(/^[A-Za-z0-9_.-]{1,80}$/, 'expected 1–80 of A–Z, a–z, 0–9, _, . and -')
  .brand<'ExecutionName'>();
/** The name of a Step Functions execution. Each term is owned by one. */
export type ExecutionName = z.infer<typeof executionName>;

export const attemptId = z.string().min(1).max(200).brand<'AttemptId'>();
/** The idempotency key of a write: every retry of that write uses the same id. */
export type AttemptId = z.infer<typeof attemptId>;

export const batchId = z
  .string()
  .regex(/^[a-f0-9]{12}$/, 'expected 12 hexadecimal digits')
  .brand<'BatchId'>();
/** Identifies a list of moves. An approval is bound to the list's hash, not to this id. */
export type BatchId = z.infer<typeof batchId>;

export const nextTerm = (current: Term): Term => (current + 1) as Term;
