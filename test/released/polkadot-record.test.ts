import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { KeyRecord } from '../../chains/polkadot/node/key-record.ts';
import { listOutdatedFields } from '../../chains/polkadot/node/outdated-fields.ts';
import type { StashKeys } from '../../chains/polkadot/protocol/stash-keys.ts';
import { epochMs } from '../../core/safety/time.ts';
import { makeGuardConfig } from '../support/guard/guard-harness.ts';
import { tempDirForTest } from '../support/temp-dir.ts';
import { releasedTree } from './tree.ts';

/** The guard of 0.4.0 and the current one take turns in a Polkadot node's state folder. */

interface OldRecord {
  /** The node may start at once. */
  readonly isValid: boolean;
  /** The node may start without the lease. */
  readonly wasUnregistered: boolean;
  record(isUnregistered: boolean): void;
  onActivated(): void;
}

const { UnregisteredCache } = (await import(
  join(releasedTree('32ff8cbb'), 'chains/polkadot/unregistered-cache.ts')
)) as { UnregisteredCache: new (options: object) => OldRecord };

let stateDir: string;
let nowMs = 1_700_000_000_000;
const clock = { epochMs: () => epochMs((nowMs += 1)) };
const openOld = (): OldRecord => new UnregisteredCache({ stateDir, clock });
const open = (stash = '0x12'): KeyRecord => new KeyRecord({ stateDir, stash, clock });

const own = 'babe:0x01';
const other = 'babe:0x02';
const chainWith = (key: string): StashKeys => ({
  session: 1,
  height: 1,
  schedule: null,
  active: [key],
  finalizing: [key],
  queued: [key],
  next: [key],
});

const steps = {
  unregistered: () => open().onAnswer(chainWith(other), new Set(), false),
  chosen: () => open().onAnswer(chainWith(own), new Set([own]), false),
  copied: () => open().onAnswer(chainWith(other), new Set([other]), false),
  activated: () => open().onActivated(),
  'old: unregistered': () => openOld().record(true),
  'old: chosen': () => openOld().record(false),
  'old: activated': () => openOld().onActivated(),
  'first write fails': () => mkdirSync(join(stateDir, 'unnamed.tmp')),
  'second write fails': () => mkdirSync(`${open().file}.tmp`),
};
type Step = keyof typeof steps;

beforeEach(() => {
  stateDir = tempDirForTest('released-');
});

test.each<[Step[], 'at once' | 'after finality' | 'as the holder']>([
  [['unregistered'], 'at once'],
  [['old: unregistered', 'unregistered'], 'at once'],
  [['unregistered', 'chosen'], 'after finality'],
  [['unregistered', 'copied'], 'as the holder'],
  [['unregistered', 'chosen', 'activated'], 'as the holder'],
  [['activated', 'unregistered'], 'at once'],
  [['unregistered', 'old: unregistered'], 'at once'],
  [['unregistered', 'old: chosen'], 'after finality'],
  [['unregistered', 'old: chosen', 'old: activated'], 'as the holder'],
  [['unregistered', 'chosen', 'old: activated'], 'as the holder'],
  [['unregistered', 'old: unregistered', 'copied'], 'as the holder'],
  [['activated', 'old: unregistered'], 'at once'],
  [['activated', 'old: unregistered', 'old: chosen', 'chosen'], 'after finality'],
  [['old: unregistered', 'first write fails', 'unregistered'], 'at once'],
  [['old: unregistered', 'second write fails', 'unregistered'], 'at once'],
  [['old: unregistered', 'old: chosen', 'second write fails', 'chosen'], 'after finality'],
  [['unregistered', 'second write fails', 'chosen'], 'after finality'],
  [['unregistered', 'second write fails', 'activated'], 'as the holder'],
])('after %j, both guards start the node %s', (history, start) => {
  for (const step of history) steps[step]();
  const expected = [start !== 'as the holder', start === 'at once'];
  expect([openOld().wasUnregistered, openOld().isValid]).toEqual(expected);
  expect([open().role === 'standby', open().getStanding(null) === 'absent']).toEqual(expected);
});

test('a standby of one stash is not known as a standby of another', () => {
  steps.unregistered();
  expect(open('0x34').role).toBeNull();
});

test("a rotation outdates the old guard's file", async () => {
  const toKey = (byte: string): string => `0x${byte.repeat(32)}`;
  const [stash, babeKey] = [toKey('12'), toKey('01')];
  const sessionKeys = `${babeKey}${'03'.repeat(32)}`;
  const config = makeGuardConfig({
    chain: { kind: 'polkadot', stash, babeKey, sessionKeys, rpc: 'http://127.0.0.1:9944' },
    paths: { keyDir: '/k', stateDir },
  });
  const signWith = (name: string): void =>
    open(stash).onAnswer(chainWith(name), new Set([name]), true);
  signWith(`babe:${babeKey}`);
  expect(await listOutdatedFields(config)).toEqual([]);
  signWith(`babe:${toKey('02')}`);
  expect(await listOutdatedFields(config)).toEqual(['sessionKeys', 'babeKey']);
});
