import type { ValidatorConfig } from '../config/config.ts';
import { areBuildsCompatible, formatBuild } from '../guard/builds.ts';
import { describeDifferentSettings, listDifferentSettings } from '../guard/settings-digest.ts';
import { reportsDistress } from '../compat/legacy-text.ts';
import type { NodeId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';
import type { Unavailability } from './placement.ts';
import { explainStuck, type Obstacle } from './stuck-standby.ts';

/** Checks whether a node is ready to take over. */

interface Candidate {
  readonly config: ValidatorConfig;
  readonly node: NodeId;
  readonly report: NodeReport | undefined;
  readonly head: number | null;
  readonly build: string | undefined;
  /** True if it was fenced and has not been readmitted. */
  readonly quarantined?: boolean;
  /** True if its report did not change while it was polled. */
  readonly silent?: boolean;
  /** True if the candidate is the current holder, which needs a new term. */
  readonly isHolder?: boolean;
  /** True if the holder signs, so that the move can wait until the node is exactly as configured. */
  readonly isPlanned?: boolean;
  readonly obstacle?: Obstacle | null;
  /** Set if its machine is drained or full. */
  readonly unavailable?: Unavailability | null;
}

interface StandbyPrecondition {
  readonly gate: string;
  readonly seen: string;
  readonly required: string;
  /** Why this node cannot take over, or null if the precondition is met. */
  readonly why: string | null;
}

export const checkStandby = ({
  config,
  report,
  head,
  build,
  silent,
  quarantined = false,
  isHolder = false,
  isPlanned = false,
  obstacle = null,
  unavailable = null,
}: Candidate): StandbyPrecondition[] => {
  if (unavailable) {
    const { code, reason } = unavailable;
    const check =
      code === 'Drained'
        ? { gate: 'drain', required: 'not drained' }
        : { gate: 'capacity', required: 'a free place' };
    return [{ ...check, seen: reason, why: reason }];
  }
  if (!report) {
    return [
      {
        gate: 'reported',
        seen: 'no report',
        required: 'a report',
        why: 'its guard has never reported',
      },
    ];
  }
  const { maxLag, minDiskFreeBytes } = config.policy;
  const { synced, height, diskFreeBytes } = report;
  // A new term is exactly what a holder with a lost record needs.
  const distress = isHolder && reportsDistress(report, 'RecordLost') ? null : report.distress;
  // A node with another outage policy can still sign, which is all that an emergency needs.
  const differences = listDifferentSettings(config, report.build).filter(
    (setting) => isPlanned || setting !== 'onControlPlaneLoss',
  );
  const misconfigured =
    differences.length === 0 ? null : describeDifferentSettings(config.id, differences);
  // If the head is unknown, no node counts as behind.
  const behind = height === null ? null : (head ?? height) - height;
  const unsynced =
    height === null
      ? `its guard gets no height from it: check the node, and its address in /etc/baton/${config.id}.json`
      : 'it is not synced';
  const diskFull = diskFreeBytes !== null && diskFreeBytes < minDiskFreeBytes;
  return [
    { gate: 'reported', seen: `report ${report.sequence}`, required: 'a report', why: null },
    {
      gate: 'quarantine',
      seen: quarantined ? 'fenced, and not readmitted' : 'none',
      required: 'none',
      why: quarantined ? 'it was fenced and has not been readmitted (baton readmit)' : null,
    },
    {
      gate: 'distress',
      seen: distress ?? misconfigured ?? 'none',
      required: 'none',
      why: distress === null ? misconfigured : `its guard reports: ${distress}`,
    },
    {
      gate: 'synced',
      seen: String(synced),
      required: 'true',
      why: synced ? null : unsynced,
    },
    {
      gate: 'height',
      seen: String(height),
      required: 'a height',
      why: height === null ? 'it reports no height' : null,
    },
    {
      gate: 'lag',
      seen: `${behind ?? '?'} behind head ${head ?? '?'}`,
      required: `at most ${maxLag}`,
      why:
        (behind ?? 0) > maxLag
          ? `it is ${behind} behind the head, at most ${maxLag} allowed`
          : null,
    },
    ...(obstacle === null
      ? []
      : [
          {
            gate: 'progress',
            seen: `at ${height ?? '?'}`,
            required: `past ${obstacle.height}`,
            why: explainStuck(report, obstacle),
          },
        ]),
    {
      gate: 'disk',
      seen: `${diskFreeBytes ?? '?'} bytes free`,
      required: `${minDiskFreeBytes} bytes`,
      why: diskFull ? `${diskFreeBytes} bytes of disk are free, ${minDiskFreeBytes} needed` : null,
    },
    {
      gate: 'build',
      seen: formatBuild(report.build),
      required: build === undefined ? 'any' : `works with ${formatBuild(build)}`,
      why:
        build !== undefined && !areBuildsCompatible([report.build, build])
          ? `its guard is build ${formatBuild(report.build)}, but the holder's is ${formatBuild(build)}`
          : null,
    },
    {
      gate: 'alive',
      seen: silent ? 'no new reports' : 'new reports',
      required: 'new reports',
      why: silent ? 'its guard is silent' : null,
    },
  ];
};

/**
 * Quarantine and silence come first, because a silent guard's last report does not describe its
 * node's current state.
 */
export const findNotReadyReason = (
  preconditions: readonly StandbyPrecondition[],
): string | null => {
  const failed = preconditions.filter(({ why }) => why !== null);
  const first = failed.find(({ gate }) => gate === 'quarantine' || gate === 'alive') ?? failed[0];
  return first?.why ?? null;
};

/** Returns why this node is not ready to take over, or null. */
export const explainNotReady = (candidate: Candidate): string | null =>
  findNotReadyReason(checkStandby(candidate));
