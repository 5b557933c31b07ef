import { Slack } from '../../../../adapters/aws/messaging/slack.ts';
import type { SlackSettings } from '../../../../adapters/aws/secrets/slack-settings.ts';
import { buildSlackMessage } from '../../../../core/slack/message.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import { slack as contract } from '../../../../functions/contract.ts';
import { createHttpHandler, type HttpResponse } from '../../../../functions/middleware/http.ts';
import { parseEvent, getReply, slack } from '../../../../functions/operators/slack.ts';
import { amber, makeApproval, robin, t } from '../../../support/core.ts';
import { toFactories, FakeWorld } from '../../../support/deps.ts';
import {
  blocks as asSlackTakesThem,
  botToken,
  channel,
  makeSlackEvent,
  toFormBody,
  makeClickPayload,
  signRequest,
  signingSecret,
  makeSubmission,
  team,
  view as asSlackTakesView,
} from '../../../support/alerts/slack.ts';
import { stopSigning } from '../../../support/cli/stop-signing.ts';
import { VirtualClock } from '../../../support/virtual-clock.ts';
import { mutate, mutateText, weirdText, type Plain } from '../mutate.ts';
import { stubFetch, restoreFetch } from '../replies.ts';
import { canary, ensure, ensureEqual, target, type Outcome, type Target } from '../target.ts';

/** Fuzzes Slack's request through the real handler, and the client's handling of responses. */

const id = 'a'.repeat(32);
const plan = 'f'.repeat(64);
const nowMs = 1_700_000_000_000;
const statuses = [200, 400, 401];
const settings: SlackSettings = {
  signingSecrets: ['old-secret-0123456789', signingSecret],
  botToken,
  team,
  channel,
};
const lambda = { getRemainingTimeInMillis: () => 10_000 } as never;
const approvers = ['role/approver', 'slack/T0BATON/U0ALEX/alex'];

interface SlackInput {
  readonly event: unknown;
}

const maxBodyBytes = 131_072;

const hasSignableBody = (event: unknown): boolean => {
  const { body, isBase64Encoded = false } = (event ?? {}) as Record<string, unknown>;
  return (
    typeof body === 'string' &&
    typeof isBase64Encoded === 'boolean' &&
    Buffer.byteLength(body, isBase64Encoded ? 'base64' : 'utf8') <= maxBodyBytes
  );
};

/** The oracle: verifies the event's signature independently. */
const isSigned = (event: unknown): boolean => {
  const { headers, body, isBase64Encoded } = event as {
    headers: Record<string, string>;
    body: string;
    isBase64Encoded?: boolean;
  };
  const [timestamp = '', signature = ''] = [
    headers['x-slack-request-timestamp'],
    headers['x-slack-signature'],
  ];
  const bytes = Buffer.from(body, isBase64Encoded === true ? 'base64' : 'utf8');
  const skewMs = nowMs - Number(timestamp) * 1_000;
  return (
    skewMs <= 300_000 &&
    skewMs >= -300_000 &&
    settings.signingSecrets.some((secret) => signRequest(secret, timestamp, bytes) === signature)
  );
};

