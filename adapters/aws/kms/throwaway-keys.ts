import {
  DecryptCommand,
  GenerateDataKeyCommand,
  RetireGrantCommand,
  type KMSClient,
  type RetireGrantRequest,
} from '@aws-sdk/client-kms';
import type { NodeId, Term, ValidatorId } from '../../../core/safety/ids.ts';
import { isGrantGone, listGrants } from './grants.ts';
import { Keys, releaseContext, type KeysOptions } from './keys.ts';
import { withSignal } from '../signal.ts';

/** The KMS calls that only the self-test makes. Errors are the SDK's own. */

const maxPages = 20;

export class ThrowawayKeys extends Keys {
  readonly #client: KMSClient;
  /** The self-test's role. It receives the grants, and may retire them. */
  readonly principal: string;

  constructor(options: KeysOptions & { readonly principal: string }) {
    super(options);
    this.#client = options.client;
    this.principal = options.principal;
  }

  /**
   * Encrypts a fresh data key for this term, and tries to decrypt it with the grant of another. The
   * ciphertext is valid, so only the grant's constraint can make KMS refuse.
   */
  async canOpenTerm(
    request: { validator: ValidatorId; node: NodeId; term: Term; grantToken: string },
    signal?: AbortSignal,
  ): Promise<boolean> {
    const target = {
      KeyId: this.keyId,
      EncryptionContext: releaseContext(request.validator, request.node, request.term),
    };
    const { CiphertextBlob } = await this.#client.send(
      new GenerateDataKeyCommand({ ...target, KeySpec: 'AES_256' }),
      withSignal(signal),
    );
    try {
      await this.#client.send(
        new DecryptCommand({ ...target, CiphertextBlob, GrantTokens: [request.grantToken] }),
        withSignal(signal),
      );
      return true;
    } catch (error) {
      if ((error as Error).name === 'AccessDeniedException') return false;
      throw error;
    }
  }

  /** The grants to the self-test's role. One that is only seconds old may be missing. */
  async listGrants(signal?: AbortSignal): Promise<{ id: string; validator: string }[]> {
    const filter = { KeyId: this.keyId, GranteePrincipal: this.principal, maxPages };
    const entries = await listGrants(this.#client, filter, signal);
    return entries.map(({ GrantId = '', Constraints }) => ({
      id: GrantId,
      validator: Constraints?.EncryptionContextEquals?.['validator'] ?? '',
    }));
  }

  /**
   * Needs no permission, because the grant names the self-test's role as its retiring principal.
   * RevokeGrant could not be limited to these grants.
   */
  async retire(grant: { id: string } | { token: string }, signal?: AbortSignal): Promise<void> {
    const request: RetireGrantRequest =
      'id' in grant ? { KeyId: this.keyId, GrantId: grant.id } : { GrantToken: grant.token };
    try {
      await this.#client.send(new RetireGrantCommand(request), withSignal(signal));
    } catch (error) {
      if (!isGrantGone(error)) throw error;
    }
  }
}
