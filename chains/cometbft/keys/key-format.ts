import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { toPrivateKey, getRawPublicKey } from '../../../adapters/os/ed25519.ts';
import { decodeText } from '../../../adapters/os/text-file.ts';
import {
  matchConfiguredKey,
  invalidKey,
  UnsupportedKey,
  type KeyFormat,
  type ParsedKey,
} from '../../interface/key-format.ts';
import { parseConfig } from '../config.ts';

const keyFile = z.object({
  priv_key: z.object({ type: z.string(), value: z.unknown().optional() }),
});
const field = 'priv_key.value';

const derivePublicKey = (bytes: Buffer): Buffer =>
  getRawPublicKey(toPrivateKey(bytes.subarray(0, 32)));

/** A seed, followed by its public key. */
const isKeyPair = (bytes: Buffer): boolean => derivePublicKey(bytes).equals(bytes.subarray(32));

/** @param bytes the seed, optionally followed by its public key. */
const parseKeyBytes = (bytes: Buffer): ParsedKey => ({
  plaintext: bytes.subarray(0, 32),
  publicKey: derivePublicKey(bytes).toString('base64'),
});

const expandedKey = (length: number): BatonError =>
  new BatonError(
    'KeyInvalid',
    `the key has ${length} bytes, but is no seed with its public key. It may be an expanded key of tmkms, from which the seed cannot be computed`,
    {
      field: '--key-file',
      fix: 'Nothing was sealed; keep every copy of the key. Pass the original priv_validator_key.json.',
    },
  );

/** The guard signs with the 32-byte seed. */
export const cometbftKey = {
  description: 'priv_validator_key.json, or the base64 key of tmkms',
  read: (text): ParsedKey | null => {
    const key = tryParseJson(keyFile, text)?.priv_key;
    if (!key) return null;
    if (key.type !== 'tendermint/PrivKeyEd25519') {
      throw new UnsupportedKey(
        'priv_key.type is not tendermint/PrivKeyEd25519, the only kind that Baton signs with',
        'priv_key.type',
      );
    }
    const value = z.base64().safeParse(key.value);
    if (!value.success) throw invalidKey(`${field} is not base64`, field);
    const keyPair = Buffer.from(value.data, 'base64');
    if (keyPair.length !== 64) {
      throw invalidKey(`${field} has ${keyPair.length} bytes, expected 64`, field);
    }
    if (!isKeyPair(keyPair)) {
      throw invalidKey('the public half of priv_key does not belong to its private half', field);
    }
    return parseKeyBytes(keyPair);
  },
  readBare: (bytes): ParsedKey | null => {
    if (bytes.length === 32) return parseKeyBytes(Buffer.from(bytes));
    const decoded = Buffer.from(
      z.base64().safeParse(decodeText(bytes).trim()).data ?? '',
      'base64',
    );
    if (decoded.length === 96 || (decoded.length === 64 && !isKeyPair(decoded))) {
      throw expandedKey(decoded.length);
    }
    return [32, 64].includes(decoded.length) ? parseKeyBytes(decoded) : null;
  },
  findMismatch: matchConfiguredKey(({ chain }) => parseConfig(chain).publicKey),
} satisfies KeyFormat;
