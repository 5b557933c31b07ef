import type { AssessInput } from '../../core/failover/assess/assess-input.ts';
import { epochMs } from '../../core/safety/time.ts';
import { amber, birch, makeConfig, makeLease, makeReport, robin, run } from './core.ts';

export const byWatch = {
  execution: run('one'),
  kind: 'failover' as const,
  cause: { kind: 'verdict' as const, by: 'watch', reason: 'Failing.' },
};
export const byHand = {
  ...byWatch,
  cause: { kind: 'operator' as const, by: robin, reason: 'Asked.' },
};

/** By default Watch requests a failover, and every precondition holds. */
/** Nobody could approve an exception, so every obstacle refuses. */
export const noApprovers = { config: makeConfig({ policy: { mode: 'auto', approvers: [] } }) };

export const makeAssessInput = (options: Partial<AssessInput> = {}): AssessInput => ({
  config: makeConfig(),
  configHash: 'c'.repeat(64),
  lease: makeLease(),
  verdict: 'failing',
  head: 101,
  paused: null,
  frozen: null,
  history: [],
  attempts: [],
  outage: undefined,
  here: null,
  unknown: {},
  nowMs: epochMs(100_000_000),
  claimRunning: false,
  confirmedSwitches: [],
  dryRun: false,
  approvalAlways: false,
  reports: { [amber]: makeReport(), [birch]: makeReport({ node: birch, signing: false }) },
  silent: [],
  quarantined: [],
  drains: {},
  loads: {},
  obstacle: null,
  window: null,
  request: byWatch,
  ...options,
});
