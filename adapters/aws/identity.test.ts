import { STSClient } from '@aws-sdk/client-sts';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { alex } from '../../test/support/core.ts';
import { Refusal, createWire, type FakeResponse } from '../../test/support/chains/wire.ts';
import { adviseOnRefusal, formatRefusal, getCallerArn } from './identity.ts';

const whoAmIWith = (answer: FakeResponse): Promise<string> =>
  getCallerArn(new STSClient(createWire(() => answer).options));
const identity = (inner: string): string =>
  `<GetCallerIdentityResponse><GetCallerIdentityResult>${inner}</GetCallerIdentityResult></GetCallerIdentityResponse>`;

beforeEach(() => {
  vi.stubEnv('AWS_PROFILE', undefined);
  vi.stubEnv('BATON_LOCAL', undefined);
});
afterEach(() => {
  vi.unstubAllEnvs();
});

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
    reason: 'CredentialsInvalid',
    message: expect.stringContaining(`AWS could not authenticate you: ${cause}`) as string,
    fix: expect.stringContaining(fix) as string,
    cause: expect.any(Error) as Error,
  });
});

test.each([
  ['RequestExpired', 'Request has expired.', /clock is wrong/],
  ['RequestTimeTooSkewed', 'The difference is too large.', /clock is wrong/],
  ['SignatureDoesNotMatch', 'Signature expired: 20260101T000000Z', /clock is wrong/],
  ['InvalidSignatureException', 'Signature not yet current', /clock is wrong/],
  ['SignatureDoesNotMatch', 'Check your secret.', /aws configure$/],
  ['UnrecognizedClientException', '', /aws configure$/],
  ['ExpiredTokenException', '', /session has expired/],
  ['AccessDenied for role/ExpiredToken', '', /get-caller-identity$/],
  ['AccessDenied for role/UnrecognizedClient', '', /get-caller-identity$/],
])('the advice after %s %j is %s', (name, message, advice) => {
  expect(adviseOnRefusal({ name, message })).toMatch(advice);
});

test.each([
  ['AWS_PROFILE', 'ops', /aws configure --profile ops$/],
  ['BATON_LOCAL', '1', /local cloud that has stopped.*baton local env/],
])('the advice takes %s into account', (variable, value, advice) => {
  vi.stubEnv(variable, value);
  expect(adviseOnRefusal({ name: 'InvalidClientTokenId', message: '' })).toMatch(advice);
});

test.each([
  ['its first line', 'Wrong.\nx-amz-security-token:secret', 'Wrong.'],
  ['600 characters', 'x'.repeat(601), 'x'.repeat(600)],
])('a refusal is cut to %s', (_, message, shown) => {
  expect(formatRefusal({ name: 'Refused', message })).toBe(`Refused: ${shown}`);
});
