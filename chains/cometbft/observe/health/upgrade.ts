import { formatDuration } from '../../../../core/format.ts';
import type { Findings } from '../../../../core/health/checks.ts';
import { formatUtc } from '../../../../core/safety/time.ts';
import { readPlan, readSignalledPlan, type UpgradePlan } from '../sdk/upgrade.ts';
import { required, unknownIfFailed } from './attempt.ts';
import type { CheckContext } from './context.ts';

const warningMs = 3_600_000;
/** While there is no plan. Aligned to the height, so that a chain's validators share the request. */
const recheckBlocks = 20;

const describePlan = (
  { facts, head, nowMs }: CheckContext,
  { name, height }: UpgradePlan,
): Findings => {
  // A plan may name any height, and a date must stay printable.
  const inMs = Math.min(1e14, Math.max(0, height - head) * required(facts.blockMs));
  const when =
    inMs > 0
      ? `in about ${formatDuration(inMs)} (${formatUtc(nowMs + inMs)})`
      : 'which the chain has reached';
  const UpgradePlanned = {
    severity: inMs <= warningMs ? 'warning' : 'info',
    message: `The upgrade "${name}" is planned for height ${height}, ${when}.`,
    action:
      facts.hasSignalModule === true
        ? 'Run the new binary on every node before then, including standbys.'
        : 'Have the new binary ready on every node, including standbys. The chain stops there.',
  } as const;
  return {
    summary: inMs > 0 ? `upgrade in ${formatDuration(inMs)}` : 'at the upgrade height',
    gauges: { upgradeHeight: height, upgradeTimestampSeconds: Math.round((nowMs + inMs) / 1_000) },
    conditions: { UpgradePlanned },
  };
};

export const checkUpgrade = async (context: CheckContext): Promise<Findings> => {
  const { endpoint, facts, head, memory, open } = context;
  const period = Math.floor(head / recheckBlocks);
  if (memory['noPlan'] === period) return {};
  const { hasSignalModule } = facts;
  const plan = await (hasSignalModule === true ? readSignalledPlan : readPlan)(endpoint);
  if (plan) return describePlan(context, plan);
  const absent = { conditions: { UpgradePlanned: null } };
  if (hasSignalModule instanceof Error) {
    return { ...(!open.has('UpgradePlanned') && absent), ...unknownIfFailed(hasSignalModule) };
  }
  if (plan === undefined) return { skipped: 'the chain has no upgrade module' };
  return { ...absent, memory: { noPlan: period } };
};
