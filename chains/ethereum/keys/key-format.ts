import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { matchConfiguredKey, UnsupportedKey, type KeyFormat } from '../../interface/key-format.ts';
import { parseConfig } from '../config.ts';
import { hashKeySet } from './key-set.ts';
import { loadBls, parseSecrets } from './bls.ts';

/** EIP-2335. Version 3 would be an account key. */
const keystore = z.object({ crypto: z.object({}), version: z.literal(4) });

export const ethereumKey: KeyFormat = {
  description: 'keystores with --password-file, or one secret key of 64 hex digits a line',
  read: async (text) => {
    if (tryParseJson(keystore, text)) {
      throw new BatonError('KeyInvalid', 'this is a keystore, which needs its password', {
        field: '--password-file',
        fix: 'Add --password-file FILE. For kind systemd, add --raw.',
      });
    }
    if (
      !text
        .trim()
        .split(/[ \t\n]+/)
        .every((line) => /^(0x)?[0-9a-fA-F]{64}$/.test(line))
    ) {
      return null;
    }
    const bls = await loadBls();
    const plaintext = Buffer.from(text);
    try {
      const secrets = parseSecrets(plaintext);
      const publicKeys = secrets.map((secret) => bls(secret).publicKey);
      for (const secret of secrets) secret.fill(0);
      return { plaintext, publicKey: hashKeySet(publicKeys), publicKeys };
    } catch {
      throw new UnsupportedKey('a line is not a valid BLS12-381 secret key');
    }
  },
  findMismatch: matchConfiguredKey(({ chain }) => hashKeySet(parseConfig(chain).publicKeys)),
};
