import type { InputBlock, ModalView, PlainTextInput } from '@slack/types';
import type { BatonError } from '../../core/errors.ts';
import { longestStatement, shortestStatement } from '../../core/approvals/statement.ts';
import { parseAttestedNode } from '../../core/legacy-text.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { escaped, momentOf, plain, section } from '../../core/slack/message.ts';
import {
  attestAction,
  metadataOf,
  nodeField,
  statementField,
  type SlackClick,
} from '../../core/slack/request.ts';
import { atStake } from '../../core/watch/still-signing.ts';
import { formatApprover, formatFailure } from './slack-approver.ts';

/** The Slack dialog for an attestation, and the dialog that replaces it after a refusal. */

/** Leaves room for the node name, which is prepended to the statement. */
const maxTypedLength = longestStatement - 60;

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
  label: plain(options.label, 2_000),
  hint: plain(options.hint, 2_000),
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
  private_metadata: metadataOf(click),
  title: plain('Attest', 24),
  submit: plain('Attest', 24),
  close: plain('Cancel', 24),
  blocks: [
    { type: 'section', text: plain(record.sentence, 3_000) },
    section(
      `*Node* ${escaped(parseAttestedNode(record).join(', ') || 'not known', 100)}\n*Validator* ${escaped(record.validator, 100)}\n` +
        `*Asked by* ${formatApprover(record.requester)}\n*Until* ${momentOf(record.expiresAtMs)}`,
    ),
    section(`${atStake} Attest only what you did and checked yourself.`),
    buildInput(statementField, {
      label: 'What did you do?',
      hint: `Say what you did and how you checked it, in ${shortestStatement} to ${maxTypedLength} letters. Baton keeps this as proof, with your name.`,
      element: { multiline: true, min_length: shortestStatement, max_length: maxTypedLength },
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
  title: plain('Not counted', 24),
  close: plain('Close', 24),
  blocks: [section(formatFailure(failure))],
});
