import { listPreferredNodes } from '../failover/placement/placement.ts';
import { isEnded } from '../safety/lease.ts';
import { formatList, pluralize } from '../format.ts';
import type { NodeView } from '../problems/nodes.ts';
import type { ValidatorSnapshot } from '../problems/snapshot.ts';

/** Validators that sign on a node with a lower priority than another of their nodes. */

export interface Away {
  readonly preferred: Pick<NodeView, 'id' | 'name'>;
  /** Why that node cannot take the validator now, or null. */
  readonly notReady: string | null;
}

export const returnCommand = 'baton switchover --preferred';

/** Of several nodes with the highest priority, it names one that is ready, if any is. */
export const findAway = (
  { config, lease }: ValidatorSnapshot,
  nodes: readonly NodeView[],
): Away | null => {
  if (!config || !lease || isEnded(lease)) return null;
  const preferred = listPreferredNodes(config, lease.holder).flatMap(({ id }) =>
    nodes.filter((node) => node.id === id),
  );
  const best = preferred.find(({ notReady }) => notReady === null) ?? preferred[0];
  return best ? { preferred: { id: best.id, name: best.name }, notReady: best.notReady } : null;
};

export const describeAway = ({ preferred, notReady }: Away): string =>
  notReady === null
    ? `It is away from its preferred node, ${preferred.name}.`
    : `It is away from its preferred node, ${preferred.name}, which is not ready: ${notReady}.`;

export interface AwaySummary {
  readonly text: string;
  /** Null while none of them can return. */
  readonly command: string | null;
}

export const summarizeAway = (
  all: readonly { readonly validator: string; readonly away: Away | null }[],
): AwaySummary | null => {
  const away = all.filter((status) => status.away !== null);
  if (away.length === 0) return null;
  const ready = away.filter((status) => status.away?.notReady === null).length;
  const subject = pluralize(
    away.length,
    'validator is away from its preferred node',
    'validators are away from their preferred nodes',
  );
  const names = formatList(away.map(({ validator }) => validator));
  const readiness = ready === away.length ? '' : ` ${ready || 'None'} can return now.`;
  return { text: `${subject}: ${names}.${readiness}`, command: ready > 0 ? returnCommand : null };
};
