import { KMSClient } from '@aws-sdk/client-kms';
import * as fc from 'fast-check';
import { createPublicKey, generateKeyPairSync, sign } from 'node:crypto';
import { describe, expect, test, vi } from 'vitest';
import { kmsKeyArn } from '../../../core/config/kms-key.ts';
import { toPrivateKey } from '../../os/ed25519.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { KmsKey, KmsKeys, readKmsKey } from './kms-key.ts';

const arn = kmsKeyArn.parse(
  'arn:aws:kms:us-east-1:123456789012:key/0a1b2c3d-0000-4000-8000-0123456789ab',
);
/** RFC 8032, section 7.1, test 2. */
const rfc = {
  seed: Buffer.from('4ccd089b28ff96da9db6c346ec114e0f5b8a319f35aba624da8cf6ed4fb8a6fb', 'hex'),
  publicKey: 'PUAXw+hDiVqStwqnTRt+vJyYLM8uxJaMwM1V8Sr0Zgw=',
  message: Buffer.from('72', 'hex'),
  signature:
    '92a009a9f0d4cab8720e820b5f642540a2b27b5416503f8fb3762223ebdb69da085ac1e43e15996e458f3613d0f11d8c387b2eaeb4302aeeb00d291612bb0c00',
};
const spki = 'MCowBQYDK2VwAyEAPUAXw+hDiVqStwqnTRt+vJyYLM8uxJaMwM1V8Sr0Zgw=';
const keyResponse = {
  KeyId: arn,
  PublicKey: spki,
  KeySpec: 'ECC_NIST_EDWARDS25519',
  KeyUsage: 'SIGN_VERIFY',
};
const serviceFix = wording('docs/advanced.md#active-active-signing');

const keyWith = (answer: FakeResponse) => {
  const { sent, options } = createWire(() => answer);
  const client = new KMSClient(options);
  return { sent, client, key: new KmsKey({ client, arn, publicKey: rfc.publicKey }) };
};
const signed = (hex: string): FakeResponse => ({
  KeyId: arn,
  Signature: Buffer.from(hex, 'hex').toString('base64'),
  SigningAlgorithm: 'ED25519_SHA_512',
});
const invalid = {
  code: 'KeyInvalid',
  message: wording(),
};

describe('a signature', () => {
  test('is requested over the raw message, and returned unchanged', async () => {
    const { sent, key } = keyWith(signed(rfc.signature));
    const signal = someSignal();
    expect((await key.sign(rfc.message, signal)).toString('hex')).toBe(rfc.signature);
    expect(sent).toEqual([
      {
        action: 'Sign',
        input: {
          KeyId: arn,
          Message: 'cg==',
          MessageType: 'RAW',
          SigningAlgorithm: 'ED25519_SHA_512',
        },
        signal: expect.anything() as unknown,
      },
    ]);
  });
  test.each<[string, FakeResponse]>([
    [
      'of another message',
      signed(sign(null, Buffer.from('73', 'hex'), toPrivateKey(rfc.seed)).toString('hex')),
    ],
    [
      'by another key',
      signed(sign(null, rfc.message, toPrivateKey(Buffer.alloc(32, 1))).toString('hex')),
    ],
    ['that is cut', signed(rfc.signature.slice(0, 126))],
    ['that is longer', signed(`${rfc.signature}00`)],
    ['that is empty', signed('')],
    ['that is not there', { KeyId: arn }],
  ])('%s is rejected', async (_, answer) => {
    await expect(keyWith(answer).key.sign(rfc.message)).rejects.toMatchObject(invalid);
  });
  test.each<[string, FakeResponse]>([
    ['AccessDeniedException', new Refusal('AccessDeniedException')],
    ['DisabledException', new Refusal('DisabledException')],
    ['KMSInvalidStateException', new Refusal('KMSInvalidStateException')],
    ['ThrottlingException', new Refusal('ThrottlingException')],
    ['Error', new Error('socket hang up')],
  ])('that KMS does not return is reported: %s', async (name, answer) => {
    await expect(keyWith(answer).key.sign(rfc.message)).rejects.toMatchObject({
      code: 'KeyServiceFailed',
      message: wording(name),
      fix: serviceFix,
    });
  });
  test.each([
    [0, false],
    [1, true],
    [4_096, true],
    [4_097, false],
  ])('over %d bytes is requested: %s', async (length, isSent) => {
    const { sent, key } = keyWith(new Refusal('DisabledException'));
    await expect(key.sign(Buffer.alloc(length))).rejects.toThrow(
      isSent ? wording('KeyServiceFailed', 'DisabledException') : wording('4096', length),
    );
    expect(sent.length).toBe(isSent ? 1 : 0);
  });
  test('with any bits changed in transit never verifies', async () => {
    const bytes = Buffer.from(rfc.signature, 'hex');
    await fc.assert(
      fc.asyncProperty(
        fc.integer({ min: 0, max: 63 }),
        fc.integer({ min: 1, max: 255 }),
        async (at, mask) => {
          const changed = Buffer.from(bytes);
          changed[at] = Number(changed[at]) ^ mask;
          await expect(
            keyWith(signed(changed.toString('hex'))).key.sign(rfc.message),
          ).rejects.toMatchObject(invalid);
        },
      ),
      { numRuns: 100 },
    );
  });
});

