import type { InputBlock, ModalView, PlainTextInput } from '@slack/types';
import type { BatonError } from '../../core/errors.ts';
import {
  attestedFacts,
  formatFact,
  stoppedClientWarning,
} from '../../core/approvals/attestation.ts';
import { maxStatementLength } from '../../core/approvals/statement.ts';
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
  factField,
  nodeField,
  statementField,
  type SlackClick,
} from '../../core/slack/request.ts';
import { formatApprover, formatFailure } from './slack-approver.ts';

/** The Slack dialog for an attestation, and the dialog that replaces it after a refusal. */

/** Leaves room for the fact, which is prepended to the note. */
const maxTypedLength = maxStatementLength - 80;

const buildInput = (
  name: string,
  options: {
    readonly label: string;
    readonly hint: string;
    readonly isOptional?: true;
    readonly element: Omit<PlainTextInput, 'type' | 'action_id'>;
  },
): InputBlock => ({
  type: 'input',
  block_id: name,
  label: plainText(options.label, 2_000),
  hint: plainText(options.hint, 2_000),
  ...(options.isOptional && { optional: true }),
  element: { type: 'plain_text_input', action_id: name, ...options.element },
});

/** Neither fact is selected at first. */
const buildFactInput = (record: ApprovalRecord): InputBlock => {
  const [name = 'the node'] = parseAttestedNode(record);
  return {
    type: 'input',
    block_id: factField,
    label: plainText('Which did you see yourself?', 2_000),
    hint: plainText(stoppedClientWarning, 2_000),
    element: {
      type: 'radio_buttons',
      action_id: factField,
      options: attestedFacts.map((fact) => ({
        value: fact,
        text: plainText(formatFact(fact, name), 75),
      })),
    },
  };
};

/**
 * Shows the request and the node, with the input fields. Slack returns the originating message with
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
    buildFactInput(record),
    buildInput(statementField, {
      label: 'Note',
      hint: 'Baton keeps it with the proof and your name.',
      isOptional: true,
      element: { multiline: true, max_length: maxTypedLength },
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
