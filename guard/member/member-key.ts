import { signingKms, type ClientOptions } from '../../adapters/aws/clients.ts';
import { KmsKey } from '../../adapters/aws/kms/kms-key.ts';
import type { MemberKey } from '../../chains/interface/node/member-driver.ts';
import { getKeyRegion } from '../../core/config/kms-key.ts';
import { BatonError } from '../../core/errors.ts';
import type { Member } from '../../core/guard/member.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { IdentityFollower } from '../aws/identity-follower.ts';

/**
 * The key that an active-active member signs with: the one sealed for it, or the KMS key that its
 * membership names.
 */

export interface MemberKeyOptions {
  readonly config: { readonly validator: ValidatorId };
  readonly keys: Pick<IdentityFollower, 'open'>;
  /**
   * The validator's public key, from the guard's configuration. Null if KMS does not support the
   * chain's keys.
   */
  readonly publicKey: string | null;
  readonly caller?: Pick<ClientOptions, 'credentials'>;
  readonly clientFor?: typeof signingKms;
}

/**
 * The returned function throws BatonError KeyMissing, KeyInvalid or KeyServiceFailed. The member
 * then signs nothing, and reports why.
 */
export const createMemberKeyOpener =
  ({ config, keys, publicKey, caller, clientFor = signingKms }: MemberKeyOptions) =>
  async ({ sealed, kmsKey, version }: Member, signal: AbortSignal): Promise<MemberKey> => {
    const { validator } = config;
    if (sealed !== null) return keys.open({ sealed, term: version }, signal);
    if (kmsKey === undefined || publicKey === null) {
      throw new BatonError(
        'KeyMissing',
        `${validator}: this node has neither a sealed key nor a key in KMS`,
        {
          fix: `baton gate show ${validator}`,
        },
      );
    }
    const key = new KmsKey({
      client: clientFor({ region: getKeyRegion(kmsKey), ...caller }),
      arn: kmsKey,
      publicKey,
    });
    await key.check(signal);
    return key;
  };
