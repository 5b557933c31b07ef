import { getChain } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { durationMs } from '../../core/safety/time.ts';
import type { Context } from './context.ts';

/** Verifies a validator's own KMS key before anything depends on it. */

const readMs = durationMs(10_000);

/**
 * In base64. A chain without a public key cannot use a KMS key, and no key matches the string that
 * it gets.
 */
export const getExpectedPublicKey = (config: ValidatorConfig): string =>
  String(getChain(config).getPublicKey(config.chain));

/**
 * Does nothing for a sealed key.
 * @throws BatonError KeyInvalid if it is not the validator's key, or KeyServiceFailed if KMS does
 * not respond.
 */
export const checkKmsKey = async (
  { kmsKeys, clock }: Pick<Context, 'kmsKeys' | 'clock'>,
  config: ValidatorConfig,
): Promise<void> => {
  if (config.kmsKey !== undefined) {
    await kmsKeys.check(config.kmsKey, getExpectedPublicKey(config), clock.timeout(readMs));
  }
};
