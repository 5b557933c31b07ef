import { expect, test } from 'vitest';
import type { PartRecord } from '../../../.ci/record.ts';
import { read } from './extract-commands.ts';
import { listChains, listSupportedChains } from './supported-chains.ts';

const benchmarks = read('docs/contributing/benchmarks.md');
const parts = ['life-polkadot-insert-key', 'life-polkadot-distinct-keys'];
const passed = { inputs: '', commit: '0123abcd', clients: ['polkadot 1.0'], result: 'passed' };

/** @param last replaces fields of the second set-up's result. Null stands for no result. */
const makeRecord = (last: Partial<PartRecord> | null) =>
  new Map(
    parts
      .slice(0, last ? 2 : 1)
      .map((part, index) => [part, { ...passed, part, seconds: 1, ...(index === 1 && last) }]),
  );

test.each([
  ['has passed too', {}, 'tested'],
  ['has failed', { result: 'failed' }, 'preview'],
  ['has passed only with a fake', { clients: [] }, 'preview'],
  ['has never run', null, 'preview'],
])('a chain whose other set-up %s', (_, last, state) => {
  const row = listChains(makeRecord(last), benchmarks).find(([chain]) =>
    chain?.includes('Polkadot'),
  );
  expect(row?.[1]?.split(',')[0]).toBe(state);
});

test('the reference marks exactly the runs whose inputs have changed', () => {
  const runs = listSupportedChains('', makeRecord({}), (part) => part === parts[0])
    .filter(([chain]) => chain?.includes('Polkadot'))
    .map((row) => row[3]);
  expect(runs).toEqual(['unchanged', 'changed']);
});

test('a table of times that lacks a chain is refused', () => {
  expect(() => listChains(new Map(), benchmarks.replaceAll('| NEAR |', '| Other |'))).toThrow(
    'NEAR',
  );
});
