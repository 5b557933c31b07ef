import * as z from 'zod';
import { kmsKeyArn } from '../config/kms-key.ts';
import { nodeId, validatorId, type Term } from '../safety/ids.ts';
import { sealed } from '../safety/lease.ts';
import { toOneLine } from '../safety/text.ts';

/**
 * With active-active signing the term never changes. Every key is sealed for term 1, which a
 * custodian is allowed to do.
 */
export const memberTerm = 1 as Term;

/**
 * Active-active signing (`custody: gate`): one item for each node that may sign. Operators write it
 * and the node reads it. The node signs if the item has a sealed key or names one in KMS, and
 * otherwise wipes its key. Safety does not depend on membership: the arbiter decides each
 * signature.
 */
export const member = z
  .strictObject({
    validator: validatorId,
    node: nodeId,
    /** Increases with every change. The node wipes a key from an earlier version. */
    version: z.number().int().min(1),
    /** Null after the node was removed, or if the key is in KMS. */
    sealed: sealed.nullable(),
    /** The KMS key that the node signs with. */
    kmsKey: kmsKeyArn.optional(),
    /** The author and time, for display. */
    by: z.string().overwrite(toOneLine).min(1).max(300),
    atMs: z.number().min(0),
  })
  .refine(
    (item) =>
      item.sealed === null || (item.sealed.node === item.node && item.sealed.term === memberTerm),
    'the key is sealed for another node or term',
  )
  .refine(
    (item) => item.sealed === null || item.kmsKey === undefined,
    'a member cannot have both a sealed key and a key in KMS',
  );
export type Member = z.infer<typeof member>;

/** True if the member has a sealed key or a key in KMS, and may therefore sign. */
export const hasSigningKey = (stored: Member | undefined): boolean =>
  stored !== undefined && (stored.sealed !== null || stored.kmsKey !== undefined);

/** The condition for a change: the stored version, or null if there must be no item. */
export type ExpectedMemberVersion = number | null;

export const nextVersion = (stored: Member | undefined): number => (stored?.version ?? 0) + 1;
