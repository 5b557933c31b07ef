import { z } from 'zod';
import type { AlertTest } from '../../../adapters/aws/stores/alert-test.ts';
import { parseWith } from '../../../core/parse.ts';
import { durationMs, formatUtc } from '../../../core/safety/time.ts';
import type { Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import type { alertTestJson } from './json.ts';

const ackCode = z
  .string()
  .trim()
  .toLowerCase()
  .regex(/^[a-f0-9]{8}$/, 'expected the 8 letters and digits of the message');

/** The relay tries for half a minute. After that, Lambda retries it later. */
const maxPolls = 30;
const pollMs = durationMs(2_000);

type RelayResults = NonNullable<AlertTest['relays']>;

const formatRelayResults = (relays: RelayResults): string[] =>
  Object.entries(relays)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, { kind, how }]) => `  ${name} (${kind}): ${how}`);

const hasFailedDelivery = (relays: RelayResults | undefined): boolean =>
  Object.values(relays ?? {}).some(({ taken }) => !taken);

/** @returns undefined if the relay has not reported on this test in time. */
const waitForRelayResults = async (
  context: Context,
  id: string,
): Promise<RelayResults | undefined> => {
  const signal = context.interrupted();
  for (let poll = 0; poll < maxPolls; poll += 1) {
    const latest = await context.alertTests.read(signal);
    if (latest?.id !== id || latest.relays) return latest?.id === id ? latest.relays : undefined;
    await context.clock.sleep(pollMs, signal);
  }
  return undefined;
};

const send = async (
  context: Context,
  wait: boolean,
): Promise<CommandResult<typeof alertTestJson>> => {
  const { by, test: id = '' } = await context.requests.request({ want: 'alert-test' });
  const next = 'baton alert-test --ack CODE   (CODE is in the message)';
  const sent = 'A test message is on its way to all alert recipients.';
  if (!wait) return { lines: [sent], next, json: { sent: true, by, test: id } };
  context.output.progress('SNS accepted it. Waiting for the relay’s results.');
  const relays = await waitForRelayResults(context, id);
  const relayLines = relays
    ? formatRelayResults(relays)
    : [
        '  No relay reported within a minute: the stack has none, or it is failing (docs/guides/alerts.md).',
      ];
  return {
    lines: [sent, '  topic: taken', ...relayLines],
    next,
    json: { sent: true, by, test: id, relays: relays ?? null },
    ...(hasFailedDelivery(relays) ? { exitCode: exitCodes.notReached } : {}),
  };
};

const showStatus = async (context: Context): Promise<CommandResult<typeof alertTestJson>> => {
  const latest = await context.alertTests.read();
  if (!latest) {
    return {
      lines: ['No alert test was sent yet.'],
      next: 'baton alert-test',
      json: { newest: null },
    };
  }
  const { id = null, sentAtMs, by, code, acknowledged, relays } = latest;
  const acknowledgement = acknowledged?.code === code ? acknowledged : undefined;
  return {
    lines: [
      `The newest alert test was sent at ${formatUtc(sentAtMs)} by ${by}.`,
      acknowledgement
        ? `It was acknowledged at ${formatUtc(acknowledgement.atMs)} by ${acknowledgement.by}.`
        : 'Nobody has acknowledged it.',
      ...(acknowledged && !acknowledgement
        ? [
            `The last one that was acknowledged: at ${formatUtc(acknowledged.atMs)} by ${acknowledged.by}.`,
          ]
        : []),
      ...(relays ? formatRelayResults(relays) : ['  No relay has reported on it.']),
    ],
    json: {
      newest: {
        test: id,
        sentAtMs,
        by,
        acknowledged: acknowledgement
          ? { by: acknowledgement.by, atMs: acknowledgement.atMs }
          : null,
        relays: relays ?? null,
      },
    },
    ...(hasFailedDelivery(relays) ? { exitCode: exitCodes.notReached } : {}),
  };
};

const acknowledge = async (
  context: Context,
  text: string,
): Promise<CommandResult<typeof alertTestJson>> => {
  const code = parseWith(ackCode, text, {
    what: '--ack',
    code: 'InputInvalid',
    fix: 'Type the code as the message shows it.',
  });
  const acknowledgement = { code, atMs: context.clock.epochMs(), by: await context.whoAmI() };
  const stored = await context.alertTests.acknowledge(acknowledgement);
  const wasAcknowledged = stored.atMs !== acknowledgement.atMs || stored.by !== acknowledgement.by;
  return {
    lines: [
      wasAcknowledged
        ? `${stored.by} has acknowledged this test before.`
        : 'Acknowledged: alerts reach an operator.',
    ],
    json: { acknowledged: true, by: stored.by, atMs: stored.atMs },
  };
};

export interface AlertTestOptions {
  readonly ack?: string;
  /** Wait for the relay's results. */
  readonly wait?: boolean;
  readonly status?: boolean;
}

/**
 * `baton alert-test`: proves that alerts reach operators. It sends a message with a code, which a
 * recipient types back.
 */
export const alertTest = (
  context: Context,
  options: AlertTestOptions,
): Promise<CommandResult<typeof alertTestJson>> => {
  if (options.ack !== undefined) return acknowledge(context, options.ack);
  return options.status === true ? showStatus(context) : send(context, options.wait === true);
};
