import {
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
