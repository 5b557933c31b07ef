import type { SlackSettings } from '../../adapters/aws/slack-settings.ts';
import { BatonError, type ErrorCode } from '../../core/errors.ts';
import { nodeNamesOf } from '../../core/approvals/count-answer.ts';
import { durationMs } from '../../core/safety/time.ts';
import { statementField, statementOf, wrongIn, type SlackForm } from '../../core/slack/request.ts';
import { EarlyReply } from '../middleware/http.ts';
import { giveAnswer } from './give-answer.ts';
import { notCounted } from './slack-dialog.ts';
import { askedBy, failureOf, isRefusal, toldOf } from './slack-person.ts';
import { showAfter, untilTold, type PressDeps } from './slack-press.ts';

/**
 * Our dialog, sent: an attestation in a person's own words, counted by the same rules as every
 * answer.
 */

/**
 * Slack waits three seconds: there is time for one look, and the first was taken when people were
 * asked.
 */
const lookMs = durationMs(1_800);
/** The same words may count a little later, or with a few more. */
const keepsWords: readonly ErrorCode[] = ['HolderSigns', 'ProbeFailed'];

interface Submitted {
  readonly sentence: string;
  readonly reply: {
    readonly response_action: 'errors' | 'update' | 'clear';
    readonly [field: string]: unknown;
  };
}

const count = async (
  form: SlackForm,
  settings: SlackSettings,
  deps: PressDeps,
  signal: AbortSignal,
): Promise<Submitted> => {
  const { record, by } = await askedBy(form, settings, deps, signal);
  if (record.purpose !== 'attestation') {
    throw new BatonError(
      'ApprovalUnknown',
      `${record.validator} is not waiting for an attestation`,
      { fix: `baton status ${record.validator}` },
    );
  }
  const errors = wrongIn(form, nodeNamesOf(record));
  const wrong = Object.keys(errors);
  if (wrong.length > 0) {
    return {
      sentence: `The dialog was sent with a wrong ${wrong.join(' and ')}.`,
      reply: { response_action: 'errors', errors },
    };
  }
  const asked = {
    validator: record.validator,
    purpose: 'attestation',
    answer: 'approve',
    plan: form.plan,
  } as const;
  const { sentence } = await giveAnswer(
    { by, request: { ...asked, statement: statementOf(form) }, id: form.approvalId, lookMs },
    deps,
    signal,
  );
  return { sentence, reply: { response_action: 'clear' } };
};

/**
 * What is refused stands in the dialog. Where nobody knows, the dialog stays as it is, so that the
 * same words can be sent again.
 * @throws Told when nobody can say whether it was counted.
 */
export const submit = async (
  form: SlackForm,
  settings: SlackSettings,
  deps: PressDeps,
  signal: AbortSignal,
): Promise<Submitted> => {
  try {
    const submitted = await count(form, settings, deps, signal);
    if (submitted.reply.response_action === 'clear') {
      await showAfter(form, deps, untilTold(deps, signal));
    }
    return submitted;
  } catch (error) {
    const failure = failureOf(error);
    const errors = { [statementField]: toldOf(failure) };
    if (keepsWords.includes(failure.code)) {
      return { sentence: failure.message, reply: { response_action: 'errors', errors } };
    }
    if (!isRefusal(failure)) throw new EarlyReply(failure, { response_action: 'errors', errors });
    return {
      sentence: failure.message,
      reply: { response_action: 'update', view: notCounted(failure) },
    };
  }
};
