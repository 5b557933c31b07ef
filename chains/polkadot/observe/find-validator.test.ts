import { expect, test } from 'vitest';
import { genesisHash } from '../../../test/system/chains/fakes/polkadot/relay-rpc.ts';
import {
  getKeys,
  getStash,
  ScriptedRelay,
} from '../../../test/system/chains/fakes/polkadot/scripted-relay.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { findValidator } from './find-validator.ts';

const stash = getStash(0);
const address = '12rZFSWM1pFD3zWhptBt2vZhQNsh89yN8BgT94SUdyV6ZeZB';
const relay = new ScriptedRelay();
const respondWith = (status: number, text = ''): Endpoint => ({
  ...relay.open(),
  request: async () => ({ status, text }),
});

test.each([
  ['its address', ` ${address}\n`, stash],
  ['its address in the generic format', '5DvG77FHA2yjcTWBsF8stmjYYkt3RrRE3gwxymT85tTaPD9E', stash],
  ['its public key', stash, stash],
  ["an explorer's link", `https://explorer.example.org/validator/${address}?tab=era`, stash],
  ['its session keys', getKeys(stash), stash],
  ['its BABE key', `0x${getKeys(stash).slice(66, 130)}`, stash],
  ['a stash that waits to be elected', getStash(600), getStash(600)],
])('finds a validator by %s', async (_, query, expected) => {
  expect(await findValidator(relay.open(), query)).toEqual({
    chain: { kind: 'polkadot', genesisHash, stash: expected },
  });
});

test.each([
  ['a mistyped address', address.replace('T94', 'T95'), [address]],
  ['a shortened address', '12rZF…ZeZB', [address]],
  ['a mistyped public key', `${stash.slice(0, -1)}0`, [stash]],
  ['an account that is no validator', getStash(601), []],
  ['a name', 'Amber Staking', []],
])('refuses %s', async (_, query, data) => {
  await expect(findValidator(relay.open(), query)).rejects.toMatchObject({
    code: 'InputInvalid',
    message: wording(...data),
  });
});

test('refuses the endpoint of a parachain', async () => {
  const assetHub = new ScriptedRelay();
  assetHub.getStorage = () => null;
  await expect(findValidator(assetHub.open(), address)).rejects.toThrow(wording('InputInvalid'));
});

test.each([
  [404, ''],
  [200, '<html>'],
  [200, '{"jsonrpc":"2.0","id":"baton","error":{"code":-32601,"message":"Method not found"}}'],
])('an endpoint that responds %i %s serves another chain', async (status, text) => {
  expect(await findValidator(respondWith(status, text), address)).toBe(null);
});

test.each([401, 429, 502])('status %i says nothing about the chain', async (status) => {
  await expect(findValidator(respondWith(status), address)).rejects.toThrow(`HTTP ${status}`);
});
