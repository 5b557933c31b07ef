import * as hdkd from '@polkadot-labs/hdkd-helpers';
import { jsonBy } from '../../core/parse.ts';
import { queryVantages, invalidKey, type KeyFormat } from '../key-format.ts';
import { callRpc } from '../rpc.ts';
import { configOf, keyList } from './config.ts';
import { storedAt } from './node-rpc.ts';
import { nextKeysOf } from './storage.ts';

const schemes = [
  { curve: hdkd.sr25519, derive: hdkd.sr25519Derive },
  { curve: hdkd.ed25519, derive: hdkd.ed25519Derive },
  { curve: hdkd.ecdsa, derive: hdkd.ecdsaDerive },
];

/**
 * True when the secret URI gives this public key. The runtime picks the scheme of each key type, so
 * any counts.
 */
const gives = (suri: string, publicKey: string): boolean => {
  // Substrate reads a bare path as one under its development phrase.
  const whole = suri.startsWith('/') ? hdkd.DEV_PHRASE + suri : suri;
  // The library's own parser takes no hyphen in a path.
  const [, phrase = '', paths = '', password] = /^([^/]*)(.*?)(?:\/{3}(.*))?$/s.exec(whole) ?? [];
  return schemes.some((scheme) => {
    try {
      const seed = phrase.startsWith('0x')
        ? phrase.slice(2)
        : hdkd.mnemonicToMiniSecret(phrase, password);
      const derived = hdkd.createDerive({ seed, ...scheme })(paths).publicKey;
      return `0x${Buffer.from(derived).toString('hex')}` === publicKey;
    } catch {
      // The library's message may quote a word of the phrase.
      return false;
    }
  });
};

/**
 * Mode insert-key. validators.yaml names the stash, and the chain names that stash's session keys.
 */
export const polkadotKey: KeyFormat = {
  description: 'session keys as {"keys": [{"type", "suri", "public"}]}',
  read: (text) => {
    const keys = jsonBy(keyList, text)?.keys;
    if (!keys) return null;
    const wrong = keys.find((key) => !gives(key.suri, key.public));
    if (wrong) throw invalidKey(`the suri of ${wrong.type} does not give its public key`, 'keys');
    return { plaintext: Buffer.from(text), publicKey: keys.map((key) => key.public).join(' ') };
  },
  findMismatch: async (publicKey, config, signal) => {
    const key = nextKeysOf(configOf(config.chain).stash);
    const answers = await queryVantages(config, (url) => storedAt(callRpc, { url, key }, signal));
    // The chain joins them in the order of its runtime.
    const own = publicKey.split(' ').map((one) => one.slice(2));
    const isOwn = (joined: string | null): boolean =>
      joined?.length === own.join('').length + 2 &&
      own.reduce((left, one) => left.replace(one, ''), joined) === '0x';
    return answers.some(isOwn) ? null : (answers[0] ?? 'not set yet (stakingRcClient.setKeys)');
  },
};
