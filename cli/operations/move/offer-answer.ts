import { once } from 'node:events';
import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { planPrefixLength } from '../../../core/approvals/decision.ts';
import { BatonError } from '../../../core/errors.ts';
import { isApprover, maySelfApprove, type WaitingRecord } from '../../../core/safety/approval.ts';
import { submitDecision } from './decision.ts';
import type { Context } from '../context.ts';
import { readSingleOperator } from '../single-operator.ts';
import { isYes } from '../../io/terminal.ts';
import { formatError } from '../../io/output.ts';

/**
 * Lets a single operator answer in the terminal that follows the execution. The answer takes the
 * same way as `baton approve` or `baton attest`, so the stack decides whether it counts.
 */

export const mayAnswerAlone = async (context: Context, record: WaitingRecord): Promise<boolean> =>
  isApprover(record.approvers, await context.whoAmI()) &&
  maySelfApprove(await readSingleOperator(context), record.quorum);

const promptAnswer = async (context: Context, record: WaitingRecord): Promise<void> => {
  const { validator, purpose, planHash: plan } = record;
  const typed = await context.ask(
    purpose === 'approval'
      ? `Plan ${plan.slice(0, planPrefixLength)}: nobody else checks it, and typing no denies it. Approve this plan? [y/N]`
      : 'Nobody else checks your statement. Is that machine off or has the fence command succeeded on it, and do you attest it now? [y/N]',
  );
  // An operator who is not ready to attest may still be on the way to the machine.
  if (typed === null || (purpose === 'attestation' && !isYes(typed))) return;
  const answer = isYes(typed) ? 'approve' : 'deny';
  const { lines } = await submitDecision(context, validator, { purpose, answer, plan });
  context.output.progress(lines[0] ?? '');
};

/** Returns when the operator has answered or declined, or when `signal` aborts. */
export const offerAnswer = async (
  context: Context,
  record: WaitingRecord,
  signal?: AbortSignal,
): Promise<void> => {
  const isOffered = await mayAnswerAlone(context, record).catch(
    logAndReturn('Checking whether the caller may answer alone', false),
  );
  if (!isOffered || signal?.aborted) return;
  try {
    // A prompt that Ctrl-C interrupts never settles.
    await Promise.race([promptAnswer(context, record), ...(signal ? [once(signal, 'abort')] : [])]);
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    context.output.progress(formatError(error.toJSON()));
  }
};
