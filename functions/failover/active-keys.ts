import type { ValidatorConfig } from '../../core/config/config.ts';
import {
  explainInactiveKeys,
  hasDistinctKeys,
} from '../../core/failover/readiness/distinct-keys.ts';
import { checksSessionKeys, findSettingsDigest } from '../../core/guard/builds.ts';
import { reportsSetting } from '../../core/guard/settings-digest.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import type { Deps } from '../middleware/deps.ts';
import { readValidReport } from '../queries/recorded-votes.ts';
import { readReports } from '../queries/reports.ts';

/** Where each node has its own keys, the validator's signatures do not show which node made them. */

type KeyDeps = Pick<Deps, 'records' | 'chains'>;

interface OlderGuard {
  readonly config: ValidatorConfig;
  readonly report: NodeReport;
}

/**
 * An older guard opens its gate only if its node has the keys in its file, and they are the last that
 * the stash has set. From 0.3.0 on, it also reports a digest of one of them.
 */
const opensOnlyWithActiveKeys = async (
  deps: KeyDeps,
  { config, report }: OlderGuard,
  signal: AbortSignal,
): Promise<boolean> => {
  const key = await deps.chains.getActiveKey?.(config, signal);
  if (!key) return false;
  const namesKey = ({ build }: NodeReport): boolean =>
    reportsSetting(build, 'chain.babeKey', key.publicKey);
  if (findSettingsDigest(report.build) !== '') return namesKey(report);
  const nodes = config.nodes.map(({ id }) => id);
  const reports = Object.values(await readReports(deps, config.id, nodes, signal));
  const isElsewhere = reports.some((other) => other && namesKey(other));
  return key.isLastSet && !isElsewhere;
};

const checkOlderGuard = async (
  deps: KeyDeps,
  guard: OlderGuard,
  signal: AbortSignal,
): Promise<string | null> =>
  (await opensOnlyWithActiveKeys(deps, guard, signal))
    ? null
    : `nothing shows that its session keys are active. Wait for the second session after setKeys, or let a newer guard check them: baton upgrade ${guard.config.id}`;

/** Why this standby would not sign as the holder, or null. */
export const checkCandidateKeys = async (
  deps: KeyDeps,
  { config, node }: { readonly config: ValidatorConfig; readonly node: NodeId },
  signal: AbortSignal,
): Promise<string | null> => {
  if (!hasDistinctKeys(config)) return null;
  const nodes = config.nodes.map(({ id }) => id);
  const { [node]: report, ...others } = await readReports(deps, config.id, nodes, signal);
  if (!report) return 'its guard has never reported';
  return checksSessionKeys(report.build)
    ? explainInactiveKeys(report, Object.values(others))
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