const event = target<SlackInput>({
  name: 'slack-event',
  about:
    'functions/operators/slack.ts: the HTTP event, from the signature over its bytes to the response',
  make: (random, valid) => {
    const [button] = makeClickPayload()['actions'] as [Record<string, unknown>];
    const payload = makeClickPayload({
      actions: [{ ...button, action_id: random.pick(['baton_approve', 'baton_deny']) }],
    }) as Plain;
    const form = toFormBody(valid || random.once(4) ? payload : mutate(random, payload));
    const body = valid || !random.once(4) ? form : mutateText(random, form);
    const timestamp =
      valid || !random.once(6)
        ? undefined
        : random.pick([weirdText(random), '1699999699', '1700000301', '1700000000']);
    const secret =
      valid || !random.once(6) ? signingSecret : random.pick(['', canary, 'old-secret-0123456789']);
    const found = makeSlackEvent(body, nowMs, {
      secret,
      ...(timestamp === undefined ? {} : { timestamp }),
    });
    return {
      event:
        valid || random.once(2)
          ? found
          : random.once(10)
            ? weirdText(random)
            : mutate(random, found),
    };
  },
  run: async ({ event: given }): Promise<Outcome> => {
    const world = new FakeWorld();
    world.slack.up = true;
    world.slack.settings = settings;
    world.approvals.set(
      id,
      makeApproval({ expiresAtMs: nowMs + 60_000, token: canary, approvers }),
    );
    const handler = createHttpHandler(
      { name: 'Slack', ...contract },
      parseEvent,
      slack,
      toFactories(world.deps()),
      getReply,
    );
    const response = (await handler(given, lambda, undefined as never)) as HttpResponse;
    ensure(statuses.includes(response.statusCode), `status ${response.statusCode}`);
    const output = JSON.stringify([response, world.slack.updated, world.slack.replies]);
    ensure(
      !output.includes(canary) &&
        !output.includes(signingSecret) &&
        !/\bat .*\.ts:/.test(response.body),
      'the output leaks private data',
    );
    ensure(response.body.length < 8_000, `a response of ${response.body.length} characters`);
    const decisions = world.approvals.get(id)?.decisions ?? [];
    // An event without a signable body is refused as malformed.
    const withoutBytes = response.statusCode === 400 && !hasSignableBody(given);
    if (response.statusCode !== 401 && !withoutBytes) {
      ensure(isSigned(given), 'what Slack did not sign was read');
    }
    for (const { message } of world.slack.updated) {
      ensure(
        asSlackTakesThem.safeParse(message.blocks).success,
        'a message that Slack would not take',
      );
    }
    if (decisions.length === 0) {
      ensureEqual(world.sentDecisions, [], 'the decisions sent to the workflow');
      return 'refused';
    }
    ensureEqual(
      [response.statusCode, world.sentDecisions.length, decisions.map(({ by }) => by)],
      [200, 1, ['slack/T0BATON/U0ALEX/alex']],
      'an answer',
    );
    const { body } = given as { body: string };
    const { actions } = JSON.parse(
      new URLSearchParams(Buffer.from(body, 'base64').toString('utf8')).get('payload') ?? '',
    ) as {
      actions: { value: string }[];
    };
    ensureEqual(
      actions.map(({ value }) => value),
      [`${id}.${plan}`],
      'the button that was clicked',
    );
    return 'accepted';
  },
});

const clock: Clock = Object.assign(new VirtualClock(), { sleep: async () => undefined });
const client = new Slack({ settings: { read: async () => settings }, clock });
const message = buildSlackMessage(makeApproval({ expiresAtMs: nowMs + 60_000 }), {
  nowMs,
  link: 'https://console.example.com/one',
});
const never = new AbortController().signal;

const reply = target<{ status: number; body: string }>({
  name: 'slack-reply',
  about: 'adapters/aws/messaging/slack.ts: any response from Slack to a message',
  make: (random, valid) => {
    const good: Plain = {
      ok: true,
      channel,
      ts: `1700000000.00${random.between(1_000, 9_999)}`,
      message: { text: weirdText(random) },
    };
    if (valid) return { status: 200, body: JSON.stringify(good) };
    const value = random.once(3) ? { ok: false, error: weirdText(random) } : good;
    const text = JSON.stringify(random.once(2) ? value : mutate(random, value)) ?? '';
    return {
      status: random.pick([200, 200, 200, 201, 302, 400, 403, 404, 429, 500, 503]),
      body: random.once(3) ? mutateText(random, text) : text,
    };
  },
  run: async ({ status, body }): Promise<Outcome> => {
    stubFetch(() => ({ status, body }));
    const at = await client.post(message, never);
    const updated = await client.update({ channel, ts: '1.1' }, message, never);
    if (at === null) {
      if (updated) ensureEqual((JSON.parse(body) as { ok: unknown }).ok, true, 'an edit');
      return 'refused';
    }
    const parsed = JSON.parse(body) as { ok: unknown; channel: unknown; ts: unknown };
    ensureEqual([status, parsed.ok, updated], [200, true, true], 'an accepted response');
    ensureEqual(at, { channel: parsed.channel, ts: parsed.ts }, 'the message’s location');
    ensure(
      /^[CDG][A-Z0-9]+$/.test(at.channel) && /^\d+\.\d+$/.test(at.ts),
      'an invalid message location',
    );
    return 'accepted';
  },
  close: restoreFetch,
});

