import * as z from 'zod';
import { isFromSlack, parseSlackRequest } from '../../core/slack/request.ts';
import { slack as contract } from '../contract.ts';
import type { Task } from '../middleware/handler.ts';
import { readBodyBytes, createHttpHandler, unauthenticated } from '../middleware/http.ts';
import * as make from '../middleware/make.ts';
import { handleSubmit } from './slack-form.ts';
import { handleClick, type SlackActionDeps } from './slack-click.ts';

/** A click includes Baton's original message, which is far smaller than this. */
const maxBodyBytes = 131_072;

const invalidSignature = () =>
  unauthenticated(
    'the request is not signed by Slack',
    'Check the signing secret in the parameter and the clock.',
  );

/**
 * Records the decision of a user who clicked a button or submitted the dialog in Slack. Slack's
 * signature is the only authentication, so nothing is parsed before it is verified.
 */
export const slack: Task<typeof contract, keyof SlackActionDeps | 'slackSettings'> = async (
  input,
  deps,
  signal,
) => {
  const settings = await deps.slackSettings.read(signal);
  const verification = { secrets: settings?.signingSecrets ?? [], nowMs: deps.clock.epochMs() };
  if (settings === null || !isFromSlack(input, verification)) throw invalidSignature();
  const request = parseSlackRequest(input.body);
  const result =
    request.kind === 'click'
      ? { sentence: await handleClick(request, settings, deps, signal) }
      : await handleSubmit(request, settings, deps, signal);
  return { ...result, sentence: result.sentence.slice(0, 2_000) };
};

const signedRequest = z.looseObject({
  headers: z.looseObject({
    'x-slack-request-timestamp': z.string(),
    'x-slack-signature': z.string(),
  }),
});

/** API Gateway lower-cases header names. */
export const parseEvent = (event: unknown): z.input<typeof contract.input> => {
  const parsed = signedRequest.safeParse(event);
  if (!parsed.success) throw invalidSignature();
  const { 'x-slack-request-timestamp': timestamp, 'x-slack-signature': signature } =
    parsed.data.headers;
  return {
    timestamp: timestamp.slice(0, 20),
    signature: signature.slice(0, 100),
    body: readBodyBytes(event, maxBodyBytes),
  };
};

const factories = {
  clock: make.clock,
  records: make.records,
  chains: make.chains,
  approvals: make.approvals,
  decisionSender: make.decisionSender,
  metrics: make.metrics,
  notify: make.notify,
  singleOperator: make.singleOperator,
  slack: make.slack,
  slackSettings: make.slackSettings,
  slackThreads: make.slackThreads,
  stateMachine: make.stateMachine,
};

/** Slack shows nothing for an empty response. */
export const getReply = ({ reply }: z.output<typeof contract.output>): unknown => reply;

export const handler = createHttpHandler(
  { name: 'Slack', ...contract, warm: 'slack' },
  parseEvent,
  slack,
  factories,
  getReply,
);
