import type { ChainRules } from '../../core/config/chain-rules.ts';
import type { ChainConfig } from '../../core/config/config.ts';
import { config, parseConfig, normalizePastedKey } from './config.ts';

/** Celestia's mainnet and public testnets. */
const celestiaChainId = /^(?:celestia|(?:mocha|arabica|corto)-\d+)$/;

export const rules: ChainRules = {
  kind: 'cometbft',
  config,
  pasted: { publicKey: normalizePastedKey },
  listKeys: (chain) => {
    const { chainId, publicKey } = parseConfig(chain);
    return [`${chainId} ${publicKey}`];
  },
  duty: () => ({ kind: 'consensus' }),
  guardSigns: () => true,
  arbiter: () => true,
  // A prevote and a precommit.
  signaturesPerHour: (_, blockMs = 6_000) => (2 * 3_600_000) / blockMs,
  keyInKms: true,
  check: ({ chain, kmsKey }: { readonly chain: ChainConfig; readonly kmsKey?: unknown }) =>
    kmsKey !== undefined && celestiaChainId.test(parseConfig(chain).chainId)
      ? {
          field: 'kmsKey',
          message:
            'a Celestia proposer signs an index of its whole block, which can exceed the 4,096 bytes that KMS signs',
          fix: 'Remove kmsKey, and seal the key instead.',
        }
      : null,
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
