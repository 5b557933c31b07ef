import { KMSClient } from '@aws-sdk/client-kms';
import { describe, expect, test } from 'vitest';
import { amber, t, v } from '../../../test/support/core.ts';
import {
  createWire,
  Refusal,
  someSignal,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { ThrowawayKeys } from './throwaway-keys.ts';

const keyId = 'arn:aws:kms:us-east-1:123456789012:key/custody';
const principal = 'arn:aws:iam::123456789012:role/self-test';
const keysWith = (...responses: FakeResponse[]) => {
  const { sent, options } = createWire(
    (_, index) => responses[index] ?? new Error('no response left'),
  );
  const keys = new ThrowawayKeys({ client: new KMSClient(options), keyId, principal });
  return { sent, keys, signal: someSignal() };
};

describe('trying a grant on a term', () => {
  const request = { validator: v, node: amber, term: t(3), grantToken: 'token' };
  const dataKey = { CiphertextBlob: 'AQID', Plaintext: 'BAUG' };
  test.each([
    ['succeeds if KMS decrypts', { Plaintext: 'BAUG' }, true],
    ['fails if KMS denies access', new Refusal('AccessDeniedException'), false],
  ])('%s', async (_, response, canOpen) => {
    const { sent, keys, signal } = keysWith(dataKey, response);
    expect(await keys.canOpenTerm(request, signal)).toBe(canOpen);
    const target = { KeyId: keyId, EncryptionContext: { validator: v, node: amber, term: '3' } };
    expect(sent).toEqual([
      { action: 'GenerateDataKey', input: { ...target, KeySpec: 'AES_256' }, signal },
      {
        action: 'Decrypt',
        input: { ...target, CiphertextBlob: 'AQID', GrantTokens: ['token'] },
        signal,
      },
    ]);
  });
  test.each([
    ['encrypting', 'AccessDeniedException', []],
    ['decrypting', 'DisabledException', [dataKey]],
  ])('throws if %s fails with %s', async (_, name, before) => {
    await expect(
      keysWith(...before, new Refusal(name)).keys.canOpenTerm(request),
    ).rejects.toMatchObject({ name });
  });
});

describe("the self-test's grants", () => {
  const buildGrant = (GrantId: string) => ({
    GrantId,
    Constraints: { EncryptionContextEquals: { validator: v } },
  });
  test('are listed across pages', async () => {
    const { sent, keys, signal } = keysWith(
      { Grants: [buildGrant('a'), buildGrant('b')], Truncated: true, NextMarker: 'second' },
      { Truncated: true, NextMarker: 'third' },
      { Grants: [buildGrant('c')], Truncated: false },
    );
    expect(await keys.listGrants(signal)).toEqual(
      ['a', 'b', 'c'].map((id) => ({ id, validator: v })),
    );
    expect(sent).toEqual(
      [undefined, 'second', 'third'].map((Marker) => ({
        action: 'ListGrants',
        input: { KeyId: keyId, GranteePrincipal: principal, Limit: 100, Marker },
        signal,
      })),
    );
  });
  test('are listed for at most twenty pages', async () => {
    const pages = Array.from({ length: 21 }, (_, page) => ({
      Grants: [buildGrant(`g${page}`)],
      Truncated: true,
      NextMarker: `m${page}`,
    }));
    expect(await keysWith(...pages).keys.listGrants()).toHaveLength(20);
  });
  test.each([
    [{}, ''],
    [{ GrantId: 'a', Constraints: { EncryptionContextSubset: { validator: v } } }, 'a'],
  ])('belong to no validator without an exact constraint: %j', async (grant, id) => {
    expect(await keysWith({ Grants: [grant] }).keys.listGrants()).toEqual([{ id, validator: '' }]);
  });
});

describe('retiring a grant', () => {
  test.each([
    ['id', { id: 'a' }, { KeyId: keyId, GrantId: 'a' }],
    ['token', { token: 'token' }, { GrantToken: 'token' }],
  ])('names it by its %s', async (_, grant, input) => {
    const { sent, keys, signal } = keysWith({});
    await keys.retire(grant, signal);
    expect(sent).toEqual([{ action: 'RetireGrant', input, signal }]);
  });
  test.each(['NotFoundException', 'InvalidGrantIdException'])(
    'takes %s as already done',
    async (name) => {
      await expect(keysWith(new Refusal(name)).keys.retire({ id: 'a' })).resolves.toBeUndefined();
    },
  );
  test('throws any other error', async () => {
    const name = 'AccessDeniedException';
    await expect(keysWith(new Refusal(name)).keys.retire({ id: 'a' })).rejects.toMatchObject({
      name,
    });
  });
});
