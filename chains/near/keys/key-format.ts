import * as z from 'zod';
import { tryParseJson } from '../../../core/parse.ts';
import { queryVantages, invalidKey, type KeyFormat } from '../../interface/key-format.ts';
import { parseConfig } from '../config.ts';
import { findKeyFault, keyFile } from './own-key.ts';

const stakedKey = z.object({ account_id: z.string().max(64), public_key: z.string().max(200) });
const list = z.array(stakedKey).prefault([]);
const validators = z.object({
  current_validators: z.array(stakedKey),
  next_validators: list,
  current_proposals: list,
});

/** The public key includes its account: `ACCOUNT ed25519:KEY`. */
export const nearKey: KeyFormat = {
  description: 'validator_key.json',
  read: (text) => {
    const file = tryParseJson(keyFile, text);
    if (!file) return null;
    const fault = findKeyFault(file);
    if (fault) throw invalidKey(fault.message, fault.field);
    return { plaintext: Buffer.from(text), publicKey: `${file.account_id} ${file.public_key}` };
  },
  findMismatch: async (publicKey, config, endpoints) => {
    const { accountId } = parseConfig(config.chain);
    if (!publicKey.startsWith(`${accountId} `)) return `a key of ${accountId}`;
    const responses = await queryVantages(config, endpoints, async (call, { url, signal }) =>
      validators.parse(await call(url, { method: 'validators', params: [null] }, signal)),
    );
    const staked = responses
      .flatMap((response) => Object.values(response).flat())
      .filter((entry) => entry.account_id === accountId)
      .map((entry) => `${accountId} ${entry.public_key}`);
    // The chain lists no key for a pool that has not staked yet.
    return staked.includes(publicKey) ? null : (staked[0] ?? null);
  },
};
