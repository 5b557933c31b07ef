import { reportsWorkingMember } from '../../../core/compat/legacy-text.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getGuardLiveness } from '../../../core/guard/report-age.ts';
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
  readonly atMs: number;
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
  return {
    members,
    nodes: buildNodeViews(snapshot),
    reports: snapshot.reports,
    atMs: snapshot.atMs,
  };
};

const signsNow = ({ nodes, reports, atMs }: MembersView, { id, member }: Membership): boolean => {
  if (!reportsWorkingMember(reports[id])) return false;
  const guard = nodes.find((node) => node.id === id)?.guard;
  // Until a survey has seen a new member's report, the age of its membership bounds that report's.
  const age = { minMs: 0, maxMs: atMs - member.atMs };
  return (guard === 'unknown' ? getGuardLiveness(age, false) : guard) === 'alive';
};

/** Whether the validator may stop signing without this member. */
export const isLastLive = (view: MembersView, { id, isListed }: Membership): boolean => {
  const isSilent = view.nodes.some((node) => node.id === id && node.guard === 'silent');
  const isDown = isListed && (isSilent || view.reports[id]?.signing !== true);
  return !isDown && !view.members.some((other) => other.id !== id && signsNow(view, other));
};
