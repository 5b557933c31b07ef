import {
  ListGrantsCommand,
  RevokeGrantCommand,
  type GrantListEntry,
  type KMSClient,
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

export class Grants {
  readonly #client: KMSClient;
  readonly #keyId: string;

  constructor(options: KeysOptions) {
    this.#client = options.client;
    this.#keyId = options.keyId;
  }

  /** Omits the grants that Baton did not create. */
  async list(signal: AbortSignal): Promise<Grant[]> {
    const grants: Grant[] = [];
    let marker: string | undefined;
    do {
      const { Grants: page = [], NextMarker } = await this.#client.send(
        new ListGrantsCommand({ KeyId: this.#keyId, Limit: 100, Marker: marker }),
        withSignal(signal),
      );
      grants.push(...page.flatMap((entry) => parseGrant(entry) ?? []));
      marker = NextMarker;
    } while (marker !== undefined);
    return grants;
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
