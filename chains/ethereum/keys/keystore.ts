import { createCipheriv, createDecipheriv, createHash, pbkdf2, scrypt } from 'node:crypto';
import { promisify } from 'node:util';
import * as z from 'zod';
import { randomHex } from '../../../adapters/os/clock.ts';

/** A password-protected secret key, as defined by EIP-2335 (keystore version 4). */

const hex = z.string().regex(/^([0-9a-fA-F]{2}){1,512}$/);
const kdf = z.discriminatedUnion('function', [
  z.object({
    function: z.literal('pbkdf2'),
    params: z.object({
      dklen: z.literal(32),
      c: z.number().int().min(1).max(10_000_000),
      prf: z.literal('hmac-sha256'),
      salt: hex,
    }),
  }),
  z.object({
    function: z.literal('scrypt'),
    params: z.object({
      dklen: z.literal(32),
      n: z.number().int().min(2).max(1_048_576),
      r: z.number().int().min(1).max(64),
      p: z.number().int().min(1).max(64),
      salt: hex,
    }),
  }),
]);
const encrypted = z.object({
  version: z.literal(4),
  crypto: z.object({
    kdf,
    checksum: z.object({ function: z.literal('sha256'), message: hex }),
    cipher: z.object({
      function: z.literal('aes-128-ctr'),
      params: z.object({ iv: hex }),
      // A Prysm wallet holds all its keys in one message.
      message: z.hex().min(2),
    }),
  }),
});
const keystore = encrypted.extend({ pubkey: z.string().regex(/^(0x)?[0-9a-fA-F]{96}$/) });

const keyBytes = 32;
/**
 * Key stretching adds nothing to a password of 256 random bits, and the client must decrypt a
 * thousand keys in seconds.
 */
const iterations = 1_024;
const maxScryptBytes = 1_100_000_000;

/** Normalizes to NFKD and removes control characters, as the standard requires. */
const normalizePassword = (text: string): Buffer =>
  Buffer.from(
    [...text.normalize('NFKD')]
      .filter((character) => {
        const code = character.codePointAt(0) ?? 0;
        return code > 0x1f && (code < 0x7f || code > 0x9f);
      })
      .join(''),
    'utf8',
  );

const deriveKey = async (config: z.infer<typeof kdf>, password: string): Promise<Buffer> => {
  const salt = Buffer.from(config.params.salt, 'hex');
  if (config.function === 'pbkdf2') {
    return promisify(pbkdf2)(
      normalizePassword(password),
      salt,
      config.params.c,
      keyBytes,
      'sha256',
    );
  }
  const { n, r, p } = config.params;
  return new Promise((resolve, reject) => {
    scrypt(
      normalizePassword(password),
      salt,
      keyBytes,
      { N: n, r, p, maxmem: maxScryptBytes },
      (error, key) => {
        if (error) reject(error);
        else resolve(key);
      },
    );
  });
};

const computeChecksum = (key: Buffer, message: Buffer): string =>
  createHash('sha256').update(key.subarray(16, 32)).update(message).digest('hex');

/** Like `openKeystore`, for a file that need not name a public key. */
export const decryptSecret = async (text: string, password: string): Promise<Buffer> => {
  const { crypto } = encrypted.parse(JSON.parse(text));
  const key = await deriveKey(crypto.kdf, password);
  const message = Buffer.from(crypto.cipher.message, 'hex');
  if (computeChecksum(key, message) !== crypto.checksum.message.toLowerCase()) {
    throw new Error('the password is wrong');
  }
  const cipher = createDecipheriv(
    'aes-128-ctr',
    key.subarray(0, 16),
    Buffer.from(crypto.cipher.params.iv, 'hex'),
  );
  return Buffer.concat([cipher.update(message), cipher.final()]);
};

/**
 * Decrypts a keystore. The caller wipes the secret.
 * @throws Error if it is not a keystore, or the password is wrong.
 */
export const openKeystore = async (
  text: string,
  password: string,
): Promise<{ publicKey: string; secret: Buffer }> => {
  const { pubkey } = keystore.parse(JSON.parse(text));
  return {
    publicKey: `0x${pubkey.replace(/^0x/, '').toLowerCase()}`,
    secret: await decryptSecret(text, password),
  };
};

const formatUuid = (text: string): string =>
  `${text.slice(0, 8)}-${text.slice(8, 12)}-4${text.slice(13, 16)}-a${text.slice(17, 20)}-${text.slice(20, 32)}`;

/** Keystores that an operator may import together must share one, because clients ask only once. */
export const createPassword = (): string => randomHex(32);

/** Encrypts a secret for a client that accepts only keystores. The password is random by default. */
export const sealKeystore = async (keyPair: {
  publicKey: string;
  secret: Buffer;
  password?: string;
}): Promise<{ keystore: string; password: string }> => {
  const { password = createPassword() } = keyPair;
  const params = {
    dklen: keyBytes,
    c: iterations,
    prf: 'hmac-sha256',
    salt: randomHex(32),
  } as const;
  const iv = randomHex(16);
  const key = await deriveKey({ function: 'pbkdf2', params }, password);
  const cipher = createCipheriv('aes-128-ctr', key.subarray(0, 16), Buffer.from(iv, 'hex'));
  const message = Buffer.concat([cipher.update(keyPair.secret), cipher.final()]);
  const document = {
    crypto: {
      kdf: { function: 'pbkdf2', params, message: '' },
      checksum: { function: 'sha256', params: {}, message: computeChecksum(key, message) },
      cipher: { function: 'aes-128-ctr', params: { iv }, message: message.toString('hex') },
    },
    description: '',
    pubkey: keyPair.publicKey.replace(/^0x/, ''),
    path: '',
    uuid: formatUuid(randomHex(16)),
    version: 4,
  };
  return { keystore: JSON.stringify(document), password };
};
