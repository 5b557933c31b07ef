import type { ChainRules } from '../../core/config/chain-rules.ts';
import { config } from './config.ts';

export const rules: ChainRules = {
  kind: 'systemd',
  config,
  listKeys: () => [],
  duty: () => ({ kind: 'slot' }),
  guardSigns: () => false,
  risk: {
    downtime: 'Unknown: it depends on what the daemon does.',
    equivocation:
      'Unknown, so Baton assumes the worst: losing the whole stake, or all funds of a channel.',
    sources: [],
    policy: { mode: 'approve', evidence: ['relinquished', 'stopped', 'powered-off'] },
    timing: { coolDownMs: 600_000 },
  },
};