/** Fuzzes an attestation dialog, with any user and any typed text. */
const dialog = target<SlackInput>({
  name: 'slack-dialog',
  about:
    'functions/operators/slack.ts: a dialog that was sent, from its fields to the attestation and to what the dialog becomes',
  make: (random, valid) => {
    const user =
      valid || !random.once(3)
        ? 'U0ALEX'
        : random.pick(['U0SAM', 'U0ROBIN', 'U0EVE', weirdText(random)]);
    const statementText = random.pick([
      'I pulled the plug of rack 7.',
      ...(valid ? [] : [weirdText(random), '', 'Off.', 'x'.repeat(1_001)]),
    ]);
    const name =
      valid || !random.once(4) ? 'amber' : random.pick([weirdText(random), 'birch', 'hub-1', '']);
    const payload = makeSubmission({
      statement: statementText,
      node: name,
      more: { user: { id: user, team_id: team } },
    }) as Plain;
    const form = toFormBody(valid || random.once(3) ? payload : mutate(random, payload));
    return {
      event: makeSlackEvent(valid || !random.once(5) ? form : mutateText(random, form), nowMs),
    };
  },
  run: async ({ event: given }): Promise<Outcome> => {
    const world = stopSigning(new FakeWorld(), id);
    world.slack.up = true;
    world.slack.settings = settings;
    const identities = ['slack/T0BATON/U0ALEX/alex', 'slack/T0BATON/U0ROBIN/robin'];
    const sentence = `Nothing proves that amber (${amber}) cannot sign for hub-1.`;
    const attestation = {
      purpose: 'attestation' as const,
      term: t(2),
      node: amber,
      approvers: identities,
      requester: robin,
      sentence,
    };
    world.approvals.set(
      id,
      makeApproval({ ...attestation, expiresAtMs: nowMs + 60_000, token: canary }),
    );
    const handler = createHttpHandler(
      { name: 'Slack', ...contract },
      parseEvent,
      slack,
      toFactories(world.deps()),
      getReply,
    );
    const response = (await handler(given, lambda, undefined as never)) as HttpResponse;
    ensure([200, 400].includes(response.statusCode), `status ${response.statusCode}`);
    ensure(
      !JSON.stringify([response, world.slack]).includes(canary),
      'the output leaks private data',
    );
    const parsed = JSON.parse(response.body) as {
      response_action?: string;
      view?: unknown;
      errors?: Record<string, string>;
    };
    if (parsed.view !== undefined) {
      ensure(asSlackTakesView.safeParse(parsed.view).success, 'a dialog that Slack would not take');
    }
    for (const text of Object.values(parsed.errors ?? {})) {
      ensure(text.length > 0 && text.length <= 2_000, 'an empty or oversized error');
    }
    const decisions = world.approvals.get(id)?.decisions ?? [];
    if (decisions.length === 0) {
      ensureEqual(world.sentDecisions, [], 'the decisions sent to the workflow');
      ensure(parsed.response_action !== 'clear', 'a dialog that closes and counts nothing');
      return 'refused';
    }
    ensureEqual(
      [response.statusCode, parsed.response_action, world.sentDecisions.length],
      [200, 'clear', 1],
      'an attestation',
    );
    ensureEqual(
      decisions.map(({ by, answer }) => [by, answer]),
      [['slack/T0BATON/U0ALEX/alex', 'approve']],
      'who attested',
    );
    const { statement = '' } = decisions[0] ?? {};
    ensure(
      statement.length >= 10 && statement.length <= 1_000 && statement === statement.trim(),
      'an invalid statement',
    );
    return 'accepted';
  },
});

export const slackTargets: readonly Target[] = [event, dialog, reply];
