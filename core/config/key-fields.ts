import { hashJson } from '../canonical.ts';
import { keyFields, type KeyFields } from '../safety/term-keys.ts';
import type { ValidatorConfig } from './config.ts';

/** The validator as if it had these keys. It gains no field that only a guard's file has. */
export const withKeys = (config: ValidatorConfig, keys: KeyFields): ValidatorConfig => {
  const named = Object.entries(keys).filter(([field]) => field in config.chain);
  return { ...config, chain: { ...config.chain, ...Object.fromEntries(named) } };
};

/** The same for two configurations that differ only in their keys. */
export const hashWithoutKeys = (config: ValidatorConfig): string => {
  const chain = Object.entries(config.chain).filter(([field]) => !(field in keyFields.shape));
  return hashJson({ ...config, chain: Object.fromEntries(chain) });
};
