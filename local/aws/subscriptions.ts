import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { Deployment } from '../deployment.ts';
import type { InvokeResult } from '../lambda/pool.ts';
import {
  isTree,
  requireList,
  onlyKeys,
  requireString,
  requireTree,
  type Tree,
} from '../template/read.ts';
import type { Published } from './sts-sns.ts';

/**
 * A fake of the delivery from an SNS topic to the Lambda functions that subscribe to it in the
 * template.
 */

export interface Subscription {
  readonly arn: string;
  readonly topic: string;
  /** Name of the function. */
  readonly name: string;
  readonly filter: Tree | undefined;
  /** Retries after the first attempt, as Lambda makes for an asynchronous invocation. */
  readonly retries: number;
}

/** Lambda's delays before the second and third attempts. */
const retryDelaysMs = [60_000, 120_000];

/**
 * Supports what the template uses: exact strings, prefixes, and `exists`. Anything else is
 * rejected.
 */
const matchesOne = (expected: unknown, value: string | undefined): boolean => {
  if (typeof expected === 'string') return value === expected;
  const { prefix, exists, ...other } = requireTree('filter', expected);
  if (
    Object.keys(other).length > 0 ||
    (typeof prefix === 'string') === (typeof exists === 'boolean')
  ) {
    throw new Error(`the filter ${JSON.stringify(expected)} is not known here`);
  }
  if (typeof exists === 'boolean') return (value !== undefined) === exists;
  return value !== undefined && value.startsWith(String(prefix));
};

/**
 * Whether a message's attributes match a filter policy.
 * @throws Error for an unsupported filter.
 */
export const passesFilter = (
  filter: Tree | undefined,
  attributes: Published['attributes'],
): boolean =>
  filter === undefined ||
  Object.entries(filter).every(([name, expected]) =>
    requireList(name, expected).some((alternative) => matchesOne(alternative, attributes[name])),
  );

const supportedKeys = [
  'TopicArn',
  'Protocol',
  'Endpoint',
  'FilterPolicy',
  'FilterPolicyScope',
  'RedrivePolicy',
];

/** @throws Error for an unsupported subscription. */
export const listSubscriptions = ({ resolved, functions }: Deployment): readonly Subscription[] =>
  Object.entries(resolved.resources)
    .filter(
      ([, { Type, Properties }]) =>
        Type === 'AWS::SNS::Subscription' && Properties['Protocol'] === 'lambda',
    )
    .map(([id, { Properties: properties }]) => {
      onlyKeys(id, properties, supportedKeys);
      const endpoint = requireString(id, properties['Endpoint']);
      const target = functions.find(({ arn }) => arn === endpoint);
      if (!target) throw new Error(`${id}: ${endpoint} is no function of the template`);
      if ((properties['FilterPolicyScope'] ?? 'MessageAttributes') !== 'MessageAttributes') {
        throw new Error(`${id}: only attributes are filtered here`);
      }
      const invoked = resolved.resources[target.logicalId]?.Properties['EventInvokeConfig'];
      const retries = isTree(invoked)
        ? Number(invoked['MaximumRetryAttempts'] ?? retryDelaysMs.length)
        : retryDelaysMs.length;
      return {
        arn: resolved.ref(id),
        topic: requireString(id, properties['TopicArn']),
        name: target.name,
        filter:
          properties['FilterPolicy'] === undefined
            ? undefined
            : requireTree(id, properties['FilterPolicy']),
        retries,
      };
    });

/** The event that SNS passes to a function. @param options `at` is in ISO 8601. */
export const snsEvent = (
  message: Published,
  options: { readonly id: string; readonly at: string; readonly subscription: string },
): Tree => ({
  Records: [
    {
      EventSource: 'aws:sns',
      EventVersion: '1.0',
      EventSubscriptionArn: options.subscription,
      Sns: {
        Type: 'Notification',
        MessageId: options.id,
        TopicArn: message.topic,
        Subject: message.subject === '' ? null : message.subject,
        Message: message.message,
        Timestamp: options.at,
        SignatureVersion: '1',
        Signature: 'local',
        SigningCertUrl: 'https://sns.us-east-1.amazonaws.com/SimpleNotificationService-local.pem',
        UnsubscribeUrl: `https://sns.us-east-1.amazonaws.com/?Action=Unsubscribe&SubscriptionArn=${options.subscription}`,
        MessageAttributes: Object.fromEntries(
          Object.entries(message.attributes).map(([name, Value]) => [
            name,
            { Type: 'String', Value },
          ]),
        ),
      },
    },
  ],
});

/** A message that no attempt delivered, as the dead-letter queue would receive it. */
export interface DeadLetter {
  readonly name: string;
  readonly event: Tree;
  readonly errorMessage: string;
}

export interface DeliveryOptions {
  readonly clock: Clock;
  readonly invoke: (name: string, event: unknown) => Promise<InvokeResult>;
  readonly randomHex: (bytes: number) => string;
  readonly signal: AbortSignal;
}

/** Delivers published messages asynchronously, like SNS. `settled` waits for them. */
export class Deliveries {
  readonly letters: DeadLetter[] = [];
  readonly #subscriptions: readonly Subscription[];
  readonly #options: DeliveryOptions;
  readonly #inFlight = new Set<Promise<void>>();

  constructor(subscriptions: readonly Subscription[], options: DeliveryOptions) {
    this.#subscriptions = subscriptions;
    this.#options = options;
  }

  /**
   * Delivers to every subscriber of the topic whose filter matches. Each gets the same message id.
   */
  publish(message: Published): void {
    const { clock, randomHex } = this.#options;
    const envelope = {
      id: [4, 2, 2, 2, 6].map((bytes) => randomHex(bytes)).join('-'),
      at: new Date(clock.epochMs()).toISOString(),
    };
    for (const subscription of this.#subscriptions) {
      if (
        subscription.topic !== message.topic ||
        !passesFilter(subscription.filter, message.attributes)
      ) {
        continue;
      }
      const event = snsEvent(message, { ...envelope, subscription: subscription.arn });
      const work = this.#deliver(subscription, event).finally(() => this.#inFlight.delete(work));
      this.#inFlight.add(work);
    }
  }

  /** Resolves when all earlier deliveries have finished. */
  async settled(): Promise<void> {
    await Promise.all(this.#inFlight);
  }

  async #deliver({ name, retries }: Subscription, event: Tree): Promise<void> {
    const { clock, invoke, signal } = this.#options;
    for (let attempt = 0; ; attempt += 1) {
      const result = await invoke(name, event);
      if (result.ok) return;
      if (attempt >= retries) {
        this.letters.push({ name, event, errorMessage: result.errorMessage });
        return;
      }
      await clock.sleep(durationMs(retryDelaysMs[attempt] ?? 0), signal).catch(() => undefined);
      if (signal.aborted) return;
    }
  }
}

/** The message of one `sns:publish` task in the workflow. */
export const toPublished = (args: Tree): Published => {
  const attributes = isTree(args['MessageAttributes']) ? args['MessageAttributes'] : {};
  return {
    topic: requireString('TopicArn', args['TopicArn']),
    subject: typeof args['Subject'] === 'string' ? args['Subject'] : '',
    message: requireString('Message', args['Message']),
    attributes: Object.fromEntries(
      Object.entries(attributes).map(([name, value]) => [
        name,
        requireString(name, requireTree(name, value)['StringValue']),
      ]),
    ),
  };
};
