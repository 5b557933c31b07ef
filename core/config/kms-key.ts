import * as z from 'zod';

/**
 * For active-active signing: a validator key that signs inside AWS KMS and never leaves it.
 *
 * Only a single-Region key ARN is accepted. An alias can be pointed at another key. A multi-Region
 * key (mrk-…) has replicas with their own key policies, so no single policy would show who may
 * sign.
 */
export const kmsKeyArn = z
  .string()
  .regex(
    /^arn:aws[a-z-]*:kms:[a-z]{2}(?:-[a-z]+){1,2}-\d:\d{12}:key\/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}$/,
    'expected the ARN of a KMS key of one Region (no alias, no mrk- key)',
  )
  .brand<'KmsKeyArn'>();
export type KmsKeyArn = z.infer<typeof kmsKeyArn>;

/** The key signs only in its own Region. */
export const getKeyRegion = (arn: KmsKeyArn): string => String(arn.split(':')[3]);

/** What KMS reports about an enabled key. */
export interface KmsKeyInfo {
  readonly spec: string;
  readonly usage: string;
  /** The raw 32 bytes in base64, or null if it is not an Ed25519 key. */
  readonly publicKey: string | null;
}

export const kmsKeySpec = 'ECC_NIST_EDWARDS25519';
export const kmsKeyUsage = 'SIGN_VERIFY';

/**
 * Returns why this key cannot sign for the validator, or null if it can.
 * @param publicKey the validator's public key, in base64.
 */
export const checkKmsKey = (
  { spec, usage, publicKey: actual }: KmsKeyInfo,
  publicKey: string,
): string | null => {
  if (spec !== kmsKeySpec) return `its KeySpec is ${spec}, expected ${kmsKeySpec}`;
  if (usage !== kmsKeyUsage) return `its KeyUsage is ${usage}, expected ${kmsKeyUsage}`;
  if (actual !== publicKey) {
    return `its public key is ${String(actual)}, the validator’s is ${publicKey}`;
  }
  return null;
};
