import { STSClient } from '@aws-sdk/client-sts';
import { expect, test } from 'vitest';
import { alex } from '../../test/support/core.ts';
import { Refusal, createWire, type FakeResponse } from '../../test/support/wire.ts';
import { getCallerArn } from './identity.ts';

const whoAmIWith = (answer: FakeResponse): Promise<string> =>
  getCallerArn(new STSClient(createWire(() => answer).options));
const identity = (inner: string): string =>
  `<GetCallerIdentityResponse><GetCallerIdentityResult>${inner}</GetCallerIdentityResult></GetCallerIdentityResponse>`;

test("the caller's identity comes from STS", async () => {
  expect(await whoAmIWith(identity(`<Arn>${alex}</Arn>`))).toBe(alex);
});

test.each<[string, FakeResponse, string, object]>([
  ['a refusal', new Refusal('ExpiredToken'), 'ExpiredToken', { name: 'ExpiredToken' }],
  [
    'an answer that names nobody',
    identity('<UserId>U</UserId>'),
    'Error',
    { message: 'the answer holds no ARN' },
  ],
])('%s is reported with advice on logging in', async (_, answer, name, cause) => {
  await expect(whoAmIWith(answer)).rejects.toMatchObject({
    code: 'InputInvalid',
    message: `AWS does not know who you are: ${name}`,
    fix: 'Log in (for example: aws sso login) and run it again.',
    cause,
  });
});
