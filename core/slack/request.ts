import { createHmac, timingSafeEqual } from 'node:crypto';
import * as z from 'zod';
import {
  slackChannel,
  slackTeam,
  slackTrigger,
  slackTs,
  slackUser,
  type SlackMessageRef,
} from '../config/slack-names.ts';
import { BatonError } from '../errors.ts';
import { parseWith } from '../parse.ts';
import { attestedFacts, formatFact, type AttestedFact } from '../approvals/attestation.ts';
import { maxStatementLength, prefixNodeName, checkStatement } from '../approvals/statement.ts';

/**
 * Verifies and parses what Slack sends when a user presses a button or submits Baton's dialog. See
 * docs.slack.dev: "Verifying requests from Slack" (version v0), "block_actions payload" and "View
 * submission payload".
 */

/** A request whose timestamp is further off than this is a replay, or comes from a wrong clock. */
export const slackWindowMs = 300_000;

/** The signature covers the raw bytes of the body, not any decoded form of them. */
export const computeSlackSignature = (
  secret: string,
  timestamp: string,
  body: Uint8Array,
): string =>
  `v0=${createHmac('sha256', secret).update(`v0:${timestamp}:`).update(body).digest('hex')}`;

export interface SlackRequest {
  /** Header `X-Slack-Request-Timestamp`, in seconds. */
  readonly timestamp: string;
  /** Header `X-Slack-Signature`. */
  readonly signature: string;
  readonly body: Uint8Array;
}

const isEqualConstantTime = (first: string, second: string): boolean => {
  const a = Buffer.from(first);
  const b = Buffer.from(second);
  return a.length === b.length && timingSafeEqual(a, b);
};

/**
 * True if one of the secrets signed exactly this body, with a timestamp within five minutes of
 * `nowMs`.
 */
export const isFromSlack = (
  request: SlackRequest,
  options: { secrets: readonly string[]; nowMs: number },
): boolean => {
  if (!/^\d{1,12}$/.test(request.timestamp)) return false;
  const inTime = Math.abs(options.nowMs - Number(request.timestamp) * 1_000) <= slackWindowMs;
  // Every secret is tried, even after a match, so that the timing reveals nothing.
  const matches = options.secrets.map((secret) =>
    isEqualConstantTime(
      computeSlackSignature(secret, request.timestamp, request.body),
      request.signature,
    ),
  );
  return inTime && matches.includes(true);
};

/**
 * The action ids of Baton's buttons. `attestAction` opens a dialog, and is also that dialog's
 * callback id.
 */
export const approveAction = 'baton_approve';
export const denyAction = 'baton_deny';
export const attestAction = 'baton_attest';
const decisionByAction = {
  [approveAction]: 'approve',
  [denyAction]: 'deny',
  [attestAction]: 'attest',
} as const;
/** The dialog's fields. Each is alone in a block of the same name. */
export const factField = 'fact';
export const statementField = 'statement';
/** Keeps its name from dialogs of earlier versions, which prompted for the validator. */
export const nodeField = 'validator';

const idLength = 32;
const buttonValue = /^[a-f0-9]{32}\.[a-f0-9]{64}$/;
/** The approval's id and the full hash of its plan. Neither is secret or grants anything. */
export const encodeButtonValue = (record: {
  readonly id: string;
  readonly planHash: string;
}): string => `${record.id}.${record.planHash}`;

/** What a dialog remembers about the message that opened it. Nothing in it is secret. */
const metadata = /^([a-f0-9]{32})\.([a-f0-9]{64}) ([CDG][A-Z0-9]{2,20}) (\d{1,12}\.\d{1,9})$/;
export const encodeDialogMetadata = (
  click: Pick<SlackClick, 'approvalId' | 'plan' | 'message'>,
): string => `${click.approvalId}.${click.plan} ${click.message.channel} ${click.message.ts}`;

/** Slack may add fields at any time, so only those that Baton reads are validated. */
const senderFields = {
  /** Null if the app is installed for a whole organisation. */
  team: z.looseObject({ id: slackTeam }).nullable(),
  user: z.looseObject({ id: slackUser, team_id: slackTeam.optional() }),
};

const buttonAction = z.looseObject({
  type: z.literal('button'),
  action_id: z.enum([approveAction, denyAction, attestAction]),
  value: z.string().regex(buttonValue),
});

const interaction = z.looseObject({
  ...senderFields,
  type: z.literal('block_actions'),
  container: z.looseObject({
    type: z.literal('message'),
    channel_id: slackChannel,
    message_ts: slackTs,
  }),
  actions: z.tuple([buttonAction]),
  trigger_id: slackTrigger,
  response_url: z.url({ protocol: /^https$/, hostname: /^hooks\.slack\.com$/ }).max(500),
});

/** The value of an empty field is null or absent. */
const textInput = z.looseObject({
  type: z.literal('plain_text_input'),
  value: z.string().max(3_000).nullish(),
});
const field = <N extends string>(name: N) =>
  z.looseObject({ [name]: textInput } as Record<N, typeof textInput>);

const factInput = z.looseObject({
  type: z.literal('radio_buttons'),
  selected_option: z.looseObject({ value: z.enum(attestedFacts) }),
});

