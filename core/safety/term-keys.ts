import * as z from 'zod';
import { term, type Term } from './ids.ts';
import { sealed, type Lease, type Sealed } from './lease.ts';
import { watermark } from './watermark.ts';

/** Which keys a guard uses while they change. See docs/contributing/design.md#routine-changes. */

/** The fields of `chain` in a guard's file that name public keys. */
export const keyFields = z.object({
  publicKey: z.string().optional(),
  publicKeys: z.array(z.string()).optional(),
  identity: z.string().optional(),
});
export type KeyFields = z.infer<typeof keyFields>;

/** The only fields of a guard's file that the table can override. */
export const identity = keyFields.extend({ chainId: z.string().optional() });
export type Identity = z.infer<typeof identity>;

/** The order of a list of keys means nothing. */
const toText = ({ publicKeys = [], ...rest }: Identity): string =>
  JSON.stringify([identity.parse(rest), publicKeys.toSorted()]);

export const isSameIdentity = (a: Identity, b: Identity): boolean => toText(a) === toText(b);

/**
 * The keys that one node receives with a term, or with a version of its membership. It is written
 * before the lease, so nothing in it can be opened without the lease.
 */
export const termKeys = z.strictObject({
  term: z.number().int().min(1),
  /** Ties it to the lease: see `parseLeaseBox`. */
  id: z.string(),
  /** Its data key is in the lease. */
  box: sealed.shape.box,
  /** Their data keys are encrypted once more, with the secret in the lease. */
  further: z.array(sealed.pick({ box: true, dataKey: true })),
  keys: keyFields,
});
export type TermKeys = z.infer<typeof termKeys>;

/** A lease with such a box still costs one read unit. */
export const maxInlineBoxLength = 2_000;

/** Marks a hash in place of a box. It is no character of base64. */
export const hashPrefix = '@';

/** `sealed.box` is a box, `@HASH` or `@HASH.SECRET`, because the lease cannot gain a field. */
export const parseLeaseBox = ({ box }: Pick<Sealed, 'box'>): { id: string; secret: string } => {
  const [id = box, secret = ''] = box.split('.');
  return { id, secret };
};

export interface ReleasedKey {
  readonly term: number;
  readonly sealed: Sealed;
}

/** A release that failed may have stored other keys for the same term. */
export const belongsTo = (stored: TermKeys, released: ReleasedKey): boolean =>
  stored.term === released.term && stored.id === parseLeaseBox(released.sealed).id;

/** Only its next term changes a holder's keys. */
export const followPublished = (
  current: Identity,
  published: Identity,
  { isHolder }: { readonly isHolder: boolean },
): Identity => ({ ...current, ...published, ...(isHolder && keyFields.parse(current)) });

/** The `handover` of a term in place: no other node has had the key since the term `from`. */
export const continuation = z.object({
  continues: z.strictObject({
    from: term,
    /** What the keys have signed outside Baton. */
    imported: watermark.optional(),
  }),
});
export type Continuation = z.infer<typeof continuation>['continues'];

/** A gap between the terms may hide a release in a table that has since been restored. */
export const findContinuedTerm = (lease: Lease): Term | null =>
  lease.phase === 'FENCING' && lease.term === lease.releasedTerm + 1 ? lease.releasedTerm : null;

/**
 * Whether a signer's own history of a key is complete, so that it needs no starting watermark.
 * @param recorded the last term that this disk's history was opened in; null if it may be stale.
 */
export const mayContinue = (
  { from }: Continuation,
  current: Term,
  recorded: Term | null,
): boolean => recorded === from || recorded === current;
