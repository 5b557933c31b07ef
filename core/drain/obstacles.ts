import { reportsDistress, reportsWorkingMember } from '../compat/legacy-text.ts';
import { nodeName } from '../config/config.ts';
import {
  blockedMoveCodes,
  planMoves,
  type MovePlan,
  type MoveSubject,
} from '../failover/assess/plan-moves.ts';
import { hasDistinctKeys, isChosen } from '../failover/readiness/distinct-keys.ts';
import { describeReliance, maySignOnPromises } from '../guard/peer-reliance.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
import { endClaim, isEnded } from '../safety/lease.ts';
import { getRetryCommand, type ExcludedNodes, type ListPurpose } from './record.ts';

/** Finds what would stop signing if the drained machines were rebooted now. */

/** A validator with a node on one of the machines. It has details only if `needsDetails`. */
export interface Tenant extends MoveSubject {
  /** It is not enrolled, and signs with its own key. */
  readonly isPrepared: boolean;
  /** The target of Watch's failover, if the validator is down and that failover needs an approval. */
  readonly failsOverTo?: NodeId | undefined;
}

export interface MachineFacts {
  readonly tenants: readonly Tenant[];
  /** The rest of the fleet, if a capacity may explain why a tenant is still there. */
  readonly others: readonly MoveSubject[];
  /** Validators with a malformed item, which may have a node on any machine. */
  readonly unreadable: readonly ValidatorId[];
  /** Set if the table was restored and not adopted, so that its leases may be out of date. */
  readonly restoredTable: { readonly message: string; readonly next: string } | null;
}

export const obstacleCodes = [
  ...blockedMoveCodes,
  'StillHolds',
  'SignsOnPromises',
  'MoveUnderWay',
  'Unreadable',
  'TableRestored',
] as const;
export type ObstacleCode = (typeof obstacleCodes)[number];

export interface DrainObstacle {
  readonly code: ObstacleCode;
  readonly validator?: ValidatorId;
  readonly message: string;
  readonly next: string;
}

interface Scope {
  readonly drain: ListPurpose;
  readonly excluded: ExcludedNodes;
}

interface Context extends Scope {
  readonly plan: MovePlan;
}

const isOn = ({ machines }: Scope['drain'], node: NodeId): boolean =>
  machines.some(({ id }) => id === node);

export const needsDetails = (
  drain: Scope['drain'],
  { config, lease, isPrepared }: Tenant,
): boolean =>
  !isPrepared &&
  (config.custody === 'gate' ||
    hasDistinctKeys(config) ||
    config.policy.onControlPlaneLoss === 'ask' ||
    (lease !== undefined && isOn(drain, lease.holder)));

type ObstacleCause = Omit<DrainObstacle, 'validator'>;

const checkPrepared = ({ config }: Tenant, { drain }: Scope): ObstacleCause | null => {
  const signer = config.nodes.find(({ name }) => name === config.holder);
  if (!signer || !isOn(drain, signer.id)) return null;
  return {
    code: 'NotEnrolled',
    message: `${config.id} is not enrolled and signs on ${signer.name} with its own key, so Baton cannot move it.`,
    next: `baton doctor ${config.id}`,
  };
};

/** The members whose last report shows them signing, on machines that nobody is about to reboot. */
export const listReadyPeers = (
  { config, reports = {}, silent = [] }: Tenant,
  { drain, excluded }: Scope,
): NodeId[] =>
  config.nodes
    .map(({ id }) => id)
    .filter((id) => !isOn(drain, id) && excluded[id] === undefined && !silent.includes(id))
    .filter((id) => reportsWorkingMember(reports[id]));

const checkMember = (tenant: Tenant, scope: Scope): ObstacleCause | null => {
  if (listReadyPeers(tenant, scope).length > 0) return null;
  const { id } = tenant.config;
  return {
    code: 'ActiveActive',
    message: `${id} signs active-active, and none of its members on other machines is ready.`,
    next: `baton gate show ${id}`,
  };
};

