import * as z from 'zod';
import { isPending } from '../../approvals/decision.ts';
import { hashJson } from '../../canonical.ts';
import type { ApprovalRecord, WaitingRecord } from '../../safety/approval.ts';
import {
  nodeId,
  term,
  validatorId,
  type ExecutionName,
  type NodeId,
  type ValidatorId,
} from '../../safety/ids.ts';
import { isEnded, type Lease } from '../../safety/lease.ts';
import type { NodeReport } from '../../safety/report.ts';
import { toOneLine } from '../../safety/text.ts';
import type { VerdictState } from '../../watch/verdict.ts';
import type { Attempt } from '../attempts.ts';
import { failoverName, isStartedInTerm } from '../execution-names.ts';
import { hasSameHeartbeat } from './fence-progress.ts';
import type { Neighbour } from './neighbours.ts';

/**
 * An incident is the loss of a machine that holds several validators: one of them is down, and none
 * of their guards responds. It has one page, one request for approval and one slot in each hourly
 * limit. It is no evidence: each validator is still assessed and fenced by itself.
 */

/** A validator that the machine held, with its term and its guard's last report. */
const member = z.object({
  validator: validatorId,
  node: nodeId,
  term,
  sequence: z.number().int().min(0),
  rival: z.string().optional(),
  /** The label of its chain. */
  chain: z.string(),
  mode: z.enum(['watch', 'approve', 'auto']),
});
export type Member = z.infer<typeof member>;

const key = z.string().regex(/^[a-f0-9]{32}$/);

/** A machine's latest incident. Every write is conditional on `version`. */
export const incident = z.object({
  version: z.number().int().min(1),
  id: key,
  /** The key of its page. An incident that replaces an open one keeps that one's page. */
  page: key,
  machine: nodeId,
  name: z.string().overwrite(toOneLine),
  openedMs: z.number(),
  /** Sorted by validator. */
  members: z.tuple([member], member),
  /** Watch has handed its page to the sender. */
  isPaged: z.boolean(),
  closedMs: z.number().optional(),
  /** Random, because two watchers that write the same item would both succeed. */
  writer: z.string().optional(),
});
export type Incident = z.infer<typeof incident>;

/** The same for every validator on the machine, although each may know it by another node id. */
export const getMachineId = (
  node: NodeId,
  neighbours: readonly Pick<Neighbour, 'node'>[],
): NodeId => neighbours.reduce((min, other) => (other.node < min ? other.node : min), node);

/** Watchers that find the same loss create the same id. */
export const createIncident = (
  previous: Incident | undefined,
  fields: Pick<Incident, 'machine' | 'name' | 'openedMs' | 'members'>,
): Incident => {
  const id = hashJson([fields.members, previous?.id ?? '']).slice(0, 32);
  const page = previous && previous.closedMs === undefined ? previous.page : id;
  return { ...fields, version: (previous?.version ?? 0) + 1, id, page, isPaged: false };
};

export const findMember = ({ members }: Incident, validator: string): Member | undefined =>
  members.find((entry) => entry.validator === validator);

/** False once the guard has reported again, or a new one waits to take over. */
export const isStillSilent = (known: Member, report: NodeReport | undefined): boolean =>
  report !== undefined && hasSameHeartbeat(known, report);

/** True while the validator's key is on the lost machine, or is being moved away from it. */
export const isAffected = (
  known: Member,
  { lease, report }: { readonly lease: Lease | undefined; readonly report: NodeReport | undefined },
): boolean =>
  lease !== undefined &&
  ((lease.holder === known.node && isStillSilent(known, report)) ||
    (lease.phase !== 'HELD' && isStartedInTerm(lease.claim, known.term)));

/** Longer than the slowest chain takes to show that a validator is down. */
const maxDetectionMs = 1_800_000;

/** True if the incident need not stay open for this validator. */
export const hasRecovered = (
  known: Member,
  now: {
    readonly lease: Lease | undefined;
    readonly report: NodeReport | undefined;
    /** Watch stores none for a healthy validator. */
    readonly verdict: VerdictState | undefined;
    readonly openForMs: number;
  },
): boolean => {
  const { lease, report, verdict = 'healthy' } = now;
  if (!lease || isEnded(lease)) return true;
  if (lease.phase !== 'HELD' || verdict !== 'healthy') return false;
  return (
    lease.term > known.term || !isStillSilent(known, report) || now.openForMs >= maxDetectionMs
  );
};

/** The name under which the hourly limits count all failovers of the incident. */
export const getSlotName = ({ id, members: [first] }: Incident): ExecutionName =>
  failoverName({ ...first, episode: `lost-${id.slice(0, 12)}` });

/**
 * The state of the request that approvers were sent for the whole machine.
 * - `over`: it was withdrawn, replaced or not answered, or its execution has ended.
 */
export type RequestState = 'pending' | 'approved' | 'denied' | 'over';

/** @param attempts those of the request's validator. */
export const getRequestState = (
  record: Pick<WaitingRecord, 'state' | 'expiresAtMs' | 'execution'>,
  attempts: readonly Attempt[],
  nowMs: number,
): RequestState => {
  if (record.state === 'approved' || record.state === 'denied') return record.state;
  const hasEnded = attempts.some(({ execution, end }) => execution === record.execution && end);
  return isPending(record, nowMs) && !hasEnded ? 'pending' : 'over';
};

/** True if the request tells approvers that a power cut stops each of these validators. */
export const namesAll = (
  { validator, neighbours }: Pick<ApprovalRecord, 'validator' | 'neighbours'>,
  stopped: readonly ValidatorId[],
): boolean =>
  neighbours !== undefined && stopped.every((id) => id === validator || neighbours.includes(id));
