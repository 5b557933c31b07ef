import type { z } from 'zod';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { announce as contract, type EndedEvent } from '../contract.ts';
import { createHandler, type Action } from '../middleware/handler.ts';
import * as make from '../middleware/make.ts';
import { announceEnd } from './announce-end.ts';
import { announceNotice, type AnnounceResult } from './announce-notice.ts';
import { refreshMessages, type AnnounceDeps, postMissing } from './announce-thread.ts';
import { checkSlackToken } from './slack-health.ts';

/**
 * The time that one more edit may need when Slack rate-limits: three attempts of 2 s and two pauses
 * of 3 s.
 */
const minRemainingMs = 13_000;

/**
 * Keeps the Slack messages of all running executions current: the remaining time, and whether a
 * request is closed.
 */
const refreshRunning = async (
  deps: AnnounceDeps,
  signal: AbortSignal,
  remainingMs: () => number,
): Promise<AnnounceResult> => {
  const running = await deps.workflow.running(signal);
  // Posting a missing approval request is more important than any edit.
  let posted = 0;
  for (const execution of running) {
    if (remainingMs() < minRemainingMs) break;
    if (await postMissing(execution, deps, signal)) posted += 1;
  }
  let edited = 0;
  let checked = 0;
  for (const execution of running) {
    if (remainingMs() < minRemainingMs) break;
    edited += await refreshMessages(execution, deps, signal);
    checked += 1;
  }
  return {
    posted,
    edited,
    sentence: `Checked ${checked} of ${running.length} running executions. Messages edited: ${edited}.`,
  };
};

type AnnounceInput = z.output<typeof contract.input>;
const isRefresh = (input: AnnounceInput): input is { refresh: true } => input['refresh'] === true;
const isEnded = (input: AnnounceInput): input is EndedEvent =>
  'detail' in input && 'source' in input;

/**
 * Reports to Slack: messages published to the topic, the results of failovers, and every minute the
 * time left to approve.
 */
export const announce: Action<
  AnnounceInput,
  z.input<typeof contract.output>,
  keyof AnnounceDeps
> = async (input, deps, signal, remainingMs) => {
  if (isRefresh(input)) {
    await checkSlackToken(deps, signal).catch(logAndReturn("Checking Slack's token", undefined));
    return refreshRunning(deps, signal, remainingMs);
  }
  if (isEnded(input)) return announceEnd(input, deps, signal);
  const results: AnnounceResult[] = [];
  for (const { Sns: sns } of input.Records)
    results.push(await announceNotice(sns, deps, signal, remainingMs));
  return {
    posted: results.reduce((sum, { posted }) => sum + posted, 0),
    edited: results.reduce((sum, { edited }) => sum + edited, 0),
    sentence: results
      .map(({ sentence }) => sentence)
      .join(' ')
      .slice(0, 2_000),
  };
};

export const handler = createHandler({ name: 'Announce', ...contract }, announce, {
  clock: make.clock,
  approvals: make.approvals,
  records: make.records,
  lease: make.lease,
  slack: make.slack,
  slackThreads: make.slackThreads,
  stateMachine: make.stateMachine,
  workflow: make.workflow,
  outbox: make.outbox,
  metrics: make.metrics,
});
