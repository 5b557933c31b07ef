import type { ModalView } from '@slack/types';
import type { SlackSettings } from '../../adapters/aws/secrets/slack-settings.ts';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import { parseAttestedNode } from '../../core/compat/legacy-text.ts';
import { durationMs } from '../../core/safety/time.ts';
import {
  statementField,
  getFullStatement,
  validateForm,
  type SlackForm,
} from '../../core/slack/request.ts';
import { ErrorWithReply } from '../middleware/http.ts';
import { recordDecision } from './record-decision.ts';
import { buildRefusalDialog } from './slack-dialog.ts';
import { identifyApprover, requireBatonError, isRefusal, formatFailure } from './slack-approver.ts';
import { tryUpdateMessages, withReplyTimeout, type SlackActionDeps } from './slack-click.ts';

/**
 * Handles a submitted attestation dialog. It is recorded under the same rules as any other
 * decision.
 */

/**
 * Slack waits three seconds, which allows one probe. The first probe was taken when the attestation
 * was requested.
 */
const probeMs = durationMs(1_800);
/**
 * After these errors the same statement may be accepted later or with an addition, so the dialog
 * keeps it.
 */
const retryableCodes: readonly ErrorCode[] = ['HolderSigns', 'ProbeFailed'];

interface SubmitResult {
  readonly sentence: string;
  readonly reply:
    | { readonly response_action: 'errors'; readonly errors: Readonly<Record<string, string>> }
    | { readonly response_action: 'update'; readonly view: ModalView }
    | { readonly response_action: 'clear' };
}

const recordAttestation = async (
  form: SlackForm,
  settings: SlackSettings,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<SubmitResult> => {
  const { record, by } = await identifyApprover(form, settings, deps, signal);
  if (record.purpose !== 'attestation') {
    throw new BatonError(
      'ApprovalUnknown',
      `${record.validator} is not waiting for an attestation`,
      { fix: `baton status ${record.validator}` },
    );
  }
  const errors = validateForm(form, parseAttestedNode(record));
  const invalidFields = Object.keys(errors);
  if (invalidFields.length > 0) {
    return {
      sentence: `The dialog was sent with a wrong ${invalidFields.join(' and ')}.`,
      reply: { response_action: 'errors', errors },
    };
  }
  const request = {
    validator: record.validator,
    purpose: 'attestation',
    answer: 'approve',
    plan: form.plan,
  } as const;
  const { sentence } = await recordDecision(
    {
      by,
      request: { ...request, statement: getFullStatement(form) },
      id: form.approvalId,
      probeMs,
    },
    deps,
    signal,
  );
  return { sentence, reply: { response_action: 'clear' } };
};

/**
 * Shows a refusal in the dialog. If the outcome is unknown, the dialog stays open so that the same
 * statement can be sent again.
 * @throws ErrorWithReply if it is unknown whether the attestation was recorded.
 */
export const handleSubmit = async (
  form: SlackForm,
  settings: SlackSettings,
  deps: SlackActionDeps,
  signal: AbortSignal,
): Promise<SubmitResult> => {
  try {
    const submitted = await recordAttestation(form, settings, deps, signal);
    if (submitted.reply.response_action === 'clear') {
      await tryUpdateMessages(form, deps, withReplyTimeout(deps, signal));
    }
    return submitted;
  } catch (error) {
    const failure = requireBatonError(error);
    const errors = { [statementField]: formatFailure(failure) };
    if (retryableCodes.includes(failure.code)) {
      return { sentence: failure.message, reply: { response_action: 'errors', errors } };
    }
    if (!isRefusal(failure))
      throw new ErrorWithReply(failure, { response_action: 'errors', errors });
    return {
      sentence: failure.message,
      reply: { response_action: 'update', view: buildRefusalDialog(failure) },
    };
  }
};
