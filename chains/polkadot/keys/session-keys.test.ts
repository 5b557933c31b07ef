import { expect, test } from 'vitest';
import type { RpcCall } from '../../shared/rpc/rpc.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { parseNode } from '../config.ts';
import { requireOwnSessionKeys } from './session-keys.ts';
import {
  babeAuthorities,
  babeKeyOwner,
  queuedKeys,
  sessionValidators,
} from '../protocol/storage.ts';

const bytes32 = (byte: string): string => byte.repeat(32);
const [stash, other, babe, unrelated] = ['aa', 'bb', '22', '33'].map(bytes32);
const sessionKeys = `${bytes32('11')}${babe}`;
const weight = '0100000000000000';

/** A chain with two validators, neither of which has these keys. */
const unassigned: Record<string, string> = {
  [queuedKeys]: `0x04${other}${unrelated}${unrelated}`,
  [babeAuthorities]: `0x08${unrelated}${weight}${unrelated}${weight}`,
  [sessionValidators]: `0x08${stash}${other}`,
};

const validate = (storage: Record<string, string | null>): Promise<void> => {
  const call: RpcCall = async (_, { params }) =>
    ({ ...unassigned, ...storage })[(params as string[])[0] ?? ''] ?? null;
  const node = parseNode({
    kind: 'polkadot',
    stash: `0x${stash}`,
    sessionKeys: `0x${sessionKeys}`,
    babeKey: `0x${babe}`,
    rpc: 'http://127.0.0.1:9',
  });
  const keys = [{ type: 'babe', suri: '//one', public: `0x${babe}` }];
  return requireOwnSessionKeys(call, node, keys, new AbortController().signal);
};

test.each<[string, (owner?: string) => Record<string, string>]>([
  ['set', (owner) => ({ [babeKeyOwner(`0x${babe}`)]: `0x${owner}` })],
  ['queued', (owner) => ({ [queuedKeys]: `0x04${owner}${sessionKeys}` })],
  [
    'active',
    (owner) => ({
      [babeAuthorities]: `0x08${unrelated}${weight}${babe}${weight}`,
      [sessionValidators]: `0x08${unrelated}${owner}`,
    }),
  ],
])('keys that are %s are accepted only for their own stash', async (_, assignTo) => {
  await expect(validate(assignTo(stash))).resolves.toBeUndefined();
  await expect(validate(assignTo(other))).rejects.toThrow(wording('KeyInvalid', other));
});

test('keys that no stash has set yet are accepted', async () => {
  await expect(validate({})).resolves.toBeUndefined();
});

test('a node that shows no validators confirms nothing', async () => {
  await expect(validate({ [babeAuthorities]: null })).rejects.toThrow(wording());
});

test('the storage key of an owner ends in the key type, the length and the key', () => {
  expect(babeKeyOwner(`0x${babe}`)).toMatch(new RegExp(`^0x[0-9a-f]{80}6261626580${babe}$`));
});
