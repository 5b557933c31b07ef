import { expect, test } from 'vitest';
import { parseValidatorsFile } from '../../../core/config/validators-file.ts';
import { registry } from '../../registries/chains.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { parseAccount } from './address.ts';

/** The addresses were encoded with @polkadot/util-crypto. */
const account = '0x5207d165050f727fcc65f031c60be6f35c97f1b9f27a4e16352ca6972a31b8d1';
const onPolkadot = '12rZFSWM1pFD3zWhptBt2vZhQNsh89yN8BgT94SUdyV6ZeZB';

test.each([
  onPolkadot,
  'ERsmRb9nPzfN7Kddwwvnj6YhMAHEXEQW4niNRj5Zgg58Ewz',
  '5DvG77FHA2yjcTWBsF8stmjYYkt3RrRE3gwxymT85tTaPD9E',
  'cEXRm1X5S2J4hi9hDCcrKQDAPZmXq9XV5HPMR7BajG1BNJPxS',
  'yNXBd1NgHF6HGkPQ3vKyA3UraciapWNANzNCfUNdBNNCeGTSd',
  account,
  account.slice(2).toUpperCase(),
])('%s is the account', (text) => {
  expect(parseAccount(text)).toBe(account);
});

test.each([
  '',
  onPolkadot.replace('FSW', 'FSX'),
  onPolkadot.slice(0, -1),
  `${onPolkadot}1`,
  account.slice(0, -2),
  '1'.repeat(46),
])('"%s" is no account', (text) => {
  expect(parseAccount(text)).toBe(null);
});

test('validators.yaml takes the stash as an address, and refuses a mistyped one', () => {
  const parse = (stash: string): unknown => {
    const chain = { kind: 'polkadot', genesisHash: `0x${'ab'.repeat(32)}`, stash };
    const vantages = [{ name: 'east', url: 'https://rpc.example.org' }];
    return parseValidatorsFile(
      { version: 1, validators: [{ id: 'dot-1', chain, vantages }] },
      registry,
    );
  };
  expect(parse(onPolkadot)).toEqual(parse(account));
  expect(() => parse(onPolkadot.replace('FSW', 'FSX'))).toThrow(wording('ConfigInvalid'));
});