const submission = z.looseObject({
  ...senderFields,
  type: z.literal('view_submission'),
  view: z.looseObject({
    type: z.literal('modal'),
    callback_id: z.literal(attestAction),
    private_metadata: z.string().regex(metadata),
    state: z.looseObject({
      values: z.looseObject({
        [factField]: z.looseObject({ [factField]: factInput }).optional(),
        [statementField]: field(statementField),
        [nodeField]: field(nodeField),
      }),
    }),
  }),
});

const slackPayload = z.discriminatedUnion('type', [interaction, submission]);

/** The sender, and the request that the interaction is about. */
export interface SlackInteraction {
  readonly team: string;
  readonly user: string;
  /** True for a user of another workspace, in a shared channel. */
  readonly guest: boolean;
  readonly approvalId: string;
  readonly plan: string;
  readonly message: SlackMessageRef;
}

/** A press of one of Baton's buttons. */
export interface SlackClick extends SlackInteraction {
  readonly kind: 'click';
  readonly action: 'approve' | 'deny' | 'attest';
  /** Allows opening one dialog for this user, within three seconds. */
  readonly trigger: string;
  /** Where to send the result, visible only to this user. */
  readonly responseUrl: string;
}

/** A submission of the attestation dialog. */
export interface SlackForm extends SlackInteraction {
  readonly kind: 'form';
  /** Absent in a dialog that a release before 0.5.0 opened. */
  readonly fact?: AttestedFact;
  /** The operator's own words, trimmed. With a fact, they are an optional note. */
  readonly statement: string;
  /** The node's name as typed, trimmed. */
  readonly node: string;
}

const invalidRequest = (message: string, cause?: unknown): BatonError =>
  new BatonError('InputInvalid', `the request from Slack ${message}`, {
    field: 'body',
    fix: 'Use the interactivity URL only for the buttons of this app.',
    cause,
  });

const parseForm = (body: Uint8Array): URLSearchParams => {
  try {
    return new URLSearchParams(new TextDecoder('utf-8', { fatal: true }).decode(body));
  } catch (cause) {
    throw invalidRequest('is not UTF-8 text', cause);
  }
};

const parsePayload = (body: Uint8Array): unknown => {
  const [text, ...more] = parseForm(body).getAll('payload');
  if (text === undefined || more.length > 0)
    throw invalidRequest('does not have exactly one payload field');
  try {
    return JSON.parse(text);
  } catch (cause) {
    throw invalidRequest('holds no JSON', cause);
  }
};

// `team` is the workspace where the button was pressed, and `team_id` the user's own.
const getSender = ({ team, user }: z.output<typeof slackPayload>) => ({
  team: team?.id ?? user.team_id ?? '',
  user: user.id,
  guest: team !== null && user.team_id !== undefined && user.team_id !== team.id,
});

const toClick = (payload: z.output<typeof interaction>): SlackClick => {
  const [{ action_id: action, value }] = payload.actions;
  return {
    kind: 'click',
    ...getSender(payload),
    action: decisionByAction[action],
    approvalId: value.slice(0, idLength),
    plan: value.slice(idLength + 1),
    message: { channel: payload.container.channel_id, ts: payload.container.message_ts },
    trigger: payload.trigger_id,
    responseUrl: payload.response_url,
  };
};

const toForm = (payload: z.output<typeof submission>): SlackForm => {
  const { private_metadata: encoded, state } = payload.view;
  const [, approvalId, plan, channel, ts] = metadata.exec(encoded) as unknown as [
    string,
    string,
    string,
    string,
    string,
  ];
  const { [factField]: fact, [statementField]: statement, [nodeField]: node } = state.values;
  return {
    kind: 'form',
    ...getSender(payload),
    approvalId,
    plan,
    message: { channel, ts },
    ...(fact && { fact: fact[factField].selected_option.value }),
    statement: (statement[statementField].value ?? '').trim().toWellFormed(),
    node: (node[nodeField].value ?? '').trim(),
  };
};

/**
 * Parses a button press or a dialog submission. Call it only after `isFromSlack`.
 * @throws BatonError InputInvalid.
 */
export const parseSlackRequest = (body: Uint8Array): SlackClick | SlackForm => {
  const payload = parseWith(slackPayload, parsePayload(body), {
    what: 'payload',
    code: 'InputInvalid',
  });
  return payload.type === 'block_actions' ? toClick(payload) : toForm(payload);
};

/**
 * Returns the errors in a submitted dialog, by field. If there are none, the statement can be
 * checked against the chain.
 * @param nodeNames the node's name and id.
 */
export const validateForm = (
  form: SlackForm,
  nodeNames: readonly string[],
): Readonly<Record<string, string>> => {
  const fullStatement = getFullStatement(form);
  const problem =
    fullStatement.length > maxStatementLength
      ? `it has more than ${maxStatementLength} letters`
      : checkStatement(fullStatement, nodeNames);
  const isNamed = nodeNames.some((name) => name.toLowerCase() === form.node.toLowerCase());
  return {
    ...(problem === null || !isNamed ? {} : { [statementField]: `Not counted: ${problem}.` }),
    ...(isNamed
      ? {}
      : { [nodeField]: `This is about the node ${nodeNames.join(', ')}. Type exactly that name.` }),
  };
};

/** Combines the fields into the statement that is stored. */
export const getFullStatement = ({ fact, statement, node }: SlackForm): string =>
  fact ? `${formatFact(fact, node)} ${statement}`.trimEnd() : prefixNodeName(statement, node);
