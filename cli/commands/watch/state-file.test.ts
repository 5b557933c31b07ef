import { symlinkSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { getDefaultStatePath } from '../../operations/local-watch/paths.ts';
import { emptyState, StateFile } from './state-file.ts';
import { expectFailure } from '../../../test/support/cli/messages.ts';

test.each([
  ['short', 'state.json'],
  ['too long for a socket', `${'folder/'.repeat(20)}state.json`],
])('a path that is %s has one watcher at a time, under any name', async (_, name) => {
  const folder = tempDirForTest('state-');
  const first = await StateFile.open(join(folder, name));
  first.save([], emptyState, 0);
  symlinkSync(first.path, join(folder, 'link.json'));
  for (const other of [name, 'link.json']) {
    await expect(StateFile.open(join(folder, other))).rejects.toMatchObject({ code: 'StillInUse' });
  }
  first.close();
  (await StateFile.open(join(folder, name))).close();
});

test.each([
  ['validators.yaml', 'version: 1\n'],
  ['priv_validator_state.json', '{"height":"7"}'],
  ['.', null],
])('refuses %s, which it would otherwise set aside', async (name, text) => {
  const path = join(tempDirForTest('state-'), name);
  if (text !== null) writeFileSync(path, text);
  await expectFailure(() => StateFile.open(path), 'InputInvalid');
});

test('the default path follows systemd, then XDG, and differs for each source', () => {
  const xdg = { XDG_STATE_HOME: '/xdg' };
  expect(getDefaultStatePath('a', { ...xdg, STATE_DIRECTORY: '/one:/two' })).toBe(
    '/one/watch.json',
  );
  expect(getDefaultStatePath('a', xdg)).toMatch(/^\/xdg\/baton\/watch-\w{12}\.json$/);
  expect(getDefaultStatePath('a', xdg)).not.toBe(getDefaultStatePath('b', xdg));
  expect(getDefaultStatePath('a', { XDG_STATE_HOME: 'relative' })).toContain(
    join(homedir(), '.local/state/baton/'),
  );
});
