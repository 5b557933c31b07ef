import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { tempDirForTest } from '../../support/temp-dir.ts';

/**
 * The guard's own Node, through whole runs of the installer. Its absolute paths are moved into the
 * test's folder, and shell scripts stand in for systemd, Node and the guard.
 */

const guardFolder = join(import.meta.dirname, '..', '..', '..', 'guard');
const home = 'opt/baton/hub-1';
const target = '--validator hub-1 --unit gaiad.service';
/** The PATH has only these, so that it has no other Node. */
const tools =
  'awk basename cat chmod cut dirname find flock grep head install ln ls mkdir mv readlink rm rmdir sed sh sha256sum stat tr uname';

const guard = `case "$1" in
  --write-units) for name in guard.service validator.conf facts.env; do printf '%s\\n' "$4" VALIDATOR_UNIT=gaiad.service >"$2/installed/$name"; done ;;
  --check-unit) ;;
  --config) [ "$4" != release ] ;;
  *) printf '%s\\n' validator=hub-1 unit=gaiad.service kind=cometbft client=guard "keyDir=$ROOT/run/baton/hub-1" "stateDir=$ROOT/var/lib/baton/hub-1" ;;
esac`;

const systemctl = `case "$1:$3" in
  --version:) echo systemd 252 ;;
  stop:) echo inactive >"$ROOT/state" ;;
  restart:) $(head -n 1 "$ROOT/usr/local/lib/systemd/system/$2") >/dev/null && echo active >"$ROOT/state" ;;
  show:ActiveState) cat "$ROOT/state" ;;
  mask:) : >"$ROOT/masked" ;;
  show:LoadState) if [ -e "$ROOT/masked" ]; then echo masked; else echo loaded; fi ;;
  show:Type) echo notify ;;
  show:RuntimeDirectoryPreserve) echo no ;;
  show:FragmentPath) echo "$ROOT/usr/local/lib/systemd/system/$5" ;;
  show:NRestarts) echo 0 ;;
  show:WatchdogUSec) echo 10s ;;
esac`;

let dir = '';

const writeProgram = (name: string, script: string): void =>
  writeFileSync(join(dir, 'bin', name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });

const writeNode = (version: string): void =>
  writeProgram(
    'node',
    `case $1 in --version) echo ${version} ;; -p) echo "$0" ;; *) sh "$@" ;; esac`,
  );

const sh = (script: string, { exitCode = 0, path = join(dir, 'bin') } = {}): string => {
  const options = { cwd: dir, env: { PATH: path, ROOT: dir }, encoding: 'utf8' } as const;
  const { status, stdout, stderr } = spawnSync('/bin/sh', ['-ec', script], options);
  expect(status, stderr).toBe(exitCode);
  return stdout.trim();
};

const install = (config: number): string =>
  sh(`echo ${config} >config; sh dist/install.sh ${target} --config config`);
const readVersion = (): string => sh(`${home}/current/node --version`);

beforeEach(() => {
  dir = tempDirForTest('install-node-');
  mkdirSync(join(dir, 'bin'));
  sh(`for tool in ${tools}; do ln -s "$(command -v $tool)" bin; done`, { path: '/usr/bin:/bin' });
  for (const name of ['getent', 'ldd', 'namei', 'sleep', 'sync']) writeProgram(name, '');
  writeProgram('id', 'echo 0');
  writeProgram('systemctl', systemctl);
  writeNode('v24.0.0');
  cpSync(join(guardFolder, 'systemd'), join(dir, 'dist/systemd'), { recursive: true });
  const installer = readFileSync(join(guardFolder, 'install.sh'), 'utf8');
  const moved = installer.replaceAll(/(?<=[ "'=^])\/(etc|opt|run|usr|var)\//g, `${dir}$&`);
  const files = { 'install.sh': moved, 'guard.mjs': guard, 'fence.sh': '#', VERSION: '' };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, 'dist', name), text);
  sh(`cd dist; sha256sum ${Object.keys(files).join(' ')} systemd/* >SHA256SUMS`);
});

test("a guard restarts, upgrades and rolls back without the system's Node", () => {
  install(1);
  sh('rm bin/node; systemctl restart baton-guard@hub-1.service');
  install(2);
  sh(`${home}/current/install.sh ${target} --rollback`);
  expect(sh('cat etc/baton/hub-1.json')).toBe('1');
});

test('two releases remain, which share one Node', () => {
  install(1);
  sh(`mkdir ${home}/.0123456789ab.new`);
  install(2);
  install(3);
  expect(sh(`find ${home} -mindepth 1 -maxdepth 1 -type d`).split('\n')).toHaveLength(2);
  expect(sh(`stat -c %h ${home}/current/node`)).toBe('2');
});

test("an operator's files beside the releases are kept", () => {
  install(1);
  sh(`cd ${home}; mkdir .keys.new keys; echo a >.key.new; echo b >.keys.new/key; echo c >keys/key`);
  install(2);
  install(3);
  expect(sh(`cd ${home}; cat .key.new .keys.new/key keys/key`)).toBe('a\nb\nc');
});

describe.each([
  ['is bound to its guard', ':'],
  ['has its own key', ': >var/lib/baton/hub-1/own-key'],
])('uninstalling from a validator that %s', (_, prepare) => {
  const uninstall = (): string => sh(`${home}/current/install.sh ${target} --uninstall`);
  const setUp = (): void => {
    install(1);
    install(2);
    sh(`echo ${'0a'.repeat(32)} >${home}/client; mkdir -p var/lib/baton/hub-1; ${prepare}`);
    // What interrupted installations leave.
    sh(`cd ${home}; mkdir .0123456789ab.new; ln -s 0123456789ab current.new; : >.switch`);
  };

  test('removes its folder', () => {
    setUp();
    uninstall();
    sh(`test ! -e ${home}`);
  });

  test("keeps an operator's files, and names their folder", () => {
    setUp();
    sh(`cd ${home}; mkdir keys; echo a >.key; echo b >keys/key; echo c >client`);
    expect(uninstall()).toContain(home);
    expect(sh(`cd ${home}; ls -A; cat .key keys/key client`)).toBe('.key\nclient\nkeys\na\nb\nc');
  });
});

test('installing again takes a newer Node, and a rollback returns to the older one', () => {
  install(1);
  writeNode('v24.1.0');
  expect(readVersion()).toBe('v24.0.0');
  install(1);
  expect(readVersion()).toBe('v24.1.0');
  sh(`${home}/current/install.sh ${target} --rollback`);
  expect(readVersion()).toBe('v24.0.0');
});

test.each(['rm', ': >'])('a Node that is lost through `%s` is noticed and repaired', (damage) => {
  install(1);
  sh(`${damage} ${home}/current/node`);
  sh(`${home}/current/install.sh ${target} --verify`, { exitCode: 3 });
  install(1);
  sh(`${home}/current/install.sh ${target} --verify`);
});

test("a Node that needs its distribution's libraries is used in place, with a warning", () => {
  writeProgram('ldd', 'echo libnode.so.127');
  expect(install(1)).toMatch(/^Warning: /);
  sh(`test ! -e ${home}/current/node`);
});
