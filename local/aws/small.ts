import type { Clock } from '../../core/safety/time.ts';
import type { Resolved } from '../template/index.ts';
import { ServiceError, textOf, type Service, type AwsServer } from './server.ts';
import { namedIn, siteOfCall } from './sites.ts';

/** STS and SNS: as much of them as Baton calls. */

interface Sessions {
  readonly clock: Clock;
  readonly stacks: () => readonly Resolved[];
  readonly open: AwsServer['principal'];
}

const sessionMs = 3_600_000;

/**
 * The role must exist. Whether its trust policy lets the caller in is for whoever judges the calls.
 */
const assume = ({ clock, stacks, open }: Sessions, input: Record<string, unknown>): string => {
  const [, account, role = ''] = /:(\d{12}):role\/(.+)/.exec(textOf(input, 'RoleArn')) ?? [];
  if (
    !namedIn(
      stacks().filter((one) => one.account === account),
      'AWS::IAM::Role',
    ).has(role)
  ) {
    throw new ServiceError('AccessDenied', 'not authorized to perform: sts:AssumeRole');
  }
  const { accessKeyId, secretAccessKey } = open(
    `arn:aws:sts::${account}:assumed-role/${role}/${textOf(input, 'RoleSessionName')}`,
  );
  const keys = `<AccessKeyId>${accessKeyId}</AccessKeyId><SecretAccessKey>${secretAccessKey}</SecretAccessKey><SessionToken>local</SessionToken>`;
  return `<Credentials>${keys}<Expiration>${new Date(clock.epochMs() + sessionMs).toISOString()}</Expiration></Credentials>`;
};

export const localSts = (sessions?: Sessions): Service => ({
  target: '2011-06-15',
  handle: async (action, input, caller) => {
    if (action === 'AssumeRole' && sessions) return assume(sessions, input);
    if (action !== 'GetCallerIdentity') {
      throw new ServiceError('InvalidAction', `sts:${action} is not served here`);
    }
    return `<Arn>${caller.arn}</Arn><UserId>LOCAL</UserId><Account>${siteOfCall(caller).account}</Account>`;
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
