import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  explainInactiveKeys,
  hasDistinctKeys,
} from '../../core/failover/readiness/distinct-keys.ts';
import { checksSessionKeys } from '../../core/guard/builds.ts';
import { reportsSetting } from '../../core/guard/settings-digest.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';
import { readValidReport } from '../queries/recorded-votes.ts';

/** Where each node has its own keys, the validator's signatures do not show which node made them. */

type KeyDeps = Pick<Deps, 'records' | 'chains'>;

/** An older guard checks that its node has the keys in its file, and reports a digest of one. */
const checkOlderGuard = async (
  { chains }: KeyDeps,
  { config, report }: { readonly config: ValidatorConfig; readonly report: NodeReport },
  signal: AbortSignal,
): Promise<string | null> => {
  const key = await chains.getActiveKey?.(config, signal);
  return key && reportsSetting(report.build, 'chain.babeKey', key)
    ? null
    : `nothing shows that its session keys are active. Wait for the second session after setKeys, or let a newer guard check them: baton upgrade ${config.id}`;
};

/** Why this standby would not sign as the holder, or null. */
export const checkCandidateKeys = async (
  deps: KeyDeps,
  { config, node }: { readonly config: ValidatorConfig; readonly node: NodeId },
  signal: AbortSignal,
): Promise<string | null> => {
  if (!hasDistinctKeys(config)) return null;
  const report = await deps.records.readReport(config.id, node, signal);
  if (!report) return 'its guard has never reported';
  return checksSessionKeys(report.build)
    ? explainInactiveKeys(report)
    : checkOlderGuard(deps, { config, report }, signal);
};

interface Signatures {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly above: number;
}

/** Why signatures above this height may be another node's than the holder's, or null. */
export const checkHolderKeys = async (
  deps: KeyDeps,
  { config, lease, above }: Signatures,
  signal: AbortSignal,
): Promise<string | null> => {
  if (!hasDistinctKeys(config)) return null;
  const report = await readValidReport(deps, { validator: config.id, node: lease.holder }, signal);
  if (report?.distress) return `its guard reports: ${report.distress}`;
  if (!report?.signing || report.armedTerm !== lease.term) return 'its gate is not open';
  if (!report.synced || (report.height ?? 0) <= above) return 'it is behind the chain';
  return checksSessionKeys(report.build) ? null : checkOlderGuard(deps, { config, report }, signal);
};
