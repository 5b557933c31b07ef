import type { ValidatorConfig } from '../../config/config.ts';
import type { FactsByNode } from '../../guard/facts.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import type { TableCheck } from '../../safety/table-identity.ts';
import type { Outage } from '../../watch/outage.ts';
import type { Attempt } from '../attempts.ts';
import type { PendingOrders } from '../fencing/power-order.ts';
import type { Frozen } from '../limits/breaker.ts';
import type { Pause } from '../limits/pause.ts';
import type { PlacementFacts } from '../placement/placement.ts';
import type { Obstacle } from './stuck-standby.ts';

/** What the stack knows about a validator. functions/queries/validator-state.ts reads it. */
export interface StoredFacts extends PlacementFacts {
  readonly lease: Lease | undefined;
  readonly reports: Readonly<Record<string, NodeReport | undefined>>;
  /** Absent if they were not read. They never keep a validator that is down from failing over. */
  readonly guardFacts?: FactsByNode | undefined;
  /** Nodes that were fenced and have not been readmitted. */
  readonly quarantined: readonly NodeId[];
  /** Absent if they were not read. Every step that gives a node the key reads them itself. */
  readonly pendingOrders?: PendingOrders | undefined;
  /** The pause that is in effect. */
  readonly paused: Pause | null;
  /** Set while the circuit breaker freezes the fleet. */
  readonly frozen: Frozen | null;
  /** The settled moves. */
  readonly history: readonly { readonly execution: string; readonly atMs: number }[];
  /** Earlier executions, newest first. */
  readonly attempts: readonly Attempt[];
  readonly outage: Outage | undefined;
  /** Whether another execution works on the term. It matters only while that is unsettled. */
  readonly claimRunning: boolean;
  /** Whether all nodes use this table, or null if that does not matter. */
  readonly here: TableCheck | null;
  /** The nodes whose provider's switch a real cut has confirmed. */
  readonly confirmedSwitches: readonly NodeId[];
}

export type StoredFact = keyof StoredFacts;

/** The facts that could not be read, each with its error. */
export type UnknownFacts = Readonly<Partial<Record<StoredFact, Error>>>;

/** Everything that decides whether a validator can fail over. */
export interface ValidatorState extends StoredFacts {
  readonly config: ValidatorConfig;
  readonly unknown: UnknownFacts;
  /** Nodes whose guards were not seen reporting. A stored report alone does not show that. */
  readonly silent: readonly string[];
  /** Null if it is unknown. No node then counts as behind. */
  readonly head: number | null;
  /** The height that a standby must have passed to do better than the holder, if there is one. */
  readonly obstacle: Obstacle | null;
}

/**
 * The error of a read without which no move can be decided. An unfinished term depends on what
 * operators have denied. Otherwise the attempts only add unsettled moves to the limits, and the
 * outage only refines the choice of a standby: neither is a reason to hold up a failover.
 */
export const findBlockingError = ({
  unknown,
  lease,
}: {
  readonly unknown: UnknownFacts;
  readonly lease?: Lease | undefined;
}): Error | undefined => {
  const { attempts, outage: _, ...needed } = unknown;
  const needsAttempts = (lease?.phase ?? 'HELD') !== 'HELD' && attempts?.name !== 'LeaseInvalid';
  return Object.values(needed)[0] ?? (needsAttempts ? attempts : undefined);
};
