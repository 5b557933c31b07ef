import * as hdkd from '@polkadot-labs/hdkd-helpers';
import { tryParseJson } from '../../core/parse.ts';
import { queryVantages, invalidKey, type KeyFormat } from '../key-format.ts';
import { parseConfig, keyList } from './config.ts';
import { fetchStorage } from './node-rpc.ts';
import { nextKeys } from './storage.ts';

const schemes = [
  { curve: hdkd.sr25519, derive: hdkd.sr25519Derive },
  { curve: hdkd.ed25519, derive: hdkd.ed25519Derive },
  { curve: hdkd.ecdsa, derive: hdkd.ecdsaDerive },
];

/**
 * True if the secret URI derives this public key. The runtime picks the scheme of each key type, so
 * any scheme counts.
 */
const derivesTo = (suri: string, publicKey: string): boolean => {
  // Substrate reads a bare path as one under its development phrase.
  const fullUri = suri.startsWith('/') ? hdkd.DEV_PHRASE + suri : suri;
  // The library's own parser rejects a hyphen in a path.
  const [, phrase = '', paths = '', password] = /^([^/]*)(.*?)(?:\/{3}(.*))?$/s.exec(fullUri) ?? [];
  return schemes.some((scheme) => {
    try {
      const seed = phrase.startsWith('0x')
        ? phrase.slice(2)
        : hdkd.mnemonicToMiniSecret(phrase, password);
      const derived = hdkd.createDerive({ seed, ...scheme })(paths).publicKey;
      return `0x${Buffer.from(derived).toString('hex')}` === publicKey;
    } catch {
      // Drop the error, because the library's message may quote a word of the phrase.
      return false;
    }
  });
};

/**
 * For mode insert-key. validators.yaml names the stash, and the chain holds that stash's session
 * keys.
 */
export const polkadotKey: KeyFormat = {
  description: 'session keys as {"keys": [{"type", "suri", "public"}]}',
  read: (text) => {
    const keys = tryParseJson(keyList, text)?.keys;
    if (!keys) return null;
    const mismatched = keys.find((key) => !derivesTo(key.suri, key.public));
    if (mismatched)
      throw invalidKey(`the suri of ${mismatched.type} does not match its public key`, 'keys');
    return { plaintext: Buffer.from(text), publicKey: keys.map((key) => key.public).join(' ') };
  },
  findMismatch: async (publicKey, config, endpoints) => {
    const key = nextKeys(parseConfig(config.chain).stash);
    const responses = await queryVantages(config, endpoints, (call, { url, signal }) =>
      fetchStorage(call, { url, key }, signal),
    );
    // The chain concatenates them in the order of its runtime.
    const publicKeys = publicKey.split(' ').map((hex) => hex.slice(2));
    const matches = (joined: string | null): boolean =>
      joined?.length === publicKeys.join('').length + 2 &&
      publicKeys.reduce((rest, hex) => rest.replace(hex, ''), joined) === '0x';
    return responses.some(matches)
      ? null
      : (responses[0] ?? 'not set yet (stakingRcClient.setKeys)');
  },
};
