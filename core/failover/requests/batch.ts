import * as z from 'zod';
import { canonicalJson } from '../../canonical.ts';
import { nodeName, type ValidatorConfig } from '../../config/config.ts';
import { BatonError } from '../../errors.ts';
import { parseWith } from '../../parse.ts';
import { approvalPolicy, maxBatchPolicies, type ApprovalPolicy } from '../../safety/approval.ts';
import { getMoveKind } from '../../safety/batch-approval.ts';
import {
  batchId,
  nodeId,
  term,
  validatorId,
  type ExecutionName,
  type NodeId,
  type Term,
} from '../../safety/ids.ts';
import { toOneLine } from '../../safety/text.ts';
import { failoverName } from '../execution-names.ts';
import { moveRequest } from './move-request.ts';
import { namedNode } from '../plan.ts';

/**
 * A batch is a fixed list of moves that one approval covers. Each move is an ordinary execution.
 * The first, the lead, requests the approval, which is bound to the hash of the whole batch.
 */

export const maxBatchMoves = 1_000;
/** Below DynamoDB's 400 KB for an item, which counts fewer bytes than JSON does. */
const maxBatchBytes = 350_000;

export const batchKinds = ['drain', 'return', 'lost-machine'] as const;
export type BatchKind = (typeof batchKinds)[number];

export const batchMove = z.strictObject({
  validator: validatorId,
  from: nodeId,
  to: nodeId,
  /** The term in which `from` holds the key. The move ends it, and so can happen only once. */
  term,
  /** The hash of the validator's configuration. */
  config: z.string().length(64),
});
export type BatchMove = z.infer<typeof batchMove>;

export const batchMoves = z
  .array(batchMove.refine(({ from, to }) => from !== to, 'expected a move to another node'))
  .max(maxBatchMoves)
  .refine(
    (moves) => new Set(moves.map(({ validator }) => validator)).size === moves.length,
    'expected at most one move for each validator',
  );

export const batch = z.strictObject({
  id: batchId,
  kind: z.enum(batchKinds),
  /** The drained or lost machines. Empty for a return. */
  machines: z.array(nodeId).max(maxBatchMoves),
  /** An operator's ARN, from the signature of the request, or `watch`. */
  requester: moveRequest.shape.cause.shape.by,
  reason: moveRequest.shape.cause.shape.reason,
  createdAtMs: z.number().int().min(0),
  /** No move begins from this time on. */
  expiresAtMs: z.number().int().min(0),
  /** The lead comes first. A drain of an idle machine has no moves. */
  moves: batchMoves,
  /** The distinct policies of the moves that need an approval. Empty if none does. */
  policies: z.array(approvalPolicy).max(maxBatchPolicies),
  /** The names of the nodes in `moves`, for display. */
  nodes: z.array(namedNode),
});
export type Batch = z.infer<typeof batch>;

/** Written once. After that no further move of the batch begins; those under way finish. */
export const batchEnd = z.strictObject({
  state: z.enum(['done', 'failed', 'cancelled']),
  atMs: z.number().int().min(0),
  /** The operator who cancelled the batch. */
  by: moveRequest.shape.cause.shape.by.optional(),
  reason: z.string().overwrite(toOneLine).max(2_000).optional(),
});
export type BatchEnd = z.infer<typeof batchEnd>;

const hourMs = 3_600_000;
/**
 * How long moves may begin, beyond the time that approvers have. On Ethereum each wave of a planned
 * batch waits for an attestation. The failovers of a lost machine all begin at once.
 */
const validityMs: Record<BatchKind, number> = {
  drain: 6 * hourMs,
  return: 6 * hourMs,
  'lost-machine': hourMs,
};

export interface ProposedMove {
  /** The stored configuration and its hash, never values from a request. */
  readonly config: ValidatorConfig;
  readonly configHash: string;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: Term;
  /** Requires approval even under policy `auto`, as the stack's `ApprovalRequired` does. */
  readonly approvalAlways: boolean;
}

const needsApproval = ({ config, approvalAlways }: ProposedMove): boolean =>
  approvalAlways || config.policy.mode !== 'auto';

