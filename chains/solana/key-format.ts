import * as z from 'zod';
import { jsonBy } from '../../core/parse.ts';
import { configured, invalidKey, type KeyFormat } from '../key-format.ts';
import { configOf } from './config.ts';
import { keysOf } from './keys.ts';

const keypair = z.union([z.array(z.number()), z.object({ identity: z.array(z.number()) })]);

export const solanaKey: KeyFormat = {
  about: 'a keypair file of solana-keygen',
  read: (text) => {
    if (!jsonBy(keypair, text)) return null;
    const plaintext = Buffer.from(text);
    try {
      const keys = keysOf(plaintext);
      keys.drop();
      return { plaintext, publicKey: keys.identity };
    } catch (error) {
      throw invalidKey((error as Error).message.replace('KeyInvalid: ', ''));
    }
  },
  mismatch: configured(({ chain }) => configOf(chain).identity),
};
