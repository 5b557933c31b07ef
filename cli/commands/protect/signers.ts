import type { ChainConfig } from '../../../core/config/config.ts';
import type { DiscoveredUnit, Discovery } from '../../../core/guard/discovery.ts';

/** Which units have the validator's key, by the public keys that their machines show. */

/** Empty on NEAR and Polkadot, where only the chain knows them. */
export const listConfiguredKeys = ({ publicKey, publicKeys, identity }: ChainConfig): string[] =>
  [publicKey, publicKeys, identity].flat().filter((key) => typeof key === 'string');

/** Those that load the key from a file, or say that they run with it. */
export const listUnitsWithKey = ({ units }: Discovery, chain: ChainConfig): DiscoveredUnit[] => {
  const configured = new Set(listConfiguredKeys(chain));
  // Any session keys count on Polkadot, so they cannot tell one validator's unit from another's.
  if (chain.kind === 'polkadot' && units.length > 1) return [];
  return units.filter(({ publicKeys, runsAs }) =>
    [publicKeys ?? [], runsAs ?? []]
      .flat()
      .some((key) => configured.size === 0 || configured.has(key)),
  );
};

/** Undefined if the client does not say with which key it runs. */
export const runsWithKey = (
  { runsAs }: DiscoveredUnit,
  chain: ChainConfig,
): boolean | undefined => {
  const configured = listConfiguredKeys(chain);
  return runsAs ? configured.length === 0 || configured.includes(runsAs) : undefined;
};

/** What a running client says counts for more than its files. Undefined unless one unit remains. */
export const findSigner = (
  findings: ReadonlyMap<string, Discovery>,
  chain: ChainConfig,
): { readonly node: string; readonly unit: DiscoveredUnit } | undefined => {
  const running = [...findings]
    .flatMap(([node, found]) => listUnitsWithKey(found, chain).map((unit) => ({ node, unit })))
    .filter(({ unit }) => unit.isRunning);
  const confirmed = running.filter(({ unit }) => runsWithKey(unit, chain));
  const signers = confirmed.length > 0 ? confirmed : running;
  return signers.length === 1 ? signers[0] : undefined;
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
