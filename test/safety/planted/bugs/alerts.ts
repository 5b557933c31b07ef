import { edit, test, type Bug } from '../bug.ts';

/** The delivery of alerts. */
export const alertBugs: readonly Bug[] = [
  {
    name: 'health-alert-ignores-claim',
    story: 'A watcher publishes an alert that another shard is still publishing.',
    edits: [
      edit('functions/watch/deliver-alert.ts', 'const claimMs = 30_000;', 'const claimMs = 0;'),
    ],
    catchers: [test('functions/watch/health-watcher.integration.test.ts')],
  },
  {
    name: 'protected-validator-loses-its-nodes',
    story: 'A validator whose nodes were deleted from the file is stored as a monitored one.',
    edits: [
      edit(
        'cli/plan/monitored-changes.ts',
        '  await requireUnprotected(context, config.id);\n',
        '',
      ),
    ],
    catchers: [test('test/integration/cli/monitored.test.ts')],
  },
  {
    name: 'relay-response-in-the-error',
    story: 'The error quotes the response body, in which a service may echo the secret key.',
    edits: [
      edit(
        'adapters/alerts/send.ts',
        'const detail = bound.getReason(response);',
        'const detail: string | undefined = response.body;',
      ),
    ],
    catchers: [test('adapters/alerts/send.test.ts')],
  },
  {
    name: 'vantage-error-unredacted',
    story: "A provider's error that echoes the key is passed on to alerts and logs.",
    edits: [edit('chains/connect.ts', 'text: redactResponse(text, credentials)', 'text')],
    catchers: [test('chains/connect.test.ts')],
  },
  {
    name: 'failover-skips-limited-vantage',
    story:
      'A failover backs off like Watch, and skips the one vantage that would show a signature.',
    edits: [edit('chains/connect.ts', 'urgent: 500', 'urgent: 30_000')],
    catchers: [test('chains/connect.test.ts')],
  },
  {
    name: 'relay-parser-error-unfiltered',
    story: "The HTTP parser's error is passed on unfiltered, and may quote the request.",
    edits: [
      edit(
        'adapters/alerts/post.ts',
        "errorCodePattern.test(code) ? code : 'the connection failed'",
        "errorCodePattern.test(code) ? `${code} ${request.url}` : 'the connection failed'",
      ),
      edit(
        'adapters/alerts/post.ts',
        'const toNoResponseError = (error: unknown, signal: AbortSignal)',
        'const toNoResponseError = (error: unknown, signal: AbortSignal, request: DestinationRequest)',
      ),
      edit(
        'adapters/alerts/post.ts',
        'throw toNoResponseError(error, signal);',
        'throw toNoResponseError(error, signal, request);',
      ),
    ],
    catchers: [test('adapters/alerts/send.test.ts')],
  },
  {
    name: 'relay-redirect-is-success',
    story: 'A redirect counts as delivered, so every alert to a receiver that has moved is lost.',
    edits: [
      edit(
        'adapters/alerts/webhook.ts',
        'status >= 200 && status < 300',
        'status >= 200 && status < 400',
      ),
    ],
    catchers: [test('adapters/alerts/send.test.ts')],
  },
  {
    name: 'relay-calls-a-private-address',
    story: 'The resolved address is not checked, so a public name can lead to a private network.',
    edits: [
      edit(
        'adapters/alerts/post.ts',
        'else if (!addresses.every(({ address }) => isAllowed(address)))\n        callback(forbiddenAddress(), []);',
        '',
      ),
    ],
    catchers: [test('adapters/alerts/send.test.ts')],
  },
  {
    name: 'relay-dedup-key-per-message',
    story:
      'Each message gets its own deduplication key, so recoveries resolve nothing and one alarm opens two incidents.',
    edits: [
      edit(
        'adapters/alerts/alert.ts',
        "key: buildKey(stack, 'alarm', alarm)",
        "key: buildKey(stack, 'alarm', `${alarm}:${sns.MessageId}`)",
      ),
    ],
    catchers: [test('adapters/alerts/alert.test.ts')],
  },
  {
    name: 'relay-forgets-deliveries',
    story: 'A Lambda retry sends the alert again to destinations that already have it.',
    edits: [
      edit(
        'functions/operators/relay.ts',
        'isDelivered: alreadyDelivered.includes(destination.name)',
        'isDelivered: false',
      ),
    ],
    catchers: [test('functions/operators/relay.test.ts')],
  },
  {
    name: 'relay-hides-a-failure',
    story: 'A failed delivery is only logged, so Lambda does not retry and no alarm fires.',
    edits: [
      edit(
        'functions/operators/relay.ts',
        'if (failures.length === 0) {\n    return',
        'if (failures.length <= outcomes.length) { return',
      ),
    ],
    catchers: [test('functions/operators/relay.test.ts')],
  },
  {
    name: 'relay-signs-only-the-body',
    story: 'The signature omits the id and timestamp, so a captured request can be replayed.',
    edits: [
      edit(
        'adapters/alerts/webhook.ts',
        '`${message.id}.${message.seconds}.${message.body}`',
        'message.body',
      ),
    ],
    catchers: [test('adapters/alerts/destinations.test.ts')],
  },
  {
    name: 'relay-text-as-markup',
    story: 'Alert text is not escaped, and Telegram rejects a message with a lone <.',
    edits: [
      edit(
        'adapters/alerts/telegram.ts',
        'escapeHtml(truncate(alert.text, maxChatTextLength))',
        'truncate(alert.text, maxChatTextLength)',
      ),
    ],
    catchers: [test('adapters/alerts/destinations.test.ts')],
  },
];
