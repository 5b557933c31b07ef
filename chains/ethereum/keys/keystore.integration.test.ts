import { describe, expect, test } from 'vitest';
import {
  pbkdf2Keystore as pbkdf2,
  scryptKeystore as scrypt,
  vector,
} from '../../../test/support/chains/keystore.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { openKeystore, sealKeystore } from './keystore.ts';

const { password, publicKey, secret } = vector;

describe('a keystore', () => {
  test.each([
    ['scrypt', scrypt],
    ['pbkdf2', pbkdf2],
  ])('from the standard, using %s, is decrypted', async (_, keystore) => {
    const opened = await openKeystore(JSON.stringify(keystore), password);
    expect(opened.secret.toString('hex')).toBe(secret);
    expect(opened.publicKey).toBe(publicKey);
  });
  test('is not decrypted with another password', async () => {
    await expect(openKeystore(JSON.stringify(pbkdf2), 'x')).rejects.toThrow(wording());
  });
  test('that is malformed is rejected', async () => {
    await expect(openKeystore('{}', password)).rejects.toThrow();
    await expect(
      openKeystore(JSON.stringify({ ...pbkdf2, version: 3 }), password),
    ).rejects.toThrow();
  });
  test('is different each time it is created, and holds the secret', async () => {
    const key = { publicKey, secret: Buffer.from(secret, 'hex') };
    const [a, b] = [await sealKeystore(key), await sealKeystore(key)];
    expect(a.password).not.toBe(b.password);
    expect(a.keystore).not.toContain(secret);
    for (const item of [a, b]) {
      expect((await openKeystore(item.keystore, item.password)).secret.toString('hex')).toBe(
        secret,
      );
    }
    expect((JSON.parse(a.keystore) as { uuid: string }).uuid).toMatch(
      /^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-a[0-9a-f]{3}-[0-9a-f]{12}$/,
    );
  });
});
