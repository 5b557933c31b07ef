import { existsSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { root } from '../../../adapters/os/installation.ts';
import { PlainCometbft } from '../../../test/support/chains/plain-cometbft.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import type { Entry } from './discover.ts';
import { readFleet } from './fleet.ts';
import { saveEntries } from './save.ts';
import { toStableText } from '../../../test/support/wording.ts';

const chain = new PlainCometbft(new VirtualClock());
const getEntry = (member: number, url?: string): Entry =>
  chain.getEntry(member, url) as unknown as Entry;
const getPath = (): string => join(tempDirForTest('save-'), 'validators.yaml');

test('creates a file that can be watched, and adds each key to it once', async () => {
  const file = getPath();
  await saveEntries([getEntry(0)], file);
  const again = [
    { ...getEntry(0), id: 'renamed' },
    { ...getEntry(1), id: 'hub-0' },
  ];
  const { fleet, notes } = await saveEntries(again, file);
  expect(fleet.map(({ id }) => id)).toEqual(['hub-0', 'hub-0-2']);
  expect(await readFleet(file)).toEqual(fleet);
  expect(toStableText(notes.slice(0, 1))).toMatchSnapshot();
});

test('keeps the comments and the validators of a file with nodes', async () => {
  const file = getPath();
  const example = readFileSync(join(root, 'validators.example.yaml'), 'utf8');
  writeFileSync(file, example);
  const before = await readFleet(file);
  const { fleet } = await saveEntries([{ ...getEntry(0), id: 'added' }], file);
  expect(fleet.slice(0, -1)).toEqual(before);
  const listComments = (text: string): string[] => text.match(/# .*/g) ?? [];
  expect(listComments(readFileSync(file, 'utf8'))).toEqual(listComments(example));
});

test.each(['{ not yaml', 'name: another program\n'])('leaves %j alone', async (text) => {
  const file = getPath();
  writeFileSync(file, text);
  await expect(saveEntries([getEntry(0)], file)).rejects.toMatchObject({ code: 'ConfigInvalid' });
  expect(readFileSync(file, 'utf8')).toBe(text);
});

test('names --save when the file cannot be written', async () => {
  const file = join(getPath(), 'missing', 'validators.yaml');
  await expect(saveEntries([getEntry(0)], file)).rejects.toMatchObject({ field: '--save' });
  expect(existsSync(file)).toBe(false);
});

test.each([
  'https://user:hunter2@rpc.example',
  'https://rpc.example/?key=hunter2',
  'https://rpc.example/v2/hunter2hunter2hunter2/',
])('keeps a file with the secret in %s private', async (url) => {
  const file = getPath();
  await saveEntries([getEntry(0, url)], file);
  expect(statSync(file).mode & 0o777).toBe(0o600);
});
