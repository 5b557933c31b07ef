import { SecretParameter } from '../../../../adapters/aws/secrets/parameter.ts';
import { parseWith } from '../../../../core/parse.ts';
import { relayEvent } from '../../../../functions/contract.ts';
import {
  toAlert,
  bindDestination,
  publicHosts,
  relaySettings,
} from '../../../../adapters/alerts/index.ts';
import { isPublic } from '../../../../adapters/alerts/public-address.ts';
import {
  apiKey,
  botToken,
  chat,
  everySecret,
  hookSecret,
  routingKey,
  requestSchemas,
} from '../../../support/alerts/relay.ts';
import { makeAlarmMessage, makeSnsEvent, makeSnsMessage } from '../../../support/aws/sns.ts';
import { VirtualClock } from '../../../support/virtual-clock.ts';
import { mutate, mutateText, weirdText, type Plain } from '../mutate.ts';
import { canary, ensure, ensureEqual, target, type Outcome, type Target } from '../target.ts';

/**
 * Fuzzes an SNS event, through to the request that each service receives, and the parameter that
 * lists the destinations.
 */

const destinations = relaySettings('public').parse({
  destinations: [
    { name: 'on-call', kind: 'pagerduty', routingKey },
    { name: 'ops', kind: 'opsgenie', apiKey },
    { name: 'chat', kind: 'telegram', token: botToken, chat },
    { name: 'guild', kind: 'discord', url: 'https://discord.com/api/webhooks/1/discordSECRET' },
    { name: 'team', kind: 'slack', url: 'https://hooks.slack.com/services/T1/B1/slackSECRET' },
    {
      name: 'hook',
      kind: 'webhook',
      url: 'https://hooks.example.com/hookpathSECRET',
      secrets: [hookSecret],
    },
  ],
}).destinations;

const event = target<{ event: unknown }>({
  name: 'relay-event',
  about: 'adapters/alerts: the event of SNS, up to the request that each kind of destination gets',
  make: (random, valid) => {
    const odd = (good: string): string =>
      valid || random.once(2)
        ? good
        : random.pick([`${good}${weirdText(random)}`, weirdText(random)]);
    const kind = valid
      ? 'ended'
      : random.pick([
          'waiting',
          'answered',
          'trouble',
          'ended',
          'test',
          'other',
          weirdText(random),
        ]);
    const about = {
      kind,
      validator: odd('hub-1'),
      execution: odd('hub-1.t7.e'),
      test: odd('0a1b2c3d4e5f6071'),
    };
    const alarm = makeAlarmMessage(
      odd('baton-DeadLetters'),
      random.pick(['ALARM', 'OK', 'INSUFFICIENT_DATA']),
    );
    const notice = makeSnsMessage(
      {
        subject: random.once(4) ? null : odd('Baton: hub-1'),
        message: odd('It is <so> & "so" 😀 ').repeat(random.between(1, 900)).slice(0, 320_000),
      },
      about,
    );
    const made = makeSnsEvent(!valid && random.once(3) ? alarm : notice) as Plain;
    return { event: valid || random.once(2) ? made : mutate(random, made) };
  },
  run: ({ event: given }): Outcome => {
    const { Records: records } = parseWith(relayEvent, given, {
      what: 'event',
      code: 'InputInvalid',
    });
    for (const { Sns: sns } of records) {
      const alert = toAlert(sns, 'baton');
      ensure(
        alert.key.length <= 255 &&
          alert.key.startsWith('baton:') &&
          alert.subject.length <= 200 &&
          alert.subject !== '',
        'an alert without bounds',
      );
      for (const destination of destinations) {
        const { url, body } = bindDestination(destination).buildRequest(alert, {
          hosts: publicHosts,
          nowSeconds: 1_764_302_400,
        });
        ensure(
          url.startsWith('https://') && body.isWellFormed() && Buffer.byteLength(body) < 40_000,
          'a request that no service would accept',
        );
        const value = JSON.parse(body) as unknown;
        if (destination.kind === 'webhook') {
          ensureEqual((value as { data: { key: string } }).data.key, alert.key, 'the key');
        } else {
          ensure(
            requestSchemas[destination.kind].safeParse(value).success,
            `${destination.kind} would not take it`,
          );
        }
      }
      const attribute = (sns.MessageAttributes as Record<string, { Value: string }> | undefined)?.[
        'kind'
      ]?.Value;
      if (alert.kind !== 'alarm' && alert.kind !== 'other')
        ensureEqual(attribute, alert.kind, 'the kind');
    }
    return 'accepted';
  },
});

const parameter = target<{ text: string }>({
  name: 'relay-parameter',
  about:
    'adapters/alerts/index.ts and adapters/aws/secrets/parameter.ts: the parameter with the secrets of the destinations',
  make: (random, valid) => {
    const text = JSON.stringify({ destinations });
    if (valid) return { text };
    const changed = random.once(2)
      ? JSON.stringify(mutate(random, { destinations: structuredClone(destinations) }))
      : text;
    const hosts = [
      'https://localhost/',
      'https://10.0.0.1/',
      'https://[::1]/',
      'http://example.com/',
      `https://${weirdText(random)}/`,
      canary,
    ];
    const moved = changed.replace(
      'https://hooks.example.com',
      random.once(3) ? random.pick(hosts) : 'https://hooks.example.com',
    );
    return { text: random.once(3) ? mutateText(random, moved) : moved };
  },
  run: async ({ text }): Promise<Outcome> => {
    const client = { send: async () => ({ Parameter: { Value: text } }) } as never;
    const read = new SecretParameter({
      client,
      name: '/baton/relay',
      schema: relaySettings('public'),
      clock: new VirtualClock(),
      fix: 'Put it again.',
    });
    let found: Awaited<ReturnType<typeof read.read>>;
    try {
      found = await read.read();
    } catch (error) {
      const { message, stack = '' } = error as Error;
      ensure(
        ![...everySecret, canary].some((secret) => (message + stack).includes(secret)),
        'the output leaks private data',
      );
      throw error;
    }
    ensure(found.destinations.length >= 1 && found.destinations.length <= 10, 'too many');
    for (const destination of found.destinations) {
      ensure(/^[a-z0-9-]{1,40}$/.test(destination.name), 'a name');
      if (!('url' in destination)) continue;
      const { protocol, hostname, username } = new URL(destination.url);
      ensure(
        protocol === 'https:' && username === '' && hostname.includes('.'),
        'an address that may not be called',
      );
      ensure(
        !/^[\d.]+$|^\[/.test(hostname) || isPublic(hostname.replace(/^\[|\]$/g, '')),
        'an address that is not public',
      );
    }
    return 'accepted';
  },
});

export const relayTargets: readonly Target[] = [event, parameter];
