import type { ChainConfig } from '../../../core/config/config.ts';
import type { DiscoveredUnit, Discovery } from '../../../core/guard/discovery.ts';

/** Which units have the validator's key, by the public keys that their machines show. */

/** Empty on NEAR and Polkadot, where only the chain knows them. */
export const listConfiguredKeys = ({ publicKey, publicKeys, identity }: ChainConfig): string[] =>
  [publicKey, publicKeys, identity].flat().filter((key) => typeof key === 'string');

export const listUnitsWithKey = ({ units }: Discovery, chain: ChainConfig): DiscoveredUnit[] => {
  const configured = new Set(listConfiguredKeys(chain));
  // Any session keys count on Polkadot, so they cannot tell one validator's unit from another's.
  if (chain.kind === 'polkadot' && units.length > 1) return [];
  return units.filter(({ publicKeys }) =>
    publicKeys?.some((key) => configured.size === 0 || configured.has(key)),
  );
};

/** Undefined unless exactly one running unit has the key. With a remote signer, none has. */
export const findSigner = (
  findings: ReadonlyMap<string, Discovery>,
  chain: ChainConfig,
): { readonly node: string; readonly unit: DiscoveredUnit } | undefined => {
  const running = [...findings]
    .flatMap(([node, found]) => listUnitsWithKey(found, chain).map((unit) => ({ node, unit })))
    .filter(({ unit }) => unit.isRunning);
  return running.length === 1 ? running[0] : undefined;
};

/** An Ethereum client signs with all its keys, so they can only move together. */
export const listUnlistedKeys = (
  unit: DiscoveredUnit | undefined,
  chain: ChainConfig,
): string[] => {
  if (chain.kind !== 'ethereum') return [];
  const configured = new Set(listConfiguredKeys(chain));
  return unit?.publicKeys?.filter((key) => !configured.has(key)) ?? [];
};
