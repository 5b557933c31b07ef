import { nodeName, type ValidatorConfig } from '../config/config.ts';
import type { NodeId } from '../safety/ids.ts';
import type { Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import type { FactsByNode } from './facts.ts';

/**
 * Policy `ask`: whether the holder needs a standby's guard right now. While it signs on promises,
 * whatever stops that guard stops the validator too. No proof depends on this.
 */

export interface PeerState {
  readonly lease: Pick<Lease, 'holder' | 'phase'> | undefined;
  readonly reports?: Readonly<Record<string, NodeReport | undefined>>;
  readonly guardFacts?: FactsByNode | undefined;
  readonly silent?: readonly string[];
}

/** The nodes whose promises the holder would need, if it lost its route to AWS now. */
export const listAsked = ({ lease, reports }: PeerState): readonly NodeId[] => {
  // The last report of a fenced holder may be from before its fence.
  if (!lease || lease.phase === 'FENCED') return [];
  const holder = reports?.[lease.holder];
  return holder?.signing ? (holder.asks ?? []) : [];
};

export const maySignOnPromises = (state: PeerState, node: NodeId): boolean => {
  const { lease, reports, guardFacts, silent = [] } = state;
  if (!lease || !listAsked(state).includes(node)) return false;
  const isHolderSilent = silent.includes(lease.holder);
  // Two guards that are cut off from AWS may still reach each other.
  if (silent.includes(node)) return isHolderSilent;
  // An older guard has only `promised`, which it also sets for a while after each start.
  return guardFacts?.[node]?.isPromising ?? (isHolderSilent && reports?.[node]?.promised !== false);
};

export const describeReliance = (config: ValidatorConfig, holder: NodeId, node: NodeId): string =>
  `${nodeName(config, holder)} cannot reach AWS and may be signing on the promises of ${nodeName(config, node)}, so stopping that guard would stop ${config.id}`;
