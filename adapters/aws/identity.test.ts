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

test.each<[string, FakeResponse, string, string]>([
  ['an expired session', new Refusal('ExpiredToken'), 'ExpiredToken', 'The session has expired'],
  ['a deleted key', new Refusal('InvalidClientTokenId'), 'InvalidClientTokenId', 'aws configure'],
  [
    'an answer that names nobody',
    identity('<UserId>U</UserId>'),
    'Error: STS returned no ARN',
    'aws sts get-caller-identity',
  ],
])('%s is reported with its cause and the next step', async (_, answer, cause, fix) => {
  await expect(whoAmIWith(answer)).rejects.toMatchObject({
    code: 'InputInvalid',
    message: expect.stringContaining(`AWS could not authenticate you: ${cause}`) as string,
    fix: expect.stringContaining(fix) as string,
    cause: expect.any(Error) as Error,
  });
});
