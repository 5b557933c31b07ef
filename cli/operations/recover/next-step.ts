import { findStackRole, parseSessionRole, type StackRole } from '../../../core/config/roles.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import type { ErrorCode } from '../../../core/errors.ts';
import type { Unavailability } from '../../../core/failover/placement/placement.ts';
import type { ExecutionName, NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { isMidMove } from '../../../core/safety/resumption.ts';
import { getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import {
  canProve,
  hasQuorumWithout,
  type Prospect,
} from '../../../core/failover/readiness/proof-outlook.ts';
import type { FailoverPrediction } from '../../../core/failover/assess/predict.ts';

/**
 * Decides what `baton recover` does next. Pure. Recovery starts an ordinary failover, and proves
 * nothing itself.
 */

/**
 * The caller's role, judging by its name. `other` may have any permission, so each step is
 * attempted.
 */
export type CallerRole = StackRole | 'other';

/** @param arn the caller's ARN, from STS. */
export const parseCallerRole = (arn: string, stack: string): CallerRole =>
  findStackRole(parseSessionRole(arn), stack) ?? 'other';

export const mayApply = (role: CallerRole): boolean =>
  ['custodian', 'operator', 'other'].includes(role);
export const mayStart = (role: CallerRole): boolean =>
  ['requester', 'operator', 'other'].includes(role);

/** Whether the only change is the addition of this node. */
export const onlyAddsNode = (
  fields: readonly { readonly op: string; readonly path: string }[],
  name: string,
): boolean =>
  fields.length > 0 &&
  fields.every(({ op, path }) => op === '+' && path.startsWith(`nodes.${name}.`));

export interface RecoveryState {
  readonly validator: ValidatorId;
  /** The node that should take over. */
  readonly to: { readonly name: string; readonly id: NodeId };
  readonly lease: Lease;
  /**
   * The execution that is already moving this validator. `to` is null if Assess chooses the target.
   */
  readonly running: { readonly execution: ExecutionName; readonly to: NodeId | null } | null;
  readonly paused: { readonly by: string; readonly reason: string } | null;
  /** Set if the breaker or the table would make Assess refuse, whatever the node's state. */
  readonly blocked: Pick<FailoverPrediction, 'message' | 'next'> | null;
  readonly prospects: readonly Prospect[];
  /** From `suggestPolicyChanges`. */
  readonly changes: readonly string[];
  /** Why Assess would not accept the node as the candidate, or null. */
  readonly notReady: string | null;
  /** Set if its machine is drained or full, which waiting does not change. */
  readonly unavailable?: Unavailability | null;
}

export type NextStep =
  | { readonly step: 'done'; readonly sentence: string }
  | { readonly step: 'follow'; readonly execution: ExecutionName }
  | { readonly step: 'wait'; readonly reason: string }
  | { readonly step: 'start' }
  | {
      readonly step: 'refuse';
      readonly code: ErrorCode;
      readonly sentence: string;
      readonly fix: string;
    };

const refuse = (code: ErrorCode, sentence: string, fix: string): NextStep => ({
  step: 'refuse',
  code,
  sentence,
  fix,
});

/** Expects the new machine to be in the stored configuration already. */
export const decideNextStep = (state: RecoveryState): NextStep => {
  const { lease, to, running, paused, validator } = state;
  if (running) {
    // Assess prefers a standby to the holder, and chooses only one that is ready.
    const mayChooseIt = running.to === null && lease.holder !== to.id;
    if (mayChooseIt && state.notReady !== null) return { step: 'wait', reason: state.notReady };
    if (mayChooseIt || running.to === to.id)
      return { step: 'follow', execution: running.execution };
    const target = running.to ?? 'another node';
    return refuse(
      'RecoverRefused',
      `${running.execution} is moving ${validator} to ${target} already`,
      `baton explain ${running.execution}`,
    );
  }
  if (lease.holder === to.id) {
    if (lease.phase === 'HELD') {
      return {
        step: 'done',
        sentence: `${to.name} is the holder of ${validator} in term ${lease.term}.`,
      };
    }
    const message = `${to.name} is already the holder, term ${lease.term} is ${lease.phase} and no execution is running`;
    return refuse('RecoverRefused', message, `baton explain ${lease.claim}`);
  }
  if (paused) {
    return refuse(
      'Paused',
      `${validator} is paused by ${paused.by}: ${paused.reason}`,
      `baton resume ${validator}`,
    );
  }
  if (state.blocked) {
    return refuse('RecoverRefused', state.blocked.message, state.blocked.next ?? 'baton status');
  }
  if (state.unavailable) {
    const { reason, next } = state.unavailable;
    return refuse('MachineUnavailable', `${to.name} cannot take ${validator}: ${reason}`, next);
  }
  // A proof that an earlier execution recorded still counts.
  const hasProof = isMidMove(lease) && lease.evidence !== undefined;
  if (!hasProof && !canProve(state.prospects)) {
    const message = `at present, nothing could prove that ${lease.holder} cannot sign: a failover would end with nobody signing, so none was started`;
    const suggestion =
      state.changes.length === 0
        ? ''
        : ` A custodian could change validators.yaml: ${state.changes.join(' Or: ')}`;
    return refuse(
      'EvidenceImpossible',
      message,
      `Bring ${lease.holder} back if you can.${suggestion}`,
    );
  }
  return state.notReady === null ? { step: 'start' } : { step: 'wait', reason: state.notReady };
};

/** Describes who must approve before the fence begins. Null if the policy requires no approval. */
export const describeApproval = (
  { id, policy }: Pick<ValidatorConfig, 'id' | 'policy'>,
  caller: string,
  isAlone = false,
): string | null => {
  const { mode, quorum, approvers } = policy;
  if (mode === 'auto') return null;
  if (isAlone)
    return `One of ${approvers.join(', ')} must approve it, and that may be you: baton approve ${id}`;
  const requirement = `${quorum} of ${approvers.join(', ')} must approve it, and the requester cannot`;
  return hasQuorumWithout(policy, caller)
    ? `${requirement}: baton approve ${id}`
    : `${requirement}: too few are left, so it would expire.`;
};

export const describeWatermark = (
  watermark: Watermark | null,
  nodes: { readonly to: string; readonly from: string },
): string => {
  if (watermark === null) {
    return `The starting watermark of ${nodes.to} cannot be determined from here. ReleaseKey queries the vantages itself, and releases nothing until they respond.`;
  }
  const unit = watermark.kind === 'consensus' ? 'height' : 'slot';
  return [
    `${nodes.to} will sign nothing at or below ${unit} ${getHeight(watermark)}, because ${nodes.from} may have signed that far. That rises until the fence is proven.`,
    `Those duties are missed on purpose. Only a proof that carries the exact last duty of ${nodes.from} lowers that watermark.`,
  ].join(' ');
};
