import * as z from 'zod';
import { jsonBy } from '../../core/parse.ts';
import { privateKeyOf, rawPublicKeyOf } from '../../runtime/ed25519.ts';
import { base58, fromBase58 } from '../base58.ts';
import { askVantages, invalidKey, type KeyFormat } from '../key-format.ts';
import { callRpc } from '../rpc.ts';
import { configOf } from './config.ts';

const named = z.object({ account_id: z.string().max(64), public_key: z.string().max(200) });
/** near-cli writes `private_key`, and neard reads both names. */
const keyFile = named.extend({
  secret_key: z.string().optional(),
  private_key: z.string().optional(),
});
const list = z.array(named).prefault([]);
const validators = z.object({
  current_validators: z.array(named),
  next_validators: list,
  current_proposals: list,
});

/** The public key is named with its account: `ACCOUNT ed25519:KEY`. */
export const nearKey: KeyFormat = {
  about: 'validator_key.json',
  read: (text) => {
    const file = jsonBy(keyFile, text);
    if (!file) return null;
    const [, secret = ''] =
      /^ed25519:([1-9A-HJ-NP-Za-km-z]{64,88})$/.exec(file.secret_key ?? file.private_key ?? '') ??
      [];
    const both = fromBase58(secret);
    if (both.length !== 64) {
      throw invalidKey('secret_key is no Ed25519 key of 64 bytes', 'secret_key');
    }
    const derived = rawPublicKeyOf(privateKeyOf(both.subarray(0, 32)));
    const fits =
      derived.equals(both.subarray(32)) && file.public_key === `ed25519:${base58(derived)}`;
    both.fill(0);
    if (!fits) throw invalidKey('public_key does not belong to secret_key', 'public_key');
    return { plaintext: Buffer.from(text), publicKey: `${file.account_id} ${file.public_key}` };
  },
  mismatch: async (publicKey, config, signal) => {
    const { accountId } = configOf(config.chain);
    if (!publicKey.startsWith(`${accountId} `)) return `one of ${accountId}`;
    const answers = await askVantages(config, async (url) =>
      validators.parse(await callRpc(url, { method: 'validators', params: [null] }, signal)),
    );
    const staked = answers
      .flatMap((answer) => Object.values(answer).flat())
      .filter((one) => one.account_id === accountId)
      .map((one) => `${accountId} ${one.public_key}`);
    // The chain names no key of a pool that has not staked yet.
    return staked.includes(publicKey) ? null : (staked[0] ?? null);
  },
};
