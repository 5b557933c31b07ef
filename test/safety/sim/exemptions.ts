import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../adapters/aws/items.ts';
import { chainLabel, type ValidatorConfig } from '../../../core/config/config.ts';
import type { Starts } from '../../../core/failover/hourly-limit.ts';
import type { Pause } from '../../../core/failover/pause.ts';
import type { ApprovalRecord } from '../../../core/safety/approval.ts';
import type { EvidenceKind } from '../../../core/safety/evidence.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { covers } from '../../../core/safety/watermark.ts';
import type { Chain } from './chain.ts';
import { readWriterId } from './documents.ts';
import type { SimEc2 } from './ec2.ts';
import { publicKey as enrolledKey } from './enrolment.ts';
import type { Machine } from './machine.ts';
import type { SimStates } from './step-functions.ts';
import type { Table } from './table.ts';

/**
 * The only states in which Baton may wait for an operator. They follow from the simulated machines
 * and from what operators did, never from Baton's verdicts, refusals or quarantine records. A state
 * from which Baton could safely move on does not belong here.
 */

/** One validator, and the true state of everything around it. */
export interface Deployment {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly machines: ReadonlyMap<string, Machine>;
  readonly table: Table;
  readonly states: SimStates;
  readonly ec2: SimEc2;
  readonly chain: Chain;
  readonly publicKey: string;
  /** When its key last signed. */
  readonly lastSignedMs: number;
}

const readItem = <T>({ table }: Deployment, pk: string): T | undefined => {
  const item = table.items.get(pk);
  return item && (unmarshall(item) as T);
};

const isTableRestored = (deployment: Deployment): boolean =>
  deployment.table.restored && !deployment.table.items.has(itemKeys.table());

const isBreakerOpen = (deployment: Deployment): boolean =>
  (readItem<{ last: number }>(deployment, itemKeys.breaker('suspicions'))?.last ?? 0) >
  (readItem<{ through: number }>(deployment, itemKeys.breaker('clearance'))?.through ?? 0);

const isPaused = (deployment: Deployment): boolean =>
  readItem<Partial<Pause>>(deployment, itemKeys.pause(deployment.config.id))?.reason !== undefined;

/** The last decision is a denial. It no longer counts once the validator has recovered since. */
const isDenied = (deployment: Deployment): boolean => {
  const { table, config, lease, states, lastSignedMs } = deployment;
  const decided = [...table.items]
    .filter(([pk]) => pk.startsWith(itemKeys.approval('')))
    .map(([, item]) => unmarshall(item) as ApprovalRecord)
    .findLast(
      ({ validator, state }) =>
        validator === config.id && (state === 'approved' || state === 'denied'),
    );
  if (decided?.state !== 'denied') return false;
  const deniedMs = states.executions.get(decided.execution)?.endedMs ?? Infinity;
  return lease.phase !== 'HELD' || lastSignedMs < deniedMs;
};

/** A slot of an execution that never took a term is a leak, so it does not count. */
const isLimitReached = (deployment: Deployment): boolean => {
  const { config, states } = deployment;
  const moves = [...states.executions.values()].filter(
    ({ name, entered }) => name.startsWith(`${config.id}.`) && entered.has('Settle'),
  );
  if (moves.length >= config.policy.maxPerDay) return true;
  const hourly = readItem<Starts>(deployment, `breaker#starts#${chainLabel(config.chain)}`);
  if (!hourly) return false;
  const used = hourly.started.filter(
    ({ execution }) => states.executions.get(execution)?.entered.has('Fence') ?? true,
  );
  return used.length >= hourly.most;
};

/**
 * The chain waits for another key, or for a duty at or below the starting watermark, which only two
 * operators may lower.
 */
const isChainHalted = ({ chain: { awaitedDuty }, publicKey, lease }: Deployment): boolean => {
  if (awaitedDuty === null) return false;
  if (publicKey !== enrolledKey) return true;
  return lease.watermark !== undefined && covers(lease.watermark, awaitedDuty);
};

const isRunning = ({ up, power }: Machine): boolean => up && power === 'running';

/** Its guard stays closed, as it must, because another program really had the node's identity. */
const isLockedOut = ({ sharedIdentity, guard }: Machine): boolean =>
  sharedIdentity && guard !== null && (guard.displaced || guard.unproven !== null);

/** A validator that a fence command stopped counts, because Baton can start it again. */
const isHealthy = (machine: Machine): boolean =>
  isRunning(machine) && (machine.nodeUp || machine.nodeMasked) && !isLockedOut(machine);

const hasHealthyNode = ({ config, machines }: Deployment): boolean =>
  config.nodes.some(({ id }) => {
    const machine = machines.get(id);
    return machine !== undefined && isHealthy(machine);
  });

/** True if the holder can sign again itself, or can be proven fenced without an operator. */
const canProveFence = (deployment: Deployment): boolean => {
  const { config, lease, machines, ec2 } = deployment;
  const holder = machines.get(lease.holder);
  if (lease.phase === 'FENCED' || (holder && isHealthy(holder))) return true;
  if (!holder) return false;
  const report = readItem<NodeReport>(deployment, itemKeys.node(config.id, lease.holder));
  const isPossible: Record<EvidenceKind, boolean> = {
    relinquished: isRunning(holder) && !isLockedOut(holder),
    // Stopping this machine proves nothing if a copy of it wrote the last report.
    stopped:
      isRunning(holder) && (!holder.sharedIdentity || readWriterId(holder) === report?.writer),
    'powered-off': holder.options.node.power === true && !ec2.canHibernate(holder.id),
    lapsed: report?.armed === true && report.armedTerm === lease.releasedTerm,
    attested: false,
  };
  return config.policy.evidence.some((kind) => isPossible[kind]);
};

const rules = {
  tableRestored: isTableRestored,
  breakerOpen: isBreakerOpen,
  paused: isPaused,
  denied: isDenied,
  limitReached: isLimitReached,
  chainHalted: isChainHalted,
  noHealthyNode: (deployment) => !hasHealthyNode(deployment),
  noProof: (deployment) => !canProveFence(deployment),
} satisfies Record<string, (deployment: Deployment) => boolean>;

export type Exemption = keyof typeof rules;

/** Returns why this validator may wait for an operator, or null if Baton must recover it. */
export const findExemption = (deployment: Deployment): Exemption | null =>
  (Object.keys(rules) as Exemption[]).find((name) => rules[name](deployment)) ?? null;
