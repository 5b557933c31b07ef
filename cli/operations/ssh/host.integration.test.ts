import { chmodSync, existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { openLocalHost } from '../../../test/support/ssh.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { openScriptHost, sshDestination } from './host.ts';

const action = 'testing';
const host = openLocalHost();

test.each([
  ['amber', true],
  ['admin@10.0.0.1', true],
  ['ssh://admin@[::1]:2222', true],
  ['-V', false],
  ['amber birch', false],
  ['', false],
])('"%s" is a destination: %s', (destination, isValid) => {
  expect(sshDestination.safeParse(destination).success).toBe(isValid);
});

test("returns the script's bytes without the login shell's greeting", async () => {
  const greeting = openScriptHost('amber', ['sh', '-c', 'echo Welcome; exec sh -s']);
  const output = await greeting.run(String.raw`printf '\000\377\r\n'`, { action });
  expect([...output]).toEqual([0, 255, 13, 10]);
});

test('a command that reads its input does not swallow the script', async () => {
  expect(String(await host.run('cat\necho done', { action }))).toBe('done\n');
});

test.each(['sh', 'bash'])('%s gives the script its input, and never runs that', async (shell) => {
  const withShell = openScriptHost('amber', [shell, '-s']);
  const input = Buffer.from('echo ran\n\0'.repeat(20_000));
  expect((await withShell.run('cat', { action, input })).equals(input)).toBe(true);
  expect(await withShell.run(':', { action, input })).toHaveLength(0);
});

test('runs nothing of a script that arrives incomplete', async () => {
  const file = join(tempDirForTest('host-'), 'ran');
  const cutShort = openScriptHost('amber', ['sh', '-c', 'sed \\$d | sh -s']);
  await expect(cutShort.run(`touch ${file}\ntrue`, { action })).rejects.toMatchObject({
    code: 'SetupFailed',
  });
  expect(existsSync(file)).toBe(false);
});

test.each([
  ['fails', 'echo "no such unit" >&2; false; echo more', {}],
  ['fails silently', 'exit 3', {}],
  ['prints too much', 'yes', { maxBytes: 1_000 }],
  ['never ends, nor does its child', 'while echo; do sleep 0.1; done & wait', { timeoutMs: 200 }],
])('a script that %s is an error without its output', async (_, script, limits) => {
  const error: unknown = await host
    .run(`echo the-secret\n${script}`, { action, ...limits })
    .catch((cause: unknown) => cause);
  expect(JSON.parse(JSON.stringify(error))).toMatchSnapshot();
  expect(inspect(error)).not.toContain('the-secret');
});

test('a login that exits with 0 but runs no script is an error', async () => {
  const program = join(tempDirForTest('host-'), 'login');
  writeFileSync(program, '#!/bin/sh\necho "Please log in as admin"\n');
  chmodSync(program, 0o700);
  await expect(openScriptHost('amber', [program]).run(':', { action })).rejects.toMatchObject({
    code: 'SetupFailed',
  });
});

test('a missing client is an error', async () => {
  await expect(openScriptHost('amber', ['/no/ssh']).run(':', { action })).rejects.toMatchObject({
    code: 'SetupFailed',
    cause: { code: 'ENOENT' },
  });
});
