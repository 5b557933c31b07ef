import { ss58Encode } from '@polkadot-labs/hdkd-helpers';
import {
  deriveKey,
  deriveSessionKeys,
  getKey,
  type KeyType,
} from '../../../chains/fakes/polkadot/session-keys.ts';

/** A relay chain of four validators, which is the fewest that finalize without one of them. */

/** The node has their keys built in. */
export const otherValidators = ['Alice', 'Bob', 'Charlie'] as const;

export const stashKey = deriveKey('sr25519', '//stash');
export const stashAddress = ss58Encode(stashKey.publicKey);

const keyFields: Readonly<Record<string, KeyType>> = {
  grandpa: 'gran',
  babe: 'babe',
  para_validator: 'para',
  para_assignment: 'asgn',
  authority_discovery: 'audi',
  beefy: 'beef',
};

const toSessionEntry = (address: string, { all }: { readonly all: string }): unknown => {
  const fields = Object.entries(keyFields).map(([field, type]) => [
    field,
    ss58Encode(getKey(all, type)),
  ]);
  return [address, address, Object.fromEntries(fields)];
};

export const formatChainSpec = (runtime: Buffer): string => {
  const others = otherValidators.map((name) => {
    const address = ss58Encode(deriveKey('sr25519', `//${name}//stash`).publicKey);
    return toSessionEntry(address, deriveSessionKeys(`//${name}`));
  });
  const patch = {
    balances: { balances: [[stashAddress, 1e15]] },
    session: { keys: [toSessionEntry(stashAddress, deriveSessionKeys()), ...others] },
    babe: { epochConfig: { c: [1, 4], allowed_slots: 'PrimaryAndSecondaryVRFSlots' } },
    configuration: { config: { scheduler_params: { num_cores: 1 } } },
  };
  return JSON.stringify({
    name: 'Local',
    // The id selects the node's defaults, and names its folder.
    id: 'polkadot',
    chainType: 'Local',
    bootNodes: [],
    genesis: { runtimeGenesis: { code: `0x${runtime.toString('hex')}`, patch } },
  });
};
