import type { ValidatorConfig } from '../../../core/config/config.ts';
import { buildNodeViews, type NodeView } from '../../../core/problems/nodes.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { readMembers, type Membership } from '../../../functions/queries/signers.ts';
import { maxWatchShards, readSnapshot } from '../../../functions/queries/snapshot.ts';
import type { Context } from '../context.ts';

/** The members of an active-active validator, and its nodes as the status sees them. */

export interface MembersView {
  readonly members: readonly Membership[];
  /** The listed nodes. */
  readonly nodes: readonly NodeView[];
  readonly reports: Readonly<Record<string, NodeReport | undefined>>;
}

const readMs = durationMs(30_000);

/** @throws BatonError LeaseUnreachable. */
export const readMembersView = async (
  context: Context,
  config: ValidatorConfig,
): Promise<MembersView> => {
  const signal = context.clock.timeout(readMs);
  const [snapshot, members] = await Promise.all([
    readSnapshot({ ...context, watchShards: maxWatchShards }, config.id, signal),
    readMembers(context, { config, allowsPartial: true, signal }),
  ]);
  if (snapshot.readErrors.unreachable && snapshot.readErrors.error) throw snapshot.readErrors.error;
  return { members, nodes: buildNodeViews(snapshot), reports: snapshot.reports };
};
