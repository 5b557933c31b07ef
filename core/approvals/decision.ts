import * as z from 'zod';
import { errorCodes } from '../errors.ts';
import {
  approvalRecord,
  decision,
  type ApprovalRecord,
  type WaitingRecord,
} from '../safety/approval.ts';
import { executionName, validatorId } from '../safety/ids.ts';

/** The contract of the approvals endpoint, shared by the function and the CLI. */

/** A prefix of a plan hash. Fewer than eight digits could match by chance. */
export const planPrefixPattern = /^[a-f0-9]{8,64}$/;
export const planPrefixLength = 12;

/**
 * The commands that approve or deny a request. The attest command includes no statement, so that an
 * operator who pastes it is prompted for one.
 */
export const getDecisionCommands = (
  record: Pick<ApprovalRecord, 'purpose' | 'validator' | 'planHash'>,
): { readonly yes: string; readonly no: string } =>
  record.purpose === 'approval'
    ? {
        yes: `baton approve ${record.validator} --plan ${record.planHash.slice(0, planPrefixLength)}`,
        no: `baton deny ${record.validator}`,
      }
    : {
        yes: `baton attest ${record.validator}`,
        no: `baton deny ${record.validator} --attestation`,
      };

/** Does not name the approver: that comes from the request's verified signature. */
export const decisionRequest = z.strictObject({
  validator: validatorId,
  purpose: approvalRecord.shape.purpose,
  answer: decision.shape.answer,
  /** A prefix of the plan hash, which proves that the approver saw this plan. */
  plan: z.string().regex(planPrefixPattern, 'expected the first 8 to 64 digits of the plan hash'),
  /** For an attestation: the operator's own description of what they did. */
  statement: decision.shape.statement,
});
export type DecisionRequest = z.infer<typeof decisionRequest>;

/** The state of the request after the decision was counted. */
export const decisionResponse = z.strictObject({
  state: approvalRecord.shape.state,
  counted: z.number().int().min(0).max(50),
  quorum: approvalRecord.shape.quorum,
  execution: executionName,
  validator: validatorId,
});
export type DecisionResponse = z.infer<typeof decisionResponse>;

/** Text from the other side is truncated instead of rejected. */
const truncatedText = (maxLength: number) =>
  z
    .string()
    .min(1)
    .transform((text) => text.slice(0, maxLength));

/**
 * A serialized BatonError that explains why a decision was not counted. An unknown code from
 * another version falls back to WorkflowFailed, so that its message is still shown.
 */
export const decisionFailure = z.strictObject({
  code: z.enum(errorCodes).catch('WorkflowFailed'),
  message: truncatedText(3_000),
  fix: truncatedText(3_000),
  field: truncatedText(400).optional(),
});

/** Submits decisions on pending requests. */
export interface DecisionClient {
  /**
   * @throws BatonError with the endpoint's error, or LeaseUnreachable if it is unknown whether the
   * decision was counted.
   */
  submit(request: DecisionRequest): Promise<DecisionResponse>;
}

export const isPending = (
  { state, expiresAtMs }: Pick<WaitingRecord, 'state' | 'expiresAtMs'>,
  nowMs: number,
): boolean => state === 'pending' && nowMs < expiresAtMs;

/**
 * A withdrawn request keeps its state and loses its deadline, so that earlier releases, which know
 * no such state, treat it as expired.
 */
export const withdrawnDeadlineMs = 0;

export const isWithdrawn = ({
  state,
  expiresAtMs,
}: Pick<WaitingRecord, 'state' | 'expiresAtMs'>): boolean =>
  state === 'pending' && expiresAtMs === withdrawnDeadlineMs;

export const withdrawalReasons = {
  approval: 'Baton withdrew the request, because the validator no longer needs this move',
  attestation: 'Baton withdrew the request, because the holder has given up its term',
} as const;
