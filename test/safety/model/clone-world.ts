import type { NodeReport } from '../../../core/safety/report.ts';
import {
  isProvenWriter,
  type ReportCondition,
  type WriterState,
  type WriterTiming,
} from '../../../core/safety/sole-writer.ts';
import { monotonicMs, type MonotonicMs } from '../../../core/safety/time.ts';
import type { Boot, WriterRecord, WriterRecords } from '../../../core/safety/writer-record.ts';
import { timing } from './fence/world.ts';
import { replaceAt } from './intern.ts';

/** The state of the model in clone.ts. */

type CloneBreak =
  | 'clock'
  | 'closed'
  | 'identity'
  | 'hibernation'
  | 'rollback'
  | 'fence'
  | 'outlives'
  | 'unconfirmed';

export interface CloneScope {
  readonly copy: 'disk' | 'memory';
  /** Whether the guards stop when the table does not respond. */
  readonly armed: boolean;
  /** The highest sequence number. `starts` limits how many guards are started. */
  readonly reports: number;
  readonly starts: number;
  /** The ticks after which only one of two memory clones may still be able to sign. */
  readonly meetMs: number;
  /** Whether no clock drifts, which leaves room for more guards. */
  readonly exactClocks?: boolean;
  /** Whether each machine has an identity of its own, which a reboot keeps. */
  readonly identified?: boolean;
  /** Whether guards may shut down in order. */
  readonly shutdowns?: boolean;
  /** Whether a failover may fence the node. */
  readonly fences?: boolean;
  readonly broken: CloneBreak | null;
}

export interface SentReport {
  readonly report: NodeReport;
  readonly over: ReportCondition;
}

export interface Guard {
  readonly state: WriterState;
  /**
   * The ticks that its clock may still miss since it sent the last acknowledged report. `haste` is
   * the ticks that it may count twice while it waits.
   */
  readonly slack: number;
  readonly haste: number;
  /** The write whose response it is waiting for. */
  readonly waits: (SentReport & { readonly sentMs: MonotonicMs; readonly slack: number }) | null;
}

export interface Machine {
  /** Its boot id, or null before the clone is made. */
  readonly place: number | null;
  readonly guard: Guard | null;
  /** Its client has outlived its guard, and no new guard has demoted it or taken over the report. */
  readonly isUnguarded?: boolean;
  readonly records: WriterRecords;
  /** True if the other machine has signed and reported since their disks diverged. */
  readonly behind: boolean;
}

export interface CloneWorld {
  readonly item: NodeReport;
  readonly machines: readonly [Machine, Machine];
  /** Writes that no guard waits for any more, but that may still arrive. */
  readonly late: readonly SentReport[];
  /** The last sequence numbers that were acknowledged and sent before the clone was made. */
  readonly common: Pick<WriterRecord, 'acked' | 'sent'>;
  /** The guard that was cloned after an adoption, and before its first acknowledged report. */
  readonly clonedAdopter: string | null;
  /** The lease has a proof that the node is fenced. */
  readonly fenced: boolean;
  /** The guard in a hibernation image of the first machine. */
  readonly hibernated: Guard | null;
  readonly starts: number;
  readonly boots: number;
  /** The ticks since the memory clone was resumed, up to `meetMs`. */
  readonly apartMs: number | null;
}

export const now = monotonicMs(0);
export const names = ['the machine', 'its copy'] as const;
const maxLate = 1;

export const toWriterId = (index: number): string => String(index).repeat(32);

export const getWriterTiming = (scope: CloneScope): WriterTiming => ({
  leaseMs: timing.leaseMs,
  stopMs: timing.stopMs,
  timed: scope.armed,
});

/** A term that was given up is never opened again. */
export const canSign = (guard: Guard | null, scope: CloneScope): boolean =>
  guard !== null &&
  isProvenWriter(guard.state, now, getWriterTiming(scope)) &&
  guard.state.seen?.report?.relinquished === undefined;

export const getLocation = (
  { place }: Pick<Machine, 'place'>,
  index: number,
  scope: CloneScope,
): { place: string; boot: Boot | null } => {
  const machine = String(scope.broken === 'identity' ? 0 : index);
  return { place: String(place), boot: scope.identified ? { machine, id: String(place) } : null };
};

export const withMachine = (
  world: CloneWorld,
  index: number,
  changes: Partial<Machine>,
): CloneWorld => {
  const machine = { ...(world.machines[index] as Machine), ...changes };
  return {
    ...world,
    machines: replaceAt(world.machines, index, machine) as unknown as CloneWorld['machines'],
  };
};

export const withLate = (world: CloneWorld, sent: SentReport | null): CloneWorld =>
  sent === null ? world : { ...world, late: [...world.late, sent].slice(-maxLate) };
