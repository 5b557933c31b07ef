import type { BatonError } from '../../core/errors.ts';
import { nodeNamesOf } from '../../core/approvals/count-answer.ts';
import { longestStatement, shortestStatement } from '../../core/approvals/statement.ts';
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
import { nameOf, toldOf } from './slack-person.ts';

/** The dialog in which a person attests, and what it becomes when nothing was counted. */

/** The name of the node is put before it. */
const longestTyped = longestStatement - 60;

type SlackDialog = Readonly<Record<string, unknown>>;

const inputOf = (
  name: string,
  of: { readonly label: string; readonly hint: string; readonly element: SlackDialog },
): SlackDialog => ({
  type: 'input',
  block_id: name,
  label: plain(of.label, 2_000),
  hint: plain(of.hint, 2_000),
  element: { type: 'plain_text_input', action_id: name, ...of.element },
});

/**
 * What is asked, about which node, and two fields; the message that it was opened from comes back
 * with it.
 */
export const dialogOf = (
  record: ApprovalRecord,
  click: Pick<SlackClick, 'approvalId' | 'plan' | 'message'>,
): SlackDialog => ({
  type: 'modal',
  callback_id: attestAction,
  private_metadata: metadataOf(click),
  title: plain('Attest', 24),
  submit: plain('Attest', 24),
  close: plain('Cancel', 24),
  blocks: [
    { type: 'section', text: plain(record.sentence, 3_000) },
    section(
      `*Node* ${escaped(nodeNamesOf(record).join(', ') || 'not known', 100)}\n*Validator* ${escaped(record.validator, 100)}\n` +
        `*Asked by* ${nameOf(record.requester)}\n*Until* ${momentOf(record.expiresAtMs)}`,
    ),
    section(`${atStake} Attest only what you did and checked yourself.`),
    inputOf(statementField, {
      label: 'What did you do?',
      hint: `Say what you did and how you checked it, in ${shortestStatement} to ${longestTyped} letters. Baton keeps this as proof, with your name.`,
      element: { multiline: true, min_length: shortestStatement, max_length: longestTyped },
    }),
    inputOf(nodeField, {
      label: 'Type the name of the node',
      hint: 'Exactly as shown above.',
      element: { max_length: 40 },
    }),
  ],
});

/** In place of the dialog, without a field and without a way to send it. */
export const notCounted = (failure: BatonError): SlackDialog => ({
  type: 'modal',
  title: plain('Not counted', 24),
  close: plain('Close', 24),
  blocks: [section(toldOf(failure))],
});
