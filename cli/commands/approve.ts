import { BatonError } from '../../core/errors.ts';
import {
  isPending,
  planDigits,
  shownDigits,
  type AnswerReply,
  type AnswerRequest,
} from '../../core/approvals/answer.ts';
import { nodeNamesOf } from '../../core/approvals/count-answer.ts';
import { unseenWords, withNode } from '../../core/approvals/statement.ts';
import type { ApprovalRecord, WaitingRecord } from '../../core/safety/approval.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { durationMs } from '../../core/safety/time.ts';
import { atStake } from '../../core/watch/still-signing.ts';
import { configOf, parseValidator, parseWords, type Context } from '../context.ts';
import type { CommandResult } from '../output.ts';
import { isYes } from '../terminal.ts';

export interface AnswerOptions {
  readonly answer: 'approve' | 'deny';
  readonly purpose: ApprovalRecord['purpose'];
  /**
   * First digits of the plan hash, as the message shows it: proves that the person saw this plan
   * and no other.
   */
  readonly plan?: string;
  /** Of a script: a person is asked at the terminal. */
  readonly statement?: string;
}

/** While somebody waits at the terminal, the chain is looked at again so often. */
const maxTries = 12;
const againMs = durationMs(10_000);

const nothingWaits = (validator: ValidatorId, purpose: string): BatonError =>
  new BatonError('ApprovalUnknown', `${validator} has no pending ${purpose}`, {
    fix: `baton status ${validator}`,
  });

/** The plan that is answered: the one that was typed, or the one that waits now. */
const planOf = (
  validator: ValidatorId,
  record: WaitingRecord | undefined,
  { answer, purpose, plan }: AnswerOptions,
): string => {
  if (plan !== undefined && planDigits.test(plan)) return plan;
  if (record?.purpose !== purpose) throw nothingWaits(validator, purpose);
  if (plan === undefined) return record.planHash;
  const digits = record.planHash.slice(0, shownDigits);
  throw new BatonError(
    'PlanChanged',
    `plan ${plan.slice(0, 64)} is not the pending plan, which is ${digits}`,
    {
      field: '--plan',
      fix: `Read the pending plan (baton status ${validator}), then type: baton ${answer} ${validator} --plan ${digits}`,
    },
  );
};

/**
 * The risk first, then what was done, then the name of the node: typed, so that it is the one that
 * the person means.
 */
const askStatement = async (context: Context, record: WaitingRecord): Promise<string> => {
  const names = nodeNamesOf(record);
  context.output.progress(record.sentence);
  context.output.progress(`${atStake} Attest only to what you did and checked yourself.`);
  const deed = await context.ask('What did you do?');
  const typed =
    deed === null ? null : await context.ask('Type the name of the node that you stopped:');
  if (deed === null || typed === null) {
    throw new BatonError('InputInvalid', 'there is no terminal to ask for your statement', {
      field: '--statement',
      fix: `Type baton attest ${record.validator} at a terminal. In a script, use --statement and name the node in it.`,
    });
  }
  if (names.length === 0 || names.some((name) => name.toLowerCase() === typed.toLowerCase())) {
    return parseWords(withNode(deed, typed), 'What you did');
  }
  throw new BatonError(
    'InputInvalid',
    `you typed ${typed.slice(0, 80) || 'nothing'}; the node that was fenced is ${names.join(', ')}`,
    {
      fix: `Check which machine you stopped, then: baton attest ${record.validator}`,
    },
  );
};

/**
 * For somebody at the terminal the chain is looked at again until it has gone on; and who is told
 * that it cannot confirm anything may insist.
 */
const giveWaiting = async (
  context: Context,
  request: AnswerRequest,
  tries = 1,
): Promise<AnswerReply> => {
  try {
    return await context.answers.give(request);
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    if (error.code === 'HolderSigns' && tries < maxTries) {
      context.output.progress(`Not counted yet: ${error.message} Looking again.`);
      await context.clock.sleep(againMs);
      return giveWaiting(context, request, tries + 1);
    }
    if (error.code !== 'ProbeFailed' || tries > maxTries) throw error;
    context.output.progress(`Not counted yet: ${error.message}`);
    if (
      !(await context.confirm(
        'Did you see for yourself that it is off, and do you attest without confirmation from the chain?',
      ))
    ) {
      throw error;
    }
    return giveWaiting(
      context,
      { ...request, statement: parseWords(`${request.statement}; ${unseenWords}`, 'What you did') },
      maxTries + 1,
    );
  }
};

/**
 * Whoever types the digits of a plan has read it. Whoever does not is shown the plan, and asked if
 * there is a terminal.
 */
const isMeant = async (
  { output, ask }: Context,
  { planHash, validator, sentence, execution, state }: WaitingRecord,
): Promise<boolean> => {
  output.progress(`Plan ${planHash.slice(0, shownDigits)} of ${validator}: ${sentence}`);
  output.progress(`Execution: ${execution}`);
  const typed = state === 'pending' ? await ask('Approve this plan? [y/N]') : null;
  return typed === null || isYes(typed);
};

/**
 * Sends a person's answer to the endpoint, which knows by the signature who it is, counts it, and
 * tells the execution.
 */
export const answer = async (
  context: Context,
  name: string,
  options: AnswerOptions,
): Promise<CommandResult<'approve'>> => {
  const given =
    options.statement === undefined ? undefined : parseWords(options.statement, '--statement');
  const { config } = await configOf(context, parseValidator(name));
  const asks =
    options.purpose === 'attestation' && options.answer === 'approve' && given === undefined;
  const hasDigits = options.plan !== undefined && planDigits.test(options.plan);
  const record = hasDigits && !asks ? undefined : await context.approvals.waiting(config.id);
  const plan = planOf(config.id, record, options);
  if (asks && (record?.purpose !== 'attestation' || record.state !== 'pending')) {
    throw nothingWaits(config.id, 'attestation');
  }
  if (asks && record && !isPending(record, context.clock.epochMs())) {
    throw new BatonError('ApprovalExpired', 'the time to answer has passed', {
      fix: `baton status ${config.id}`,
    });
  }
  const statement = asks && record ? await askStatement(context, record) : given;
  if (record && options.purpose === 'approval' && options.answer === 'approve') {
    if (!(await isMeant(context, record))) {
      throw new BatonError('ApprovalInvalid', 'you did not approve; the plan is still pending', {
        fix: `To end it: baton deny ${config.id}`,
      });
    }
  }
  const request: AnswerRequest = {
    validator: config.id,
    purpose: options.purpose,
    answer: options.answer,
    plan,
    ...(statement === undefined ? {} : { statement }),
  };
  const { validator, state, counted, quorum, execution } = await (asks
    ? giveWaiting(context, request)
    : context.answers.give(request));
  if (!record) {
    context.output.progress(`Plan ${plan.slice(0, shownDigits)}, execution ${execution}.`);
  }
  if (state === 'pending') {
    return {
      lines: [`Counted: ${counted} of ${quorum}. Another person must answer too.`],
      json: { validator, state, counted, quorum },
    };
  }
  const yes = options.purpose === 'approval' ? 'Approved' : 'Attested';
  return {
    lines: [
      state === 'approved' ? `${yes}; your answer is counted.` : 'Denied; your answer is counted.',

      `  next: baton status ${validator}`,
    ],
    json: { validator, state, counted, quorum, execution },
  };
};
