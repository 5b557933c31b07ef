import { KMSClient } from '@aws-sdk/client-kms';
import { describe, expect, test, vi } from 'vitest';
import { BatonError, type ErrorCode } from '../../../core/errors.ts';
import { birch, robin, t, v } from '../../../test/support/core.ts';
import { expectRejection } from '../../../test/support/aws/failure.ts';
import { Refusal, createWire, type FakeResponse } from '../../../test/support/chains/wire.ts';
import { Keys, isKeyUnusable, isKmsOutage } from './keys.ts';

const toArn = (id: string): string => `arn:aws:kms:us-east-1:123456789012:key/${id}`;
const stored = { vault: { box: 'Ym94', dataKey: 'b2xk' }, validator: v };
const release = { ...stored, node: birch, term: t(2), principal: robin };
const reEncrypted = { CiphertextBlob: 'bmV3' };
const granted = { GrantToken: 'token', GrantId: 'g' };

const keysWith = (...responses: FakeResponse[]) => {
  const { sent, options } = createWire(
    (_, index) => responses[index] ?? new Error('no response is left'),
  );
  return { sent, keys: new Keys({ client: new KMSClient(options), keyId: 'key-1' }) };
};

test('the id of the custody key is available to callers', () => {
  expect(keysWith().keys.keyId).toBe('key-1');
});

test.each([
  ['key-1', true],
  [toArn('key-1'), true],
  [toArn('key-10'), false],
  [toArn('other-key-1'), false],
])("%s is the stack's own key: %s", (arn, isOwn) => {
  expect(keysWith().keys.isOwn(arn)).toBe(isOwn);
});

test('a retirable grant may be retired by its grantee', async () => {
  const { sent, keys } = keysWith(reEncrypted, granted);
  await keys.releaseTo({ ...release, isRetirable: true });
  expect(sent[1]?.input).toMatchObject({ GranteePrincipal: robin, RetiringPrincipal: robin });
});

test('a check passes at an endpoint that ignores the dry-run flag', async () => {
  const { keys } = keysWith(reEncrypted, granted);
  await expect(keys.checkRelease({ ...release, toleratesLoss: false })).resolves.toBeUndefined();
});

describe('re-encrypting for another stack', () => {
  const arn = toArn('key-2');
  test('changes only the data key, which stays bound to the validator', async () => {
    const { sent, keys } = keysWith(reEncrypted);
    expect(await keys.reEncryptFor(arn, stored)).toEqual({ box: 'Ym94', dataKey: 'bmV3' });
    const input = {
      CiphertextBlob: 'b2xk',
      SourceKeyId: 'key-1',
      DestinationKeyId: arn,
      SourceEncryptionContext: { validator: v },
      DestinationEncryptionContext: { validator: v },
    };
    expect(sent).toEqual([{ action: 'ReEncrypt', input }]);
  });
  test.each<[string, FakeResponse, string]>([
    ['a refusal', new Refusal('DisabledException'), 'DisabledException'],
    ['an empty response', {}, 'Error'],
  ])('reports %s', async (_, response, name) => {
    await expectRejection(keysWith(response).keys.reEncryptFor(arn, stored), {
      code: 'KeyServiceFailed',
      cause: { name },
    });
  });
});

describe('an outage of KMS', () => {
  const cause = new Error('socket hang up');
  const buildError = (code: ErrorCode, cause?: Error) =>
    new BatonError(code, 'failed', { cause, fix: 'Retry.' });
  test.each([
    ['KMSInternalException', true],
    ['ThrottlingException', true],
    ['AccessDeniedException', false],
    ['DisabledException', false],
  ])('includes %s: %s', async (name, isOutage) => {
    const { keys } = keysWith(new Refusal(name));
    expect(await keys.releaseTo(release).catch(isKmsOutage)).toBe(isOutage);
  });
  test.each<[string, unknown]>([
    ['an error of another service', buildError('LeaseUnreachable', cause)],
    ['an error without a cause', buildError('KeyServiceFailed')],
    ["an error that is not Baton's", { code: 'KeyServiceFailed', cause }],
  ])('excludes %s', (_, error) => {
    expect(isKmsOutage(error)).toBe(false);
  });
});

describe('a further box', () => {
  const secret = 'ab'.repeat(32);
  const dataKey = { Plaintext: Buffer.alloc(32, 7).toString('base64'), CiphertextBlob: 'b2xk' };
  test('opens with the secret in the lease, as a line after the first', async () => {
    const { sent, keys } = keysWith(dataKey, dataKey, reEncrypted, dataKey, dataKey, dataKey);
    const seal = (text: string) => keys.seal({ validator: v, plaintext: Buffer.from(text) });
    const [first, vault] = [await seal('one'), await seal('two')];
    const further = [await keys.releaseFurther({ ...release, vault }, secret)];
    const sealed = { ...first, node: birch, term: t(2), box: `@id.${secret}`, grantToken: 'token' };
    const item = { term: 2, id: '@id', box: first.box, further, keys: {} };
    const request = { sealed, validator: v };
    const { mock } = vi.spyOn(keys, 'open');
    expect(String(await keys.openAll(request, item))).toBe('one\ntwo');
    expect(sent.at(-1)?.input).toMatchObject(reEncrypted);
    expect(String(await keys.openAll(request, { ...item, further: [] }))).toBe('one');
    // The caller wipes what it gets, so no other plain copy may remain.
    const opened = mock.settledResults.map(({ value }) => String(value));
    expect(opened).toEqual(['\0\0\0', '\0\0\0', 'one']);
  });
  test.each([new Refusal('DisabledException'), {}])(
    'is not released after %j',
    async (response) => {
      await expectRejection(keysWith(response).keys.releaseFurther(release, secret), {
        code: 'KeyServiceFailed',
      });
    },
  );
});

describe('the custody key', () => {
  test.each([
    ['DisabledException', true],
    ['KMSInvalidStateException', true],
    ['AccessDeniedException', false],
  ])('is unusable after %s: %s', async (name, isUnusable) => {
    const { keys } = keysWith(new Refusal(name));
    expect(await keys.releaseTo(release).catch(isKeyUnusable)).toBe(isUnusable);
  });
  test.each([
    ['PendingDeletion', { KeyMetadata: { KeyState: 'PendingDeletion' } }],
    [null, new Refusal('NotFoundException')],
  ])('can have the state %s', async (state, response) => {
    const { keys, sent } = keysWith(response);
    expect(await keys.readState()).toBe(state);
    expect(sent).toMatchObject([{ input: { KeyId: keys.keyId } }]);
  });
  test.each([new Refusal('AccessDeniedException'), {}])(
    'has no known state after %j',
    async (response) => {
      await expect(keysWith(response).keys.readState()).rejects.toThrowErrorMatchingSnapshot();
    },
  );
});
