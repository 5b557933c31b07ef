import * as hdkd from '@polkadot-labs/hdkd-helpers';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { queryVantages, invalidKey, type KeyFormat } from '../../interface/key-format.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { parseConfig, keyList } from '../config.ts';
import { areSessionKeys, readKeystoreFolder } from './keystore-folder.ts';
import { fetchStorage } from '../protocol/node-rpc.ts';
import { nextKeys } from '../protocol/storage.ts';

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

const fetchRegistered = async (
  config: ValidatorConfig,
  endpoints: readonly Endpoint[],
): Promise<string[]> => {
  const key = nextKeys(parseConfig(config.chain).stash);
  const responses = await queryVantages(config, endpoints, (call, { url, signal }) =>
    fetchStorage(call, { url, key }, signal),
  );
  return responses.filter((joined) => joined !== null);
};

/**
 * For mode insert-key. validators.yaml names the stash, and the chain holds that stash's session
 * keys.
 */
export const polkadotKey: KeyFormat = {
  description:
    'the node’s keystore folder, or session keys as {"keys": [{"type", "suri", "public"}]}',
  read: (text) => {
    const keys = tryParseJson(keyList, text)?.keys;
    if (!keys) return null;
    const mismatched = keys.find((key) => !derivesTo(key.suri, key.public));
    if (mismatched)
      throw invalidKey(`the suri of ${mismatched.type} does not match its public key`, 'keys');
    return { plaintext: Buffer.from(text), publicKey: keys.map((key) => key.public).join(' ') };
  },
  readFolder: async ({ source, path }, config, endpoints) =>
    readKeystoreFolder(source, path, await fetchRegistered(config, endpoints)),
  findMismatch: async (publicKey, config, endpoints) => {
    const registered = await fetchRegistered(config, endpoints);
    return registered.some((joined) => areSessionKeys(publicKey.split(' '), joined))
      ? null
      : (registered[0] ?? 'not set yet (stakingRcClient.setKeys)');
  },
};