/** The planner knows why a validator cannot move, such as a pause or a full machine. */
const explainHolder = (
  { config }: Tenant,
  holder: NodeId,
  { drain, plan }: Context,
): ObstacleCause => {
  const signs = `${config.id} signs on ${nodeName(config, holder)}.`;
  const blocked = plan.blocked.find(({ validator }) => validator === config.id);
  return blocked
    ? { code: blocked.code, message: `${signs} ${blocked.message}`, next: blocked.next }
    : { code: 'StillHolds', message: signs, next: getRetryCommand(drain) };
};

/** Once the machine is safe to reboot, the approval would come too late. */
const checkFailover = ({ config, failsOverTo }: Tenant, { drain }: Scope): ObstacleCause | null => {
  if (failsOverTo === undefined || !isOn(drain, failsOverTo)) return null;
  return {
    code: 'MoveUnderWay',
    message: `${config.id} is down, and its failover to ${nodeName(config, failsOverTo)} waits for an approval.`,
    next: `baton status ${config.id}`,
  };
};

const checkLease = (tenant: Tenant, scope: Context): ObstacleCause | null => {
  const { config, lease } = tenant;
  if (!lease || isEnded(lease)) return null;
  const isHolder = isOn(scope.drain, lease.holder);
  if (lease.phase === 'HELD') return isHolder ? explainHolder(tenant, lease.holder, scope) : null;
  if (!isHolder && !isOn(scope.drain, lease.candidate)) return null;
  const next = `baton status ${config.id}`;
  if (lease.claim === endClaim) {
    const message = `${config.id} is being retired, and ${nodeName(config, lease.holder)} has not been fenced yet.`;
    return { code: 'Unsettled', message, next };
  }
  const node = nodeName(config, isHolder ? lease.holder : lease.candidate);
  const message = `${config.id} is in an unfinished move that involves ${node} (${lease.claim}).`;
  return { code: 'MoveUnderWay', message, next };
};

const checkActiveStandby = (
  { config, reports = {} }: Tenant,
  { drain }: Scope,
): ObstacleCause | null => {
  const signer = config.nodes.find(({ id }) => isOn(drain, id) && isChosen(reports[id]));
  if (!signer) return null;
  return {
    code: 'StillHolds',
    message: reportsDistress(reports[signer.id], 'KeysActive')
      ? `${config.id} signs on the standby ${signer.name}, which has the active session keys.`
      : `${config.id} is about to sign on the standby ${signer.name}, whose session keys the stash has set.`,
    next: `baton status ${config.id}`,
  };
};

const checkPromises = (tenant: Tenant, { drain }: Scope): ObstacleCause | null => {
  const { config, lease } = tenant;
  const peer = drain.machines.find(({ id }) => maySignOnPromises(tenant, id));
  if (!lease || !peer) return null;
  return {
    code: 'SignsOnPromises',
    message: `${describeReliance(config, lease.holder, peer.id)}.`,
    next: `baton status ${config.id}`,
  };
};

const checkTenant = (tenant: Tenant, scope: Context): ObstacleCause | null => {
  if (tenant.isPrepared) return checkPrepared(tenant, scope);
  if (tenant.config.custody === 'gate') return checkMember(tenant, scope);
  return (
    checkLease(tenant, scope) ??
    checkActiveStandby(tenant, scope) ??
    checkFailover(tenant, scope) ??
    checkPromises(tenant, scope)
  );
};

export const listObstacles = (facts: MachineFacts, scope: Scope): DrainObstacle[] => {
  const { tenants, others, unreadable, restoredTable } = facts;
  const goal = { kind: 'drain', nodes: scope.drain.machines.map(({ id }) => id) } as const;
  const context = { ...scope, plan: planMoves([...tenants, ...others], goal, scope.excluded) };
  return [
    ...(restoredTable ? [{ code: 'TableRestored', ...restoredTable } as const] : []),
    ...unreadable.map((validator): DrainObstacle => ({
      code: 'Unreadable',
      validator,
      message: `An item of ${validator} is malformed, so Baton cannot tell where it signs.`,
      next: `baton status ${validator}`,
    })),
    ...tenants.flatMap((tenant) => {
      const finding = checkTenant(tenant, context);
      return finding ? [{ ...finding, validator: tenant.config.id }] : [];
    }),
  ];
};
