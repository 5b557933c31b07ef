import { expect, test } from 'vitest';
import type { KeyFiles } from '../../../core/guard/key-files.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { diagnoseKeyFiles } from './check-key-files.ts';

const config = makeConfig();
const nothing: KeyFiles = {
  handOver: 'none',
  unit: 'gaiad.service',
  files: [],
  searched: ['/home'],
  isComplete: true,
};
const diagnose = (name: string, isPrepared: boolean, found: Partial<KeyFiles>) =>
  diagnoseKeyFiles({ config, isPrepared }, name, { ...nothing, ...found });
const unknown = { state: 'unknown', cause: 'a script hides it', fix: 'pass --home DIR' } as const;

test.each<[KeyFiles['inventory'], string, boolean, object]>([
  [{ state: 'none' }, 'birch', false, { state: 'ok' }],
  [{ state: 'own' }, 'amber', true, { state: 'ok' }],
  [{ state: 'own' }, 'birch', true, { state: 'fail' }],
  [{ state: 'own' }, 'amber', false, { state: 'fail' }],
  [
    unknown,
    'amber',
    true,
    { state: 'unknown', next: expect.stringContaining(unknown.fix) as string },
  ],
  [unknown, 'birch', false, { state: 'warn' }],
  [{ ...unknown, isForeign: true }, 'birch', false, { state: 'fail' }],
  [undefined, 'amber', false, { state: 'unchecked' }],
])('the inventory %j on %s, prepared: %s', (inventory, name, isPrepared, expected) => {
  const found = new Map(diagnose(name, isPrepared, { inventory }));
  expect(found.get('key-inventory')).toMatchObject(expected);
});

test.each(['copy', 'possible', 'kept'] as const)('never advises deleting a %s file', (role) => {
  for (const isPrepared of [true, false]) {
    const text = JSON.stringify(
      diagnose('amber', isPrepared, { files: [{ path: '/k.json', role }] }),
    );
    expect(text).toContain('/k.json');
    expect(text).not.toMatch(/remove|shred|delete|erase/i);
  }
});

test.each<[Partial<KeyFiles>, string]>([
  [{}, 'ok'],
  [{ isComplete: false }, 'unchecked'],
  [{ isComplete: false, files: [{ path: '/home/key.json', role: 'copy' }] }, 'unchecked'],
  [{ files: [{ path: '/home/wallet', role: 'possible' }] }, 'unchecked'],
])('the search %j is %s', (found, state) => {
  expect(new Map(diagnose('amber', false, found)).get('key-search')?.state).toBe(state);
});

// The key of tmkms is such a file. Without it, the validator stops at that signer's next start.
test('a file that may still be in use stays until the validator signs through Baton', () => {
  const advise = (role: KeyFiles['files'][number]['role'], check: string) =>
    new Map(diagnose('amber', true, { files: [{ path: '/k.json', role }] })).get(check)?.next;
  expect(advise('possible', 'key-files')).toBe(advise('kept', 'key-files'));
  expect(advise('possible', 'key-files')).not.toBe(advise('copy', 'key-copies'));
});
