import type { ChainRules } from '../../core/config/chain-rules.ts';
import { config, parseConfig } from './config.ts';

export const rules: ChainRules = {
  kind: 'near',
  config,
  listKeys: (chain) => {
    const { chainId, accountId } = parseConfig(chain);
    return [`${chainId} ${accountId}`];
  },
  duty: () => ({ kind: 'slot' }),
  guardSigns: () => false,
  risk: {
    downtime:
      'Every missed block, chunk and endorsement lowers the reward. A pool that misses too many in an epoch (some 12 hours) is kicked out.',
    equivocation:
      'Not slashed today. Two producers at one height still harm the chain, and a later protocol may slash.',
    sources: [
      'https://docs.near.org/protocol/network/validators',
      'https://github.com/near/nearcore/issues/11264',
    ],
    // A kick-out costs more than a double block, so failover is automatic. It needs the same proof
    // as on every chain.
    policy: {
      mode: 'auto',
      evidence: ['relinquished', 'stopped', 'powered-off'],
      maxLag: 10,
      watermarkMargin: 3,
    },
    timing: { coolDownMs: 600_000 },
  },
};
