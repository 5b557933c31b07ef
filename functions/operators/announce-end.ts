import * as z from 'zod';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { isDrainMove } from '../../core/failover/execution-names.ts';
import { tryParseJson } from '../../core/parse.ts';
import { validatorId } from '../../core/safety/ids.ts';
import { isThrowaway } from '../../core/self-test/ids.ts';
import type { EndedEvent } from '../contract.ts';
import type { AnnounceResult } from './announce-notice.ts';
import { buildEndMessage } from './announce-text.ts';
import {
  refreshMessages,
  postOnce,
  findExecutionThread,
  type AnnounceDeps,
} from './announce-thread.ts';
import { buildExecutionUrl } from './slack-update.ts';

/** When a failover ends, updates its Slack messages and posts the result in their thread. */

const executionInput = z.looseObject({ validator: validatorId });
const earlyInput = z.object({ suspect: z.object({}) });

/**
 * Taken from the execution's input, or from the prefix of its name if the input was too large for
 * the event.
 */
const getValidator = ({ input, name }: EndedEvent['detail']): string =>
  tryParseJson(executionInput, input ?? undefined)?.validator ?? name.replace(/\.t\d+\..*$/, '');

export const announceEnd = async (
  { detail }: EndedEvent,
  deps: AnnounceDeps,
  signal: AbortSignal,
): Promise<AnnounceResult> => {
  const { name, status } = detail;
  if (isThrowaway(name)) return { posted: 0, edited: 0, sentence: `${name} is a self-test.` };
  const edited = await refreshMessages(name, deps, signal, true).catch(
    logAndReturn(`Updating the messages of ${name}`, 0),
  );
  // Watch reports a drain's progress, and a failure that needs attention sends its own notice.
  if (isDrainMove(name) && status === 'SUCCEEDED') {
    return { posted: 0, edited, sentence: `${name} is one move of a list, which Watch reports.` };
  }
  const thread = await findExecutionThread(name, deps, signal);
  // A failure that needs attention also sends a notice, which is posted separately.
  if (thread === undefined && status === 'FAILED') {
    return {
      posted: 0,
      edited,
      sentence: `${name} ended ${status}; no Slack message belongs to it.`,
    };
  }
  const execution = await deps.workflow.describe(name, signal);
  const events = await deps.workflow.history(name, signal);
  const wasEarly = tryParseJson(earlyInput, detail.input ?? undefined) !== undefined;
  if (wasEarly && events.some(({ state }) => state === 'Cancelled')) {
    return { posted: 0, edited, sentence: `${name} was started early, and was not needed.` };
  }
  const message = buildEndMessage({
    validator: getValidator(detail),
    execution: { name, link: buildExecutionUrl(deps.stateMachine, name) },
    found: execution,
    events,
  });
  // The key includes the stop time, because a redriven execution ends again.
  const outcome = await postOnce(
    { execution: name, dedupeKey: `end/${status}/${detail.stopDate ?? ''}`, message, thread },
    deps,
    signal,
  );
  const sentence = {
    posted: 'the result is posted.',
    duplicate: 'the result was already posted.',
  }[outcome];
  return {
    posted: outcome === 'posted' ? 1 : 0,
    edited,
    sentence: `${name} ended ${status}: ${sentence}`,
  };
};
