import { describeKeys } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { listKeys } from '../seal/chain-keys.ts';
import { fail, ok, type Diagnosis, type Finding } from './finding.ts';

const formatEnd = ({ id, custody }: ValidatorConfig): string =>
  custody === 'gate'
    ? `Remove the key from one of them. To end ${id} altogether, follow docs/advanced.md#leave-active-active.`
    : `baton retire ${id} --stop   (or the other one)`;

const findSharedKey = (configs: readonly ValidatorConfig[]): Diagnosis => {
  const owners = new Map<string, ValidatorConfig>();
  for (const config of configs) {
    for (const key of listKeys(config)) {
      const other = owners.get(key.name);
      if (other !== undefined) {
        return fail(
          `${other.id} and ${config.id} share ${describeKeys([key])}, so both can sign with it.`,
          formatEnd(other),
        );
      }
      owners.set(key.name, config);
    }
  }
  return ok('No two validators share a key.');
};

/**
 * Earlier releases enrolled one key under two ids.
 * @param configs the whole fleet. An active-active validator counts until it is retired.
 */
export const checkSharedKeys = (configs: readonly ValidatorConfig[]): Finding => ({
  check: 'shared-keys',
  validator: null,
  node: null,
  ...findSharedKey(configs),
});
