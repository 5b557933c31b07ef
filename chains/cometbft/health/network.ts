import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { formatDuration } from '../../../core/format.ts';
import { formatPercent } from '../../../core/view/format.ts';
import type { HealthQuery } from '../../monitor.ts';
import { isWidelyMissed, type Commit } from '../commit.ts';
import { readPlan } from '../sdk/upgrade.ts';
import { readCommits } from '../vantage-rpc.ts';
import { getReadingIntervalMs, type ChainFacts } from './chain-facts.ts';
import type { Findings } from './findings.ts';

/** What concerns every validator of the chain. */

const sampleBlocks = 5;
/** The readings after an incident, whose misses may still stem from it. */
const aftermathReadings = 5;
const upgradeWarningMs = 3_600_000;

export const checkParticipation = async (
  { endpoint, open, memory }: HealthQuery,
  { facts, final }: { readonly facts: ChainFacts; readonly final: Commit },
): Promise<Findings & { readonly isChainSick: boolean }> => {
  const isOpen = open.has('ChainDegraded');
  const from = Math.max(1, final.height - sampleBlocks + 1);
  const commits =
    isOpen || isWidelyMissed(final)
      ? await readCommits(endpoint, from, final.height).catch(
          logAndReturn('Sampling the latest commits', null),
        )
      : [];
  const poor = commits?.filter(isWidelyMissed) ?? [];
  const [example] = poor;
  if (example && (isOpen || poor.length * 2 > sampleBlocks)) {
    const ChainDegraded = {
      severity: 'warning',
      message: `${example.absent} of the chain's ${example.size} validators (${formatPercent(example.absent / example.size)}) missed block ${example.height}. The cause is probably not your node.`,
      action: "Check the chain's announcements. Missed blocks still count towards jailing.",
      forMs: 1.5 * getReadingIntervalMs(facts),
    } as const;
    return {
      isChainSick: true,
      conditions: { ChainDegraded },
      memory: { sick: aftermathReadings },
    };
  }
  const left = Number(memory['sick'] ?? 0);
  return {
    isChainSick: left > 0,
    conditions: commits ? { ChainDegraded: null } : {},
    memory: left > 1 ? { sick: left - 1 } : {},
  };
};

export const checkUpgrade = async (
  { endpoint, memory, nowMs }: HealthQuery,
  { facts, head }: { readonly facts: ChainFacts; readonly head: number },
): Promise<Findings> => {
  const plan = await readPlan(endpoint).catch(logAndReturn('Reading the upgrade plan', undefined));
  const height = plan === undefined ? Number(memory['upgrade'] ?? 0) : (plan?.height ?? 0);
  if (height === 0) return plan === null ? { conditions: { UpgradePlanned: null } } : {};
  // A plan may name any height, and a date must stay printable.
  const inMs = Math.min(1e14, Math.max(0, height - head) * facts.blockMs);
  const findings = {
    summary: inMs > 0 ? `upgrade in ${formatDuration(inMs)}` : 'at the upgrade height',
    gauges: { upgradeHeight: height, upgradeTimestampSeconds: Math.round((nowMs + inMs) / 1_000) },
    memory: { upgrade: height },
  };
  if (!plan) return findings;
  const when =
    inMs > 0
      ? `in about ${formatDuration(inMs)} (${formatUtc(nowMs + inMs)})`
      : 'which the chain has reached';
  const UpgradePlanned = {
    severity: inMs <= upgradeWarningMs ? 'warning' : 'info',
    message: `The upgrade "${plan.name}" is planned for height ${height}, ${when}.`,
    action: 'Have the new binary ready on every node, including standbys. The chain stops there.',
  } as const;
  return { ...findings, conditions: { UpgradePlanned } };
};
