import type { ChainRules } from '../../core/config/chain-rules.ts';
import { parseAccount } from './protocol/address.ts';
import { config, parseConfig } from './config.ts';

export const rules: ChainRules = {
  kind: 'polkadot',
  config,
  pasted: { stash: (value) => (typeof value === 'string' && parseAccount(value)) || value },
  listKeys: (chain) => {
    const { genesisHash, stash } = parseConfig(chain);
    return [`${genesisHash} ${stash}`];
  },
  duty: () => ({ kind: 'slot' }),
  guardSigns: () => false,
  standbyNeedsOperator: (chain) => parseConfig(chain).mode === 'distinct-keys',
  risk: {
    downtime:
      'Every missed block and backing statement loses its era points. One validator is hardly ever slashed for downtime.',
    equivocation:
      'One equivocation slashes at least 0.01 % of the stake, nominators included, and up to all of it when many do it at once; the validator is chilled.',
    sources: [
      'https://docs.polkadot.com/infrastructure/staking-mechanics/offenses-and-slashes/',
      'https://wiki.polkadot.network/docs/maintain-guides-how-to-upgrade',
    ],
    policy: { mode: 'approve', evidence: ['stopped', 'powered-off'], watermarkMargin: 10 },
    timing: { coolDownMs: 3_600_000 },
  },
  check: ({ chain, policy }) => {
    if (parseConfig(chain).mode !== 'insert-key') return null;
    const weakEvidence = policy.evidence.find(
      (kind) => kind === 'lapsed' || kind === 'relinquished',
    );
    if (weakEvidence !== undefined) {
      return {
        field: 'policy.evidence',
        message: `${weakEvidence} cannot be accepted with chain.mode insert-key: a single further vote by the old node would be slashed, and only a stopped machine rules that out`,
        fix: `Remove ${weakEvidence} from policy.evidence, or use chain.mode distinct-keys.`,
      };
    }
    if (policy.mode === 'auto') {
      return {
        field: 'policy.mode',
        message: 'policy.mode is auto: expected approve or watch with chain.mode insert-key',
        fix: 'Set policy.mode to approve, or use chain.mode distinct-keys.',
      };
    }
    return null;
  },
};
