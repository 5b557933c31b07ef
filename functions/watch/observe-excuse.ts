import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getDutyNumbering } from '../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { getVerifyLimitMs } from '../../core/failover/assess/unsettled.ts';
import {
  findExcuse,
  findMembersExcuse,
  isAboveWatermark,
  type MemberFacts,
} from '../../core/watch/excuse.ts';
import { getOngoingOutage, type Outage } from '../../core/watch/outage.ts';
import type { Deps } from '../middleware/deps.ts';
import type { ProbeVerdict } from './probe-history.ts';
import type { Stored } from './read-stored.ts';
import type { WatchState } from './watch-state.ts';

export type ExcuseFields = Pick<Outage, 'lastSigned' | 'readyingMs' | 'excuse'>;

interface Round {
  readonly config: ValidatorConfig;
  readonly before: WatchState;
  readonly probe: ProbeVerdict;
}

/** A failed read excuses nothing. */
export const readMemberFacts = (
  { records }: Pick<Deps, 'records'>,
  { id, nodes }: ValidatorConfig,
  signal: AbortSignal,
): Promise<MemberFacts[]> =>
  Promise.all(
    nodes.map(async (node) => {
      const [member, report] = await Promise.all([
        records.members.read(id, node.id, signal),
        records.readReport(id, node.id, signal),
      ]);
      return member ? [{ member, report }] : [];
    }),
  ).then((found) => found.flat(), logAndReturn(`Reading the members of ${id}`, []));

/** Gathers the facts for core/watch/excuse.ts from one round. */
export const observeExcuse = (
  { config, before, probe }: Round,
  { lease, reports }: Stored,
  nowMs: number,
  members: readonly MemberFacts[] = [],
): ExcuseFields => {
  const outage = getOngoingOutage(before.outage?.record);
  const { head, waitsFor } = probe.result;
  const sources = [outage, probe.result, ...Object.values(before.memories)];
  const lastSigned = Math.max(...sources.map((source) => source?.lastSigned ?? 0));
  // A chain that waits for this validator will not pass the watermark by itself.
  if (probe.verdict.state !== 'failing' || waitsFor !== null) {
    return { lastSigned, ...(outage?.readyingMs && { readyingMs: outage.readyingMs }) };
  }
  const duty = getDutyNumbering(config);
  const signatureMs = getVerifyLimitMs(config, duty);
  if (!lease) return { lastSigned, ...findMembersExcuse({ outage, signatureMs, nowMs }, members) };
  const excuse = findExcuse({
    outage,
    lease,
    holder: reports[lease.holder],
    hasSigned: isAboveWatermark(lastSigned, lease, duty),
    isBelowWatermark: head !== null && !isAboveWatermark(head, lease, duty),
    signatureMs,
    nowMs,
  });
  return { lastSigned, ...excuse };
};
