import {
  ListSubscriptionsByTopicCommand,
  type SNSClient,
  type Subscription,
} from '@aws-sdk/client-sns';

export type { Subscription };

/** In place of the ARN, SNS lists `PendingConfirmation`, or `Deleted` after an unsubscribe. */
export const isConfirmed = ({ SubscriptionArn }: Subscription): boolean =>
  SubscriptionArn?.startsWith('arn:') === true;

export const listSubscriptions = async (
  client: SNSClient,
  topic: string,
  abortSignal: AbortSignal,
): Promise<Subscription[]> => {
  const all: Subscription[] = [];
  let NextToken: string | undefined;
  do {
    const command = new ListSubscriptionsByTopicCommand({ TopicArn: topic, NextToken });
    const page = await client.send(command, { abortSignal });
    all.push(...(page.Subscriptions ?? []));
    NextToken = page.NextToken;
  } while (NextToken);
  return all;
};
