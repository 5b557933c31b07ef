import { ServiceError, textOf, type Service } from './server.ts';

/** STS and SNS: as much of them as Baton calls. */

export const localSts = (): Service => ({
  target: '2011-06-15',
  handle: async (action, _input, caller) => {
    if (action !== 'GetCallerIdentity') {
      throw new ServiceError('InvalidAction', `sts:${action} is not served here`);
    }
    return `<Arn>${caller.arn}</Arn><UserId>LOCAL</UserId><Account>123456789012</Account>`;
  },
});

export interface Published {
  readonly topic: string;
  readonly subject: string;
  readonly message: string;
  /** Message attributes, all of them strings. */
  readonly attributes: Readonly<Record<string, string>>;
}

/** `MessageAttributes.entry.N.…` of the query protocol. */
const attributesIn = (input: Record<string, unknown>): Record<string, string> => {
  const found: Record<string, string> = {};
  for (let at = 1; typeof input[`MessageAttributes.entry.${at}.Name`] === 'string'; at += 1) {
    found[textOf(input, `MessageAttributes.entry.${at}.Name`)] = textOf(
      input,
      `MessageAttributes.entry.${at}.Value.StringValue`,
    );
  }
  return found;
};

export const localSns = (
  onPublish: (one: Published) => void,
  subscriptions: readonly string[] = [],
): Service => {
  let count = 0;
  return {
    target: '2010-03-31',
    handle: async (action, input) => {
      if (action === 'ListSubscriptionsByTopic') {
        const members = subscriptions.map(
          (arn) => `<member><SubscriptionArn>${arn}</SubscriptionArn></member>`,
        );
        return `<Subscriptions>${members.join('')}</Subscriptions>`;
      }
      if (action !== 'Publish') {
        throw new ServiceError('InvalidAction', `sns:${action} is not served here`);
      }
      if (typeof input['TopicArn'] !== 'string' || typeof input['Message'] !== 'string') {
        throw new ServiceError('InvalidParameter', 'TopicArn and Message are needed');
      }
      onPublish({
        topic: input['TopicArn'],
        subject: textOf(input, 'Subject'),
        message: input['Message'],
        attributes: attributesIn(input),
      });
      count += 1;
      return `<MessageId>local-${count}</MessageId>`;
    },
  };
};
