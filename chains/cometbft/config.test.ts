import { expect, test } from 'vitest';
import { parseValidatorsFile } from '../../core/config/validators-file.ts';
import { toBech32 } from '../../test/support/chains/cosmos/queries.ts';
import { yaml } from '../../test/support/core.ts';
import { registry } from '../registries/chains.ts';
import { getIdentity } from './protocol/identity.ts';

/** The generator of secp256k1, and its address as BIP 173 gives it. */
const secp256k1 = 'Anm+Zn753LusVaBilc6HCwcCm/zbLc4o2VnygVsW+BeY';
const address = '751E76E8199196D454941C45D1B3A323F1433BD6';

const parse = (identity: object, { hasNodes = false } = {}) =>
  parseValidatorsFile(
    yaml((entry) => {
      entry['chain'] = { kind: 'cometbft', chainId: 'story-1', ...identity };
      if (hasNodes) return;
      delete entry['nodes'];
      delete entry['holder'];
    }),
    registry,
  );

const refusalOf = (field: string): Error =>
  expect.objectContaining({
    code: 'ConfigInvalid',
    field: expect.stringContaining(field) as string,
  }) as Error;

test.each([
  { publicKey: secp256k1 },
  { publicKey: { type: 'tendermint/PubKeySecp256k1', value: secp256k1 } },
  { address },
  { address: `0x${address.toLowerCase()}` },
  { address: toBech32('storyvalcons', address) },
])('%j can be watched, but not protected', (identity) => {
  expect(parse(identity).monitored?.map(getIdentity)).toEqual([{ chainId: 'story-1', address }]);
  expect(() => parse(identity, { hasNodes: true })).toThrow(refusalOf('chain.publicKey'));
});

test.each([
  ['no identity', {}, 'chain.publicKey'],
  ['two identities', { publicKey: secp256k1, address }, 'chain.address'],
  ['an operator address', { address: toBech32('storyvaloper', address) }, 'chain.address'],
  ['a truncated key', { publicKey: secp256k1.slice(4) }, 'chain.publicKey'],
  [
    'a compressed BLS key',
    { publicKey: Buffer.alloc(48, 1).toString('base64') },
    'chain.publicKey',
  ],
])('%s is refused', (_, identity, field) => {
  expect(() => parse(identity)).toThrow(refusalOf(field));
});
