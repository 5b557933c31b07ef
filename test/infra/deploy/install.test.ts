import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import {
  chmodSync,
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { delimiter, join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { hangMs } from '../../support/wait.ts';

/**
 * What guard/install.sh rejects before it writes anything. test/system/rig/install.rig.test.ts
 * checks what it writes, on a real systemd. The validator's id is one that no machine has a state
 * folder for, because the script would lock that first.
 */

let dir = '';
const good = {
  ...{
    validator: 'install-test',
    unit: 'gaiad.service',
    kind: 'cometbft',
    socket: '/run/gaiad/privval.sock',
  },
  ...{
    standby: 'yes',
    writes: '',
    client: 'guard',
    keyDir: '/run/baton/install-test',
    stateDir: '/var/lib/baton/install-test',
  },
};
const guardFolder = join(import.meta.dirname, '..', '..', '..', 'guard');
const writeProgram = (name: string, script: string): void => {
  writeFileSync(join(dir, name), `#!/bin/sh\n${script}\n`);
  chmodSync(join(dir, name), 0o755);
};
/** Installs a fake systemctl that reports the same state for every unit. */
const systemctl = (loaded: string, version = 'systemd 239 (239-82.el8)'): void => {
  writeProgram(
    'systemctl',
    `if [ "$1" = --version ]; then echo '${version}'; else echo ${loaded}; fi`,
  );
};
/**
 * Writes a fake guard that reports these lines as its facts and as its plan, in a folder with
 * checksums like the real build's.
 */
const writeGuard = (facts: Record<string, string>, upgradeExitCode = 0): void => {
  const factLines = Object.entries(facts).map(([name, value]) => `${name}=${value}`);
  writeFileSync(
    join(dir, 'dist', 'guard.mjs'),
    `process.stdout.write(${JSON.stringify(factLines.join('\n'))});
     if (process.argv.includes('check-upgrade')) process.exitCode = ${upgradeExitCode};`,
  );
  writeFileSync(join(dir, 'dist', 'VERSION'), 'version=1\n');
  writeFileSync(join(dir, 'dist', 'fence.sh'), '');
  const names = [
    'fence.sh',
    'guard.mjs',
    'install.sh',
    'VERSION',
    'systemd/baton-guard@.service',
    'systemd/run-baton.mount',
    'systemd/guard-of-client.conf',
    'systemd/after-guard.sh',
  ];
  const lines = [...names, 'systemd/validator-bound.conf', 'systemd/validator-signer.conf'].map(
    (name) =>
      `${createHash('sha256')
        .update(readFileSync(join(dir, 'dist', name)))
        .digest('hex')}  ${name}\n`,
  );
  writeFileSync(join(dir, 'dist', 'SHA256SUMS'), lines.join(''));
};
const install = (
  ...more: readonly string[]
): { code: number | null; output: string; writes: boolean } => {
  const argv = [
    join(dir, 'dist', 'install.sh'),
    '--validator',
    'install-test',
    '--config',
    join(dir, 'install-test.json'),
    '--unit',
    'gaiad.service',
    ...more,
  ];
  const env = { PATH: [dir, process.env['PATH'] ?? ''].join(delimiter), NODE: process.execPath };
  const { status, stderr } = spawnSync('/bin/sh', argv, { env, encoding: 'utf8', timeout: hangMs });
  return { code: status, output: stderr, writes: existsSync(join(dir, 'writes')) };
};

beforeEach(() => {
  dir = tempDirForTest('install-');
  mkdirSync(join(dir, 'dist'));
  copyFileSync(join(guardFolder, 'install.sh'), join(dir, 'dist', 'install.sh'));
  cpSync(join(guardFolder, 'systemd'), join(dir, 'dist', 'systemd'), { recursive: true });
  writeFileSync(join(dir, 'install-test.json'), '{}');
  writeProgram('id', 'echo 0');
  // The first command that writes is replaced by one that only records the attempt.
  writeProgram('install', `touch ${join(dir, 'writes')}; exit 7`);
  systemctl('loaded');
  writeProgram('node', 'if [ "$1" = --version ]; then echo v24.0.0; else exec "$NODE" "$@"; fi');
  writeGuard(good);
});

test('a configuration for this validator is accepted', () => {
  expect(install('--socket', '/run/gaiad/privval.sock')).toEqual({
    code: 7,
    output: '',
    writes: true,
  });
});

test.each([
  [0, { code: 7, writes: true }],
  [4, { code: 4, writes: false }],
  [1, { code: 3, writes: false }],
])('the check before an upgrade exits with %i: %j', (exitCode, expected) => {
  writeGuard({ ...good, checksUpgrade: 'true' }, exitCode);
  expect(install()).toMatchObject(expected);
});

test.each<[string, Record<string, string>, string]>([
  ['validator', { validator: 'hub-2' }, 'validator is hub-2: expected install-test'],
  ['unit', { unit: 'x.service' }, 'unit is x.service: expected gaiad.service'],
  [
    'key folder that no fence would wipe',
    { keyDir: '/run/keys' },
    'keyDir is /run/keys: expected /run/baton/install-test',
  ],
  [
    'state folder that no fence would read',
    { stateDir: '/srv/state' },
    'stateDir is /srv/state: expected /var/lib/baton/install-test',
  ],
  ['socket', { socket: '/run/x.sock' }, 'socket is /run/x.sock: expected /run/gaiad/privval.sock'],
])('another %s is rejected', (_, change, reason) => {
  writeGuard({ ...good, ...change });
  const { code, output, writes } = install('--socket', '/run/gaiad/privval.sock');
  expect([code, writes]).toEqual([2, false]);
  expect(output.split('\n').slice(0, 2)).toEqual([
    reason,
    `install.sh: --config '${join(dir, 'install-test.json')}' does not belong to this validator and unit`,
  ]);
});

test.each<[string, () => void, readonly string[], string, number]>([
  [
    'a changed file',
    () => writeFileSync(join(dir, 'dist', 'guard.mjs'), ''),
    [],
    'a file beside this script does not match SHA256SUMS',
    2,
  ],
  [
    'sums that are not those of the build',
    () => undefined,
    ['--sums', 'f'.repeat(64)],
    `: expected ${'f'.repeat(64)}`,
    2,
  ],
  [
    'sums that leave a file out',
    () => writeFileSync(join(dir, 'dist', 'SHA256SUMS'), ''),
    [],
    'does not match SHA256SUMS',
    2,
  ],
  [
    'no sums',
    () => rmSync(join(dir, 'dist', 'SHA256SUMS')),
    [],
    'SHA256SUMS is not beside this script',
    2,
  ],
  [
    'a Node that is too old',
    () => writeProgram('node', 'echo v20.1.0'),
    [],
    'is v20.1.0: expected v22 or later',
    2,
  ],
  [
    'a socket that any user could create',
    () => writeGuard({ ...good, socket: '/tmp/privval.sock' }),
    [],
    "--socket is '/tmp/privval.sock'",
    2,
  ],
  [
    'a guard that would not run',
    () =>
      writeProgram('node', '[ "$1" = --version ] && echo v24.0.0 || { echo SwapUnsafe; exit 1; }'),
    [],
    'SwapUnsafe',
    2,
  ],
  [
    'a conflict that the guard finds',
    () => writeGuard({ ...good, conflict: 'UnitTaken', message: 'its reason' }),
    [],
    'its reason',
    2,
  ],
  ['a guard without a plan', () => writeGuard({ ...good, client: '' }), [], 'no plan', 2],
  ['a fenced node', () => systemctl('masked'), [], 'this node is fenced', 4],
  [
    'a systemd that is too old',
    () => systemctl('loaded', 'systemd 237'),
    [],
    'systemd is 237: expected 239 or later',
    2,
  ],
  [
    'a systemd that reports no version',
    () => systemctl('loaded', 'x'),
    [],
    'systemd is of an unknown version: expected 239',
    2,
  ],
  [
    'a unit that systemd does not know',
    () => systemctl('not-found'),
    [],
    'systemd cannot load gaiad.service',
    2,
  ],
])('%s is rejected', (_, change, more, reason, expected) => {
  change();
  const { code, output, writes } = install(...more);
  expect(output).toContain(reason);
  expect([code, writes]).toEqual([expected, false]);
});
