import type { ChainRules } from '../../core/config/chain-rules.ts';
import { config, normalizePastedAddress, normalizePastedKey, watchedConfig } from './config.ts';

const checkIdentity: ChainRules['check'] = ({ chain }) => {
  const { publicKey, address } = watchedConfig.parse(chain);
  if (publicKey === undefined && address === undefined) {
    return {
      field: 'chain.publicKey',
      message: 'chain has neither publicKey nor address',
      fix: 'Add the key that "cometbft show-validator" prints on its node, or its consensus address.',
    };
  }
  if (publicKey === undefined || address === undefined) return null;
  return {
    field: 'chain.address',
    message: 'chain has both publicKey and address',
    fix: 'Keep one of the two.',
  };
};

export const rules: ChainRules = {
  kind: 'cometbft',
  config: watchedConfig,
  withNodes: {
    config,
    problem: {
      field: 'chain.publicKey',
      message:
        'a validator with nodes needs an Ed25519 key of 32 bytes as chain.publicKey, and no chain.address: the guard signs with no other type of key',
      fix: 'Give the key that "cometbft show-validator" prints. If it has another type, Baton can only watch the validator, without nodes and holder: baton watch',
    },
  },
  check: checkIdentity,
  pasted: { publicKey: normalizePastedKey, address: normalizePastedAddress },
  listKeys: (chain) => {
    const { chainId, publicKey, address } = watchedConfig.parse(chain);
    return [`${chainId} ${publicKey ?? address}`];
  },
  duty: () => ({ kind: 'consensus' }),
  guardSigns: () => true,
  arbiter: () => true,
  // A prevote and a precommit.
  signaturesPerHour: (_, blockMs = 6_000) => (2 * 3_600_000) / blockMs,
  keyInKms: true,
  risk: {
    downtime:
      'Jailed after about 95 % of a window of blocks is missed (cosmoshub-4: 10,000 blocks, some 16 hours), then 0.01 % of the stake is slashed.',
    equivocation:
      '5 % of the stake is slashed, and the validator is tombstoned: its key never signs again.',
    sources: [
      'https://docs.cosmos.network/main/build/modules/slashing',
      'https://hub.cosmos.network/main/validators/overview',
    ],
    policy: { mode: 'approve', evidence: ['relinquished', 'stopped', 'powered-off'] },
    timing: { coolDownMs: 600_000 },
  },
};
