import type { InputBlock, ModalView, PlainTextInput } from '@slack/types';
import type { BatonError } from '../../core/errors.ts';
import { maxStatementLength, minStatementLength } from '../../core/approvals/statement.ts';
import { parseAttestedNode } from '../../core/compat/legacy-text.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import {
  buildRequestBlocks,
  escapeMarkdown,
  formatSlackDate,
  plainText,
  section,
} from '../../core/slack/message.ts';
import {
  attestAction,
  encodeDialogMetadata,
  nodeField,
  statementField,
  type SlackClick,
} from '../../core/slack/request.ts';
import { formatApprover, formatFailure } from './slack-approver.ts';

/** The Slack dialog for an attestation, and the dialog that replaces it after a refusal. */

/** Leaves room for the node name, which is prepended to the statement. */
const maxTypedLength = maxStatementLength - 60;

const buildInput = (
  name: string,
  options: {
    readonly label: string;
    readonly hint: string;
    readonly element: Omit<PlainTextInput, 'type' | 'action_id'>;
  },
): InputBlock => ({
  type: 'input',
  block_id: name,
  label: plainText(options.label, 2_000),
  hint: plainText(options.hint, 2_000),
  element: { type: 'plain_text_input', action_id: name, ...options.element },
});

/**
 * Shows the request and the node, with two input fields. Slack returns the originating message with
 * the submission.
 */
export const buildAttestDialog = (
  record: ApprovalRecord,
  click: Pick<SlackClick, 'approvalId' | 'plan' | 'message'>,
): ModalView => ({
  type: 'modal',
  callback_id: attestAction,
  private_metadata: encodeDialogMetadata(click),
  title: plainText('Attest', 24),
  submit: plainText('Attest', 24),
  close: plainText('Cancel', 24),
  blocks: [
    ...buildRequestBlocks(record),
    section(
      `*Node:* ${escapeMarkdown(parseAttestedNode(record).join(', ') || 'not known', 100)}\n*Validator:* ${escapeMarkdown(record.validator, 100)}\n` +
        `*Requested by:* ${formatApprover(record.requester)}\n*Deadline:* ${formatSlackDate(record.expiresAtMs)}`,
    ),
    section('Attest only what you did and checked yourself.'),
    buildInput(statementField, {
      label: 'What did you do?',
      hint: `Describe what you did and how you checked it, in ${minStatementLength} to ${maxTypedLength} characters. Baton keeps this as proof, with your name.`,
      element: { multiline: true, min_length: minStatementLength, max_length: maxTypedLength },
    }),
    buildInput(nodeField, {
      label: 'Type the name of the node',
      hint: 'Exactly as shown above.',
      element: { max_length: 40 },
    }),
  ],
});

/** Replaces the dialog. It has no fields and no submit button. */
export const buildRefusalDialog = (failure: BatonError): ModalView => ({
  type: 'modal',
  title: plainText('Not counted', 24),
  close: plainText('Close', 24),
  blocks: [section(formatFailure(failure))],
});
