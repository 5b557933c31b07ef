import type { ChainRules } from '../../core/config/chain-rules.ts';
import { config, parseConfig } from './config.ts';

/**
 * How long operators wait without the tower. After this many slots, a signed vote that never landed
 * no longer binds.
 */
export const slotsWithoutTower = 200;

export const rules: ChainRules = {
  kind: 'solana',
  config,
  listKeys: (chain) => {
    const { genesisHash, identity, voteAccount } = parseConfig(chain);
    // Two identities with the same vote account's voter key would both vote.
    return [...new Set([identity, voteAccount])].map((key) => `${genesisHash} ${key}`);
  },
  duty: () => ({ kind: 'slot' }),
  guardSigns: () => false,
  risk: {
    downtime:
      'Every missed slot loses its vote credits, and every missed leader slot its block rewards. Downtime is not slashed.',
    equivocation:
      'Duplicate blocks stay recorded on chain (SIMD-0204), penalties are proposed (SIMD-0212), and delegation programmes expel the validator.',
    sources: [
      'https://docs.anza.xyz/operations/guides/validator-failover',
      'https://github.com/solana-foundation/solana-improvement-documents/blob/main/proposals/0204-slashable-event-verification.md',
    ],
    policy: {
      mode: 'approve',
      evidence: ['relinquished', 'stopped', 'powered-off'],
      watermarkMargin: slotsWithoutTower,
      maxLag: 50,
    },
    // Without the tower, the next holder waits 200 slots (about 80 s) before its first vote, which
    // must then land.
    timing: { coolDownMs: 600_000, verifyDeadlineMs: 240_000 },
  },
  check: ({ policy }) =>
    policy.watermarkMargin >= slotsWithoutTower
      ? null
      : {
          field: 'policy.watermarkMargin',
          message: `policy.watermarkMargin is ${policy.watermarkMargin}: expected ${slotsWithoutTower} or more slots on solana, where the tower may be lost`,
          fix: 'Remove policy.watermarkMargin, or raise it.',
        },
};
