import type { ChainRules } from '../../core/config/chain-rules.ts';
import { config, parseConfig, normalizePastedKeys } from './config.ts';

export const rules: ChainRules = {
  kind: 'ethereum',
  config,
  pasted: { publicKeys: normalizePastedKeys },
  listKeys: (chain) => {
    const { genesisValidatorsRoot, publicKeys } = parseConfig(chain);
    return publicKeys.map((key) => `${genesisValidatorsRoot} ${key}`);
  },
  duty: (chain) => ({ kind: 'eip3076', slotsPerEpoch: parseConfig(chain).slotsPerEpoch }),
  // A client that holds its keys may wake from a freeze and sign before the guard deletes them.
  guardSigns: (chain) => chain['mode'] === 'signer',
  arbiter: (chain) => parseConfig(chain).mode === 'signer',
  // Each key votes once per epoch. Its blocks are too rare to count.
  signaturesPerHour: (chain, blockMs = 12_000) => {
    const { publicKeys, slotsPerEpoch } = parseConfig(chain);
    return (publicKeys.length * 3_600_000) / (slotsPerEpoch * blockMs);
  },
  risk: {
    downtime:
      'A missed attestation costs about as much as an included one earns. While the chain finalizes, weeks of downtime cost less than 1 % of the stake.',
    equivocation:
      'The key is slashed and forced to exit, which cannot be undone. It loses 1/4096 of its stake at once (1/32 before Electra), and more if many other keys are slashed in the same weeks.',
    sources: [
      'https://eips.ethereum.org/EIPS/eip-3076',
      'https://github.com/ethereum/consensus-specs/blob/dev/specs/electra/beacon-chain.md',
      'https://ethereum.org/en/developers/docs/consensus-mechanisms/pos/rewards-and-penalties/',
    ],
    // A failover must not be faster than the chain can show a failure: two slots without a vote
    // take 24 s.
    policy: {
      mode: 'approve',
      evidence: ['relinquished', 'stopped', 'powered-off'],
      maxLag: 4,
      watermarkMargin: 2,
      haltAfterMs: 180_000,
    },
    timing: { coolDownMs: 1_800_000 },
  },
};
