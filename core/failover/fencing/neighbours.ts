import { reportsDistress } from '../../compat/legacy-text.ts';
import type { NodeConfig, ValidatorConfig } from '../../config/config.ts';
import { getPowerConfig, listMachineIds } from '../../config/power.ts';
import { maxReportIntervalMs } from '../../guard/pace.ts';
import type { ApprovalRecord } from '../../safety/approval.ts';
import type { NodeId, ValidatorId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import type { CutGuard } from '../../safety/power-proof.ts';
import { stopsWithoutTable, type NodeReport } from '../../safety/report.ts';
import { durationMs } from '../../safety/time.ts';
import { lapseMs } from '../../safety/timing.ts';
import type { VerdictState } from '../../watch/verdict.ts';
import type { Heartbeat } from './fence-progress.ts';

/** A neighbour is another validator that has a node on the same machine. */

type Fleet = readonly Pick<ValidatorConfig, 'id' | 'nodes'>[];

const getWebhookUrl = (node: NodeConfig): string | undefined => {
  const power = getPowerConfig(node);
  return power?.kind === 'webhook' ? new URL(power.url).href : undefined;
};

/**
 * Two nodes that share one of these are on one machine. A webhook that serves two nodes of one
 * validator must tell machines apart by node id, so its URL identifies none.
 */
export const listMachineKeys = ({ nodes }: Fleet[number], node: NodeConfig): string[] => {
  const url = getWebhookUrl(node);
  const isOwnUrl =
    url !== undefined && !nodes.some((other) => other !== node && getWebhookUrl(other) === url);
  return [node.id, ...listMachineIds(node), ...(isOwnUrl ? [url] : [])];
};

/** The nodes of `other` that are on the same machine as this node. */
export const findNodesOnMachine = (
  config: Fleet[number],
  id: NodeId,
  other: Fleet[number],
): NodeId[] => {
  const node = config.nodes.find((entry) => entry.id === id);
  const keys = node ? listMachineKeys(config, node) : [id];
  return other.nodes
    .filter((entry) => listMachineKeys(other, entry).some((key) => keys.includes(key)))
    .map((entry) => entry.id);
};

export interface SharedMachine {
  readonly validator: ValidatorId;
  readonly node: NodeConfig;
  readonly neighbours: readonly ValidatorId[];
}

/** Every node whose power Baton can cut, and whose machine another validator uses too. */
export const findSharedMachines = (fleet: Fleet): SharedMachine[] => {
  const nodes = fleet.flatMap((config) =>
    config.nodes.map((node) => ({
      validator: config.id,
      node,
      keys: listMachineKeys(config, node),
    })),
  );
  const users = Map.groupBy(
    nodes.flatMap(({ validator, keys }) => keys.map((key) => ({ key, validator }))),
    ({ key }) => key,
  );
  return nodes.flatMap(({ validator, node, keys }) => {
    const all = keys.flatMap((key) => users.get(key) ?? []).map((user) => user.validator);
    const neighbours = [...new Set(all)].filter((id) => id !== validator).toSorted();
    return node.power !== false && neighbours.length > 0 ? [{ validator, node, neighbours }] : [];
  });
};

/** What the table shows about one of a neighbour's nodes on the machine. */
export interface Neighbour {
  readonly config: ValidatorConfig;
  /** It is not enrolled, and signs with its own key on the node that `config.holder` names. */
  readonly isPrepared?: boolean;
  readonly node: NodeId;
  readonly lease: Lease | undefined;
  readonly report: NodeReport | undefined;
  /** Watch's verdict. It stores none for a healthy validator. */
  readonly verdict: VerdictState | undefined;
}

export const hasOwnKeyThere = ({ config, node, isPrepared }: Neighbour): boolean =>
  isPrepared === true && config.nodes.some(({ id, name }) => id === node && name === config.holder);

/**
 * A prepared validator starts with its own key when its machine boots. Unless the chain shows it
 * down, its operator may have started it on another machine.
 */
export const maySignTwiceAtBoot = (neighbour: Neighbour): boolean =>
  hasOwnKeyThere(neighbour) && neighbour.verdict !== 'failing' && neighbour.verdict !== 'halted';

export const toCutGuard = ({
  config,
  node,
  lease,
  report,
}: Omit<Neighbour, 'verdict'>): CutGuard => ({
  validator: config.id,
  node,
  term: lease?.phase === 'FENCING' && lease.holder === node ? lease.term : undefined,
  writer: report?.writer,
});

/** True if the neighbour has the right to sign on this node. */
export const maySignThere = (neighbour: Neighbour): boolean => {
  const { config, node, lease, report } = neighbour;
  if (neighbour.isPrepared) return hasOwnKeyThere(neighbour);
  if (reportsDistress(report, 'KeysActive')) return true;
  return config.custody === 'gate'
    ? report?.signing === true
    : lease?.holder === node && lease.phase !== 'FENCED';
};

/** An active-active member reports this often, and cannot sign without the table. */
export const memberSilenceMs = maxReportIntervalMs + 3_000;

/** How long the guard's report must stand still before it has stopped signing. */
const getStopSilenceMs = ({ config, report, isPrepared }: Neighbour): number => {
  // It signs without its guard.
  if (isPrepared || reportsDistress(report, 'KeysActive')) return Infinity;
  if (config.custody === 'gate') return memberSilenceMs;
  return report && stopsWithoutTable(report)
    ? lapseMs(durationMs(report.leaseMs), config.timing)
    : Infinity;
};

const hasFailed = ({ config, lease, verdict, isPrepared }: Neighbour): boolean => {
  // It cannot fail over, so a cut would keep it from coming back.
  if (isPrepared) return false;
  // The chain shows the other members' signatures, and the verdict after a release is the previous
  // holder's.
  if (config.custody === 'gate' || lease?.phase === 'RELEASED') return false;
  return verdict === 'failing' || (verdict === 'halted' && lease?.phase === 'FENCING');
};

/** Only `stopped` allows a cut without approval. */
export type NeighbourState = 'stopped' | 'signing' | 'unknown';

export const getNeighbourState = (
  neighbour: Neighbour,
  heartbeat: Heartbeat | undefined,
  waitedMs: number,
): NeighbourState => {
  if (!maySignThere(neighbour) || hasFailed(neighbour)) return 'stopped';
  if (heartbeat === undefined) return 'unknown';
  if (waitedMs - heartbeat.sinceMs >= getStopSilenceMs(neighbour)) return 'stopped';
  return heartbeat.hasChanged && neighbour.report?.signing === true ? 'signing' : 'unknown';
};

/**
 * What the validator's latest approval record means for a cut that stops these neighbours.
 * - `approved`: it names them all.
 * - `pending`: approvers have been asked.
 * - `refused`: they denied it for this holder, or let this execution's request expire.
 * - `missing`: they have not been asked.
 */
export const checkCutApproval = (
  record: ApprovalRecord | undefined,
  cut: {
    readonly lease: Lease;
    readonly planHash: string;
    readonly neighbours: readonly ValidatorId[];
    readonly nowMs: number;
  },
): 'approved' | 'pending' | 'refused' | 'missing' => {
  const { lease, planHash, neighbours, nowMs } = cut;
  if (record?.purpose !== 'approval') return 'missing';
  const isOwn = record.execution === lease.claim;
  const isForHolder = record.node === lease.holder && (record.term ?? 0) > lease.releasedTerm;
  if (record.state === 'approved') {
    const isForThisCut =
      (isOwn && record.planHash === planHash) || (isForHolder && record.term === lease.term);
    const namesAll = neighbours.every((id) => record.neighbours?.includes(id) === true);
    return isForThisCut && namesAll ? 'approved' : 'missing';
  }
  if (!isForHolder) return 'missing';
  if (record.state === 'denied') return 'refused';
  if (!isOwn) return 'missing';
  return record.state === 'pending' && nowMs < record.expiresAtMs ? 'pending' : 'refused';
};

export const describeSharing = (node: string, neighbours: readonly string[]): string =>
  `Cutting the power of ${node} also stops ${neighbours.join(', ')}, on the same machine.`;
