import type { SlackSettings } from '../../adapters/aws/secrets/slack-settings.ts';
import { findSlackApprover } from '../../core/config/slack-names.ts';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import { endWithPeriod } from '../../core/format.ts';
import { getPrincipalName, type ApprovalRecord } from '../../core/safety/approval.ts';
import { escapeSlackText } from '../../core/slack/message.ts';
import type { SlackInteraction } from '../../core/slack/request.ts';
import type { Deps } from '../middleware/deps.ts';

/** Maps a Slack user to an approver, and formats failures for that user. */

const maxReplyLength = 1_000;

/** These codes mean that nothing was recorded. After any other failure the outcome is unknown. */
const refusalCodes: readonly ErrorCode[] = [
  'ApprovalUnknown',
  'ApproverNotAllowed',
  'PlanChanged',
  'ApprovalInvalid',
  'ApprovalExpired',
  'HolderSigns',
  'ProbeFailed',
];
export const isRefusal = ({ code }: BatonError): boolean => refusalCodes.includes(code);

/** Escaped for Slack. */
export const formatFailure = (failure: BatonError): string => {
  const prefix = isRefusal(failure)
    ? 'Not counted'
    : 'Your answer may not have been counted. Send it again; it counts only once';
  return escapeSlackText(
    `${prefix}: ${endWithPeriod(failure.message)} ${failure.fix}`,
    maxReplyLength,
  );
};

/** Returns a BatonError and rethrows anything else. */
export const requireBatonError = (error: unknown): BatonError => {
  if (error instanceof BatonError) return error;
  throw error;
};

/**
 * Returns the approval record, and the user's full entry in its list of approvers.
 * @throws BatonError ApprovalUnknown or ApproverNotAllowed.
 */
export const identifyApprover = async (
  request: SlackInteraction,
  settings: SlackSettings,
  { approvals }: Pick<Deps, 'approvals'>,
  signal: AbortSignal,
): Promise<{ record: ApprovalRecord; by: string }> => {
  const record = await approvals.read(request.approvalId, signal);
  if (record === undefined) {
    throw new BatonError('ApprovalUnknown', 'there is no such approval', { fix: 'baton status' });
  }
  const by =
    request.guest || request.team !== settings.team
      ? undefined
      : findSlackApprover(record.approvers, request);
  if (by !== undefined) return { record, by };
  throw new BatonError(
    'ApproverNotAllowed',
    `${request.team}/${request.user} is not among the approvers`,
    {
      fix: 'List Slack approvers in validators.yaml as slack/TEAM/USER/NAME.',
    },
  );
};

export const formatApprover = (arn: string): string => escapeSlackText(getPrincipalName(arn), 100);
