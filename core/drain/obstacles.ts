import { nodeName, type ValidatorConfig } from '../config/config.ts';
import type { Pause } from '../failover/pause.ts';
import { explainNotReady } from '../failover/standby.ts';
import { getPrincipalName } from '../safety/approval.ts';
import type { NodeId, ValidatorId } from '../safety/ids.ts';
import { endClaim, isEnded, type Lease } from '../safety/lease.ts';
import type { NodeReport } from '../safety/report.ts';
import { getRetryCommand, type Drain, type ExcludedNodes } from './record.ts';

/** Finds what would stop signing if the drained machines were rebooted now. */

/** A validator that has a node on one of the machines. */
export interface Tenant {
  readonly config: ValidatorConfig;
  /** It is not enrolled, and signs with its own key. */
  readonly isPrepared: boolean;
  readonly lease: Lease | undefined;
  /** The fields below are needed only if `needsDetails`. */
  readonly pause?: Pause | undefined;
  readonly reports?: Readonly<Record<string, NodeReport | undefined>>;
  readonly silent?: readonly NodeId[];
  readonly quarantined?: readonly NodeId[];
}

export interface MachineFacts {
  readonly tenants: readonly Tenant[];
  /** Validators with a malformed item, which may have a node on any machine. */
  readonly unreadable: readonly ValidatorId[];
  /** Set if the table was restored and not adopted, so that its leases may be out of date. */
  readonly restoredTable: { readonly message: string; readonly next: string } | null;
}

export const obstacleCodes = [
  'MoveUnderWay',
  'Paused',
  'SingleNode',
  'NoStandby',
  'StillHolds',
  'OwnKey',
  'NoReadyPeer',
  'Retiring',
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
  readonly drain: Pick<Drain, 'kind' | 'machines'>;
  readonly excluded: ExcludedNodes;
}

const isOn = ({ machines }: Scope['drain'], node: NodeId): boolean =>
  machines.some(({ id }) => id === node);

export const needsDetails = (
  drain: Scope['drain'],
  { config, lease, isPrepared }: Tenant,
): boolean =>
  !isPrepared && (config.custody === 'gate' || (lease !== undefined && isOn(drain, lease.holder)));

type Finding = Omit<DrainObstacle, 'validator'>;

const checkPrepared = ({ config }: Tenant, { drain }: Scope): Finding | null => {
  const signer = config.nodes.find(({ name }) => name === config.holder);
  if (!signer || !isOn(drain, signer.id)) return null;
  return {
    code: 'OwnKey',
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
    .filter((id) => reports[id]?.signing === true && reports[id].synced);

const checkMember = (tenant: Tenant, scope: Scope): Finding | null => {
  if (listReadyPeers(tenant, scope).length > 0) return null;
  const { id } = tenant.config;
  return {
    code: 'NoReadyPeer',
    message: `${id} signs active-active, and none of its members on other machines is ready.`,
    next: `baton gate show ${id}`,
  };
};

const explainUnusable = (tenant: Tenant, node: NodeId, { excluded }: Scope): string | null => {
  if (excluded[node] !== undefined) return 'it is drained';
  return explainNotReady({
    config: tenant.config,
    node,
    report: tenant.reports?.[node],
    head: null,
    build: undefined,
    silent: tenant.silent?.includes(node) ?? false,
    quarantined: tenant.quarantined?.includes(node) ?? false,
    isPlanned: true,
  });
};

const explainHolder = (tenant: Tenant, holder: NodeId, scope: Scope): Finding => {
  const { config, pause } = tenant;
  const signs = `${config.id} signs on ${nodeName(config, holder)}`;
  const standbys = config.nodes.filter(({ id }) => id !== holder);
  if (standbys.length === 0) {
    return {
      code: 'SingleNode',
      message: `${signs} and has no other node.`,
      next: 'baton node add --help',
    };
  }
  if (pause) {
    return {
      code: 'Paused',
      message: `${signs} and is paused by ${getPrincipalName(pause.by)}.`,
      next: `baton resume ${config.id}`,
    };
  }
  const reasons = standbys.map(({ id, name }) => ({
    name,
    reason: explainUnusable(tenant, id, scope),
  }));
  if (reasons.some(({ reason }) => reason === null)) {
    return { code: 'StillHolds', message: `${signs}.`, next: getRetryCommand(scope.drain) };
  }
  const details = reasons.map(({ name, reason }) => `${name}: ${reason}`).join('; ');
  return {
    code: 'NoStandby',
    message: `${signs}, and no standby can take over (${details}).`,
    next: `baton status ${config.id}`,
  };
};

const checkLease = (tenant: Tenant, scope: Scope): Finding | null => {
  const { config, lease } = tenant;
  if (!lease || isEnded(lease)) return null;
  const isHolder = isOn(scope.drain, lease.holder);
  if (lease.phase === 'HELD') return isHolder ? explainHolder(tenant, lease.holder, scope) : null;
  if (!isHolder && !isOn(scope.drain, lease.candidate)) return null;
  const next = `baton status ${config.id}`;
  if (lease.claim === endClaim) {
    const message = `${config.id} is being retired, and ${nodeName(config, lease.holder)} has not been fenced yet.`;
    return { code: 'Retiring', message, next };
  }
  const node = nodeName(config, isHolder ? lease.holder : lease.candidate);
  const message = `${config.id} is in an unfinished move that involves ${node} (${lease.claim}).`;
  return { code: 'MoveUnderWay', message, next };
};

const checkTenant = (tenant: Tenant, scope: Scope): Finding | null => {
  if (tenant.isPrepared) return checkPrepared(tenant, scope);
  return tenant.config.custody === 'gate' ? checkMember(tenant, scope) : checkLease(tenant, scope);
};

export const listObstacles = (facts: MachineFacts, scope: Scope): DrainObstacle[] => [
  ...(facts.restoredTable ? [{ code: 'TableRestored', ...facts.restoredTable } as const] : []),
  ...facts.unreadable.map((validator): DrainObstacle => ({
    code: 'Unreadable',
    validator,
    message: `An item of ${validator} is malformed, so Baton cannot tell where it signs.`,
    next: `baton status ${validator}`,
  })),
  ...facts.tenants.flatMap((tenant) => {
    const finding = checkTenant(tenant, scope);
    return finding ? [{ ...finding, validator: tenant.config.id }] : [];
  }),
];
