import type { ValidatorConfig } from '../config/config.ts';
import { workTogether } from '../guard/builds.ts';
import { reportsDistress } from '../legacy-text.ts';
import type { NodeId } from '../safety/ids.ts';
import type { NodeReport } from '../safety/report.ts';

/** Whether a node is ready to take over. */

interface Candidate {
  readonly config: ValidatorConfig;
  readonly node: NodeId;
  readonly report: NodeReport | undefined;
  readonly head: number | null;
  readonly build: string | undefined;
  /** It was fenced, and nobody has brought it back. */
  readonly quarantined?: boolean;
  /** Its report stood still while it was watched. */
  readonly silent?: boolean;
  /** It is the recorded active, which gets a new term. */
  readonly anew?: boolean;
}

interface StandbyPrecondition {
  readonly gate: string;
  readonly seen: string;
  readonly required: string;
  /** Why it keeps this node from taking over, or null. */
  readonly why: string | null;
}

export const judgeStandby = ({
  config,
  report,
  head,
  build,
  silent,
  quarantined = false,
  anew = false,
}: Candidate): StandbyPrecondition[] => {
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
  // A new term is what it asks for.
  const distress = anew && reportsDistress(report, 'RecordLost') ? null : report.distress;
  // Nobody is behind a head that is not known.
  const behind = height === null ? null : (head ?? height) - height;
  const full = diskFreeBytes !== null && diskFreeBytes < minDiskFreeBytes;
  return [
    { gate: 'reported', seen: `report ${report.sequence}`, required: 'a report', why: null },
    {
      gate: 'quarantine',
      seen: quarantined ? 'fenced, and not brought back' : 'none',
      required: 'none',
      why: quarantined ? 'it was fenced and has not been readmitted (baton readmit)' : null,
    },
    {
      gate: 'distress',
      seen: distress ?? 'none',
      required: 'none',
      why: distress === null ? null : `its guard reports: ${distress}`,
    },
    {
      gate: 'synced',
      seen: String(synced),
      required: 'true',
      why: synced ? null : 'it is not synced',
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
    {
      gate: 'disk',
      seen: `${diskFreeBytes ?? '?'} bytes free`,
      required: `${minDiskFreeBytes} bytes`,
      why: full ? `${diskFreeBytes} bytes of disk are free, ${minDiskFreeBytes} needed` : null,
    },
    {
      gate: 'build',
      seen: report.build,
      required: build === undefined ? 'any' : `works with ${build}`,
      why:
        build !== undefined && !workTogether([report.build, build])
          ? `its guard is build ${report.build}, the active's is ${build}`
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

/** A silent guard's last report says nothing of its node's present state. */
export const firstWhy = (preconditions: readonly StandbyPrecondition[]): string | null => {
  const closed = preconditions.filter(({ why }) => why !== null);
  const first = closed.find(({ gate }) => gate === 'quarantine' || gate === 'alive') ?? closed[0];
  return first?.why ?? null;
};

/** Why this node is not ready to take over, or null. */
export const notReady = (of: Candidate): string | null => firstWhy(judgeStandby(of));
