import { STSClient } from '@aws-sdk/client-sts';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { alex } from '../../test/support/core.ts';
import { Refusal, createWire, type FakeResponse } from '../../test/support/chains/wire.ts';
import { wording } from '../../test/support/message-matchers.ts';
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

test.each<[string, FakeResponse, string[], string]>([
  [
    'an expired session',
    new Refusal('ExpiredToken'),
    ['ExpiredToken'],
    wording('AWS_SESSION_TOKEN'),
  ],
  [
    'a deleted key',
    new Refusal('InvalidClientTokenId'),
    ['InvalidClientTokenId'],
    wording('aws configure'),
  ],
  [
    'an answer that names nobody',
    identity('<UserId>U</UserId>'),
    [],
    wording('aws sts get-caller-identity'),
  ],
])('%s is reported with its cause and the next step', async (_, answer, data, fix) => {
  await expect(whoAmIWith(answer)).rejects.toMatchObject({
    code: 'InputInvalid',
    reason: 'CredentialsInvalid',
    message: wording(...data),
    fix,
    cause: expect.any(Error) as Error,
  });
});

test.each([
  ['RequestExpired', 'Request has expired.', []],
  ['RequestTimeTooSkewed', 'The difference is too large.', []],
  ['SignatureDoesNotMatch', 'Signature expired: 20260101T000000Z', []],
  ['InvalidSignatureException', 'Signature not yet current', []],
  ['SignatureDoesNotMatch', 'Check your secret.', ['aws configure']],
  ['UnrecognizedClientException', '', ['aws configure']],
  ['ExpiredTokenException', '', ['AWS_SESSION_TOKEN']],
  ['AccessDenied for role/ExpiredToken', '', ['get-caller-identity']],
  ['AccessDenied for role/UnrecognizedClient', '', ['get-caller-identity']],
])('the advice after %s %j', (name, message, commands) => {
  expect(adviseOnRefusal({ name, message })).toEqual(wording(...commands));
});

test.each([
  ['AWS_PROFILE', 'ops', ['aws configure --profile']],
  ['BATON_LOCAL', '1', ['baton local env']],
])('the advice takes %s into account', (variable, value, data) => {
  vi.stubEnv(variable, value);
  expect(adviseOnRefusal({ name: 'InvalidClientTokenId', message: '' })).toEqual(wording(...data));
});

test.each([
  ['its first line', 'Wrong.\nx-amz-security-token:secret', 'Wrong.'],
  ['600 characters', 'x'.repeat(601), 'x'.repeat(600)],
])('a refusal is cut to %s', (_, message, shown) => {
  expect(formatRefusal({ name: 'Refused', message })).toBe(`Refused: ${shown}`);
});
