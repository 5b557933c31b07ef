import {
  ListGrantsCommand,
  RevokeGrantCommand,
  type GrantListEntry,
  type KMSClient,
  type ListGrantsRequest,
} from '@aws-sdk/client-kms';
import * as z from 'zod';
import { term, validatorId, type Term, type ValidatorId } from '../../../core/safety/ids.ts';
import { withSignal } from '../signal.ts';
import type { KeysOptions } from './keys.ts';

/** The grants that releases have created on the custody key. Errors are the SDK's own. */

export interface Grant {
  readonly id: string;
  readonly validator: ValidatorId;
  readonly term: Term;
}

const releaseGrant = z.object({
  GrantId: z.string(),
  Name: z.string().regex(/^baton-[a-f0-9]{40}$/),
  Constraints: z.object({
    EncryptionContextEquals: z.object({
      validator: validatorId,
      term: z.string().transform(Number).pipe(term),
    }),
  }),
});

const parseGrant = (entry: GrantListEntry): Grant | undefined => {
  const { data } = releaseGrant.safeParse(entry);
  return data && { id: data.GrantId, ...data.Constraints.EncryptionContextEquals };
};

/** The list may still show a grant that has just been deleted. */
export const isGrantGone = (error: unknown): boolean =>
  ['NotFoundException', 'InvalidGrantIdException'].includes((error as Error).name);

export const listGrants = async (
  client: KMSClient,
  { maxPages = Infinity, ...filter }: ListGrantsRequest & { readonly maxPages?: number },
  signal: AbortSignal | undefined,
): Promise<GrantListEntry[]> => {
  const entries: GrantListEntry[] = [];
  let marker: string | undefined;
  for (let pages = 0; pages < maxPages; pages += 1) {
    const { Grants: page = [], NextMarker } = await client.send(
      new ListGrantsCommand({ ...filter, Limit: 100, Marker: marker }),
      withSignal(signal),
    );
    entries.push(...page);
    marker = NextMarker;
    if (marker === undefined) break;
  }
  return entries;
};

export class Grants {
  readonly #client: KMSClient;
  readonly #keyId: string;

  constructor(options: KeysOptions) {
    this.#client = options.client;
    this.#keyId = options.keyId;
  }

  /** Omits the grants that Baton did not create. */
  async list(signal: AbortSignal): Promise<Grant[]> {
    const entries = await listGrants(this.#client, { KeyId: this.#keyId }, signal);
    return entries.flatMap((entry) => parseGrant(entry) ?? []);
  }

  /** RetireGrant would not do, because a node's grant names no principal that may retire it. */
  async revoke({ id }: Grant, signal: AbortSignal): Promise<void> {
    const command = new RevokeGrantCommand({ KeyId: this.#keyId, GrantId: id });
    try {
      await this.#client.send(command, withSignal(signal));
    } catch (error) {
      if (!isGrantGone(error)) throw error;
    }
  }
}