const listPolicies = (moves: readonly ProposedMove[]): ApprovalPolicy[] => {
  const policies = moves.filter(needsApproval).map(({ config: { id, policy } }) => {
    if (policy.approvers.length === 0) {
      throw new BatonError('ApproverNotAllowed', `${id} has no approver who could approve a move`, {
        field: 'policy.approvers',
        fix: 'Add approvers to validators.yaml and apply it.',
      });
    }
    return { approvers: policy.approvers.toSorted(), quorum: policy.quorum };
  });
  return [...new Map(policies.map((policy) => [canonicalJson(policy), policy])).values()];
};

/** Everyone who may answer the batch's request. */
export const listApprovers = (policies: readonly ApprovalPolicy[]): string[] => [
  ...new Set(policies.flatMap(({ approvers }) => approvers)),
];

const listNodes = (moves: readonly ProposedMove[]): Batch['nodes'] => {
  const nodes = moves.flatMap(({ config, from, to }) =>
    [from, to].map((id) => ({ id, name: nodeName(config, id) })),
  );
  return [...new Map(nodes.map((node) => [node.id, node])).values()];
};

/**
 * Keeps the order of the moves, except that the first one that needs an approval becomes the lead.
 * @throws BatonError InputInvalid if the batch is malformed or too large, or ApproverNotAllowed if
 * nobody could approve one of its moves.
 */
export const createBatch = (
  options: Pick<Batch, 'id' | 'kind' | 'requester' | 'reason'> & {
    readonly machines: readonly NodeId[];
    readonly moves: readonly ProposedMove[];
    readonly nowMs: number;
  },
): Batch => {
  const { id, kind, machines, requester, reason, nowMs } = options;
  const lead = options.moves.find(needsApproval);
  const moves = lead ? [lead, ...options.moves.filter((move) => move !== lead)] : options.moves;
  const fix = 'Move fewer validators at a time.';
  const created = parseWith(
    batch,
    {
      id,
      kind,
      machines,
      requester,
      reason,
      createdAtMs: nowMs,
      expiresAtMs: nowMs + (lead?.config.policy.approvalMs ?? 0) + validityMs[kind],
      moves: moves.map(({ config, configHash, from, to, term }) => ({
        validator: config.id,
        from,
        to,
        term,
        config: configHash,
      })),
      policies: listPolicies(moves),
      nodes: listNodes(moves),
    },
    { what: 'the list of moves', code: 'InputInvalid', fix },
  );
  parseWith(approvalPolicy.shape.approvers, listApprovers(created.policies), {
    what: 'the approvers of the list of moves',
    code: 'InputInvalid',
    fix,
  });
  const bytes = Buffer.byteLength(JSON.stringify(created));
  if (bytes > maxBatchBytes) {
    const message = `the list of moves takes ${bytes} bytes, and at most ${maxBatchBytes} can be stored`;
    throw new BatonError('InputInvalid', message, { fix });
  }
  return created;
};

/** The name is derived from the batch, so that Step Functions refuses a second start of a move. */
export const getMoveExecution = (
  { id, kind }: Pick<Batch, 'id' | 'kind'>,
  { validator, term }: Pick<BatchMove, 'validator' | 'term'>,
): ExecutionName => failoverName({ validator, term, episode: `${kind}-${id}` });

/** True for the one execution that may request the approval of a drain or a return. */
export const isLead = (stored: Batch, execution: string): boolean =>
  stored.moves[0] !== undefined && getMoveExecution(stored, stored.moves[0]) === execution;

/**
 * The name and input of a move's execution. A failover names no target, so that Assess can choose
 * another one, outside the batch, if the listed one is not ready.
 */
export const buildMoveStart = (
  stored: Batch,
  move: BatchMove,
): { name: ExecutionName; input: z.output<typeof moveRequest> } => {
  const kind = getMoveKind(stored);
  const isPlanned = kind === 'switchover';
  return {
    name: getMoveExecution(stored, move),
    input: {
      validator: move.validator,
      kind,
      ...(isPlanned && { to: move.to }),
      batch: stored.id,
      cause: {
        kind: isPlanned ? 'operator' : 'verdict',
        by: stored.requester,
        reason: stored.reason,
      },
    },
  };
};
