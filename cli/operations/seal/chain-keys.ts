import {
  hasKeySet,
  isDaemon,
  listDaemonKeys,
  toChainKeys,
  type ChainKey,
} from '../../../core/admission/keys.ts';
import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { getChain } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';

export const listKeys = (config: ValidatorConfig, vault?: Vault): ChainKey[] =>
  isDaemon(config)
    ? listDaemonKeys(config, vault?.publicKey)
    : toChainKeys(config, getChain(config).listKeys(config.chain));

export const listPublicKeys = (config: ValidatorConfig): string[] =>
  listKeys(config).flatMap(({ publicKey }) => publicKey ?? []);

/** The removed keys that are still in a box, which the validator's nodes could open. */
export const listBoxedKeys = (config: ValidatorConfig, vault: Vault | undefined): ChainKey[] =>
  (vault?.batches?.removed ?? []).flatMap((key) =>
    listKeys({ ...config, chain: { ...config.chain, publicKeys: [key] } }),
  );

/** An `apply` has stored this configuration, but not yet its set of keys. */
export const isKeySetStale = (config: ValidatorConfig, vault: Vault | undefined): boolean =>
  hasKeySet(config) &&
  vault?.publicKey !== undefined &&
  vault.publicKey !== getChain(config).getPublicKey(config.chain);