describe('the key itself', () => {
  test('is read with its usage and its 32-byte public key', async () => {
    const { sent, client, key } = keyWith(keyResponse);
    expect(await readKmsKey(client, arn)).toEqual({
      spec: 'ECC_NIST_EDWARDS25519',
      usage: 'SIGN_VERIFY',
      publicKey: rfc.publicKey,
    });
    await key.check(someSignal());
    expect(sent.map(({ action, input }) => [action, input])).toEqual([
      ['GetPublicKey', { KeyId: arn }],
      ['GetPublicKey', { KeyId: arn }],
    ]);
  });
  const p256 = createPublicKey(
    generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey,
  ).export({ format: 'der', type: 'spki' });
  test.each<[string, FakeResponse, string[]]>([
    [
      'another curve',
      { ...keyResponse, PublicKey: p256.toString('base64'), KeySpec: 'ECC_NIST_P256' },
      ['KeySpec', 'ECC_NIST_P256', 'ECC_NIST_EDWARDS25519'],
    ],
    [
      'a P-256 key that is called Ed25519',
      { ...keyResponse, PublicKey: p256.toString('base64') },
      [rfc.publicKey],
    ],
    ['no key', { ...keyResponse, PublicKey: 'AAAA' }, [rfc.publicKey]],
    ['nothing', {}, ['KeySpec', 'ECC_NIST_EDWARDS25519']],
    [
      'another key',
      { ...keyResponse, PublicKey: spki.replace('PUAX', 'QUAX') },
      [rfc.publicKey.replace('PUAX', 'QUAX'), rfc.publicKey],
    ],
  ])('that is %s is refused', async (_, answer, data) => {
    await expect(keyWith(answer).key.check()).rejects.toMatchObject({
      code: 'KeyInvalid',
      field: 'kmsKey',
      fix: wording(),
      message: wording(arn, ...data),
    });
  });
  test('that KMS does not return is an error', async () => {
    await expect(keyWith(new Refusal('DisabledException')).key.check()).rejects.toMatchObject({
      code: 'KeyServiceFailed',
      message: wording('DisabledException'),
      fix: serviceFix,
    });
  });
});

test('a message that is too long for KMS needs a sealed key', async () => {
  await expect(keyWith({}).key.sign(Buffer.alloc(4_097))).rejects.toMatchObject({
    code: 'KeyServiceFailed',
    fix: wording(),
  });
});

describe('inspecting a key', () => {
  const keysWith = (response: FakeResponse) => {
    const { sent, client } = keyWith(response);
    const clientFor = vi.fn(() => client);
    return { sent, clientFor, keys: new KmsKeys({ clientFor }) };
  };
  test.each([
    ['GetPublicKey', 'read', {}, { spec: 'none', usage: 'none', publicKey: null }],
    ['GetKeyPolicy', 'policy', { Policy: '{"Statement":[]}' }, { Statement: [] }],
  ] as const)("sends %s to the key's own Region", async (action, method, response, result) => {
    const { sent, clientFor, keys } = keysWith(response);
    const signal = someSignal();
    expect(await keys[method](arn, signal)).toEqual(result);
    expect(clientFor.mock.calls).toEqual([[{ region: 'us-east-1' }]]);
    expect(sent).toEqual([{ action, input: { KeyId: arn }, signal }]);
  });
  test.each<[string, FakeResponse]>([
    ['AccessDeniedException', new Refusal('AccessDeniedException')],
    ['SyntaxError', {}],
  ])('reports an unreadable policy: %s', async (name, response) => {
    await expect(keysWith(response).keys.policy(arn)).rejects.toMatchObject({
      code: 'KeyServiceFailed',
      message: wording(name),
      fix: serviceFix,
      cause: { name },
    });
  });
});
