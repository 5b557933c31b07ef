import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, test } from 'vitest';
import { tempDirForTest } from '../../support/temp-dir.ts';

/**
 * The guard's Node, rollbacks and the client's mark, through whole runs of the installer. Its
 * absolute paths are moved into the test's folder, and shell scripts stand in for systemd,
 * Node and the guard.
 */

const guardFolder = join(import.meta.dirname, '..', '..', '..', 'guard');
const home = 'opt/baton/hub-1';
const target = '--validator hub-1 --unit gaiad.service';
const rawKey = '0a'.repeat(32);
/** The PATH has only these, so that it has no other Node. */
const tools =
  'awk base64 basename cat chmod cut dirname find flock grep head install ln ls mkdir mv readlink rm rmdir sed sh sha256sum stat tail tar gzip timeout tr uname';

const guard = `case "$1" in
  --write-units) for name in guard.service validator.conf facts.env; do printf '%s\\n' "$4" VALIDATOR_UNIT=gaiad.service >"$2/installed/$name"; done ;;
  --check-unit) ;;
  --config) [ "$3" != --check-rollback ] || exit "$(cat "$ROOT/verdict")"; [ "$4" != release ] ;;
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

const readWithMovedPaths = (file: string): string =>
  readFileSync(join(guardFolder, file), 'utf8').replaceAll(
    /(?<=[ "'=^>])\/(etc|opt|run|usr|var)\//g,
    `${dir}$&`,
  );

const setVersion = (version: string): string =>
  sh(`cd dist; echo version=${version} >VERSION; sha256sum *.* VERSION systemd/* >SHA256SUMS`);

/** Runs the install document. Its downloads are files in the test's folder. */
const runJob = (job: Record<string, string>, exitCode = 0): unknown => {
  writeFileSync(join(dir, 'document.sh'), readWithMovedPaths('../infra/scripts/install.sh'));
  writeProgram('curl', `for to; do :; done; cat "$(cut -d '"' -f 2)" >"$to"`);
  const lines = Object.entries(job).map(([name, value]) => `${name}=${value}\n`);
  const encoded = Buffer.from(lines.join('')).toString('base64');
  return JSON.parse(
    sh(`SSM_Validator=hub-1 SSM_Nonce=1 SSM_Job=${encoded} sh document.sh`, { exitCode }),
  );
};

beforeEach(() => {
  dir = tempDirForTest('install-node-');
  mkdirSync(join(dir, 'bin'));
  sh(`for tool in ${tools}; do ln -s "$(command -v $tool)" bin; done`, { path: '/usr/bin:/bin' });
  for (const name of ['getent', 'ldd', 'namei', 'sleep', 'sync']) writeProgram(name, '');
  writeProgram('id', 'echo 0');
  writeProgram('systemctl', systemctl);
  writeNode('v24.0.0');
  cpSync(join(guardFolder, 'systemd'), join(dir, 'dist/systemd'), { recursive: true });
  const files = {
    'install.sh': readWithMovedPaths('install.sh'),
    'guard.mjs': guard,
    'fence.sh': '#',
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(dir, 'dist', name), text);
  setVersion('0.6.0');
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
    sh(`echo baton-client=${rawKey} >${home}/client; mkdir -p var/lib/baton/hub-1; ${prepare}`);
    // What interrupted installations leave.
    sh(`cd ${home}; mkdir .0123456789ab.new; ln -s 0123456789ab current.new; : >.switch`);
  };

  test('removes its folder', () => {
    setUp();
    uninstall();
    sh(`test ! -e ${home}`);
  });

  test('keeps a mark without a prefix, which could be a key', () => {
    setUp();
    sh(`cd ${home}; mv client client.mark; echo ${rawKey} >client`);
    uninstall();
    expect(sh(`cd ${home}; ls -A; cat client`)).toBe(`client\n${rawKey}`);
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

describe('going back to an older release', () => {
  const verdicts = { opens: 0, unknown: 1, closed: 4 };
  const readInstalled = (): string => sh('cat etc/baton/hub-1.json');

  test.each([
    ['0.1.0', 'closed', 'active', '', 4],
    ['0.3.0', 'closed', 'active', '', 4],
    ['0.4.0', 'closed', 'active', '', 4],
    ['0.4.0', 'closed', 'failed', '', 4],
    ['0.4.0', 'opens', 'active', '', 0],
    ['0.4.0', 'unknown', 'active', '', 4],
    ['0.4.0', 'unknown', 'active', '--force', 0],
    ['0.4.0', 'unknown', 'failed', '', 0],
    ['0.5.0', 'unknown', 'active', '', 0],
    ['0.6.0', 'closed', 'active', '', 4],
    ['0.7.0', 'closed', 'active', '', 0],
    ['0.10.0', 'unknown', 'active', '', 0],
  ] as const)('%s, term %s, guard %s %s: exit code %i', (...row) => {
    const [version, verdict, state, flags, exitCode] = row;
    setVersion(version);
    install(1);
    setVersion('0.11.0');
    install(2);
    sh(`echo ${verdicts[verdict]} >verdict; echo ${state} >state`);
    sh(`${home}/current/install.sh ${target} --rollback ${flags}`, { exitCode });
    expect([readInstalled(), sh('cat state')]).toEqual(
      exitCode === 0 ? ['1', 'active'] : ['2', state],
    );
  });

  test.each(['opens', 'closed'] as const)(
    'a failed upgrade restores a guard: term %s',
    (verdict) => {
      setVersion('0.4.0');
      install(1);
      sh(`echo '; [ $# != 0 ]' >>dist/guard.mjs; echo ${verdicts[verdict]} >verdict`);
      setVersion('0.6.0');
      const output = sh(`sh dist/install.sh ${target} --config config 2>&1`, { exitCode: 3 });
      expect(sh(`cat ${home}/current/VERSION state`)).toBe('version=0.4.0\nactive');
      expect(output.includes('baton failover hub-1')).toBe(verdict === 'closed');
    },
  );

  test.each([
    ['opens', 0, 'older'],
    ['closed', 1, '1'],
  ] as const)('the install document checks first: term %s', (verdict, exitCode, installed) => {
    install(1);
    setVersion('0.4.0');
    sh(`echo 'echo older >etc/baton/hub-1.json' >dist/install.sh; tar -czf old.tgz -C dist .`);
    sh(`echo ${verdicts[verdict]} >verdict`);
    const guardSum = sh('sha256sum old.tgz | cut -c -64');
    runJob({ act: 'guard', stop: 'yes', guardUrl: 'old.tgz', guardSum }, exitCode);
    expect(readInstalled()).toBe(installed);
  });
});

describe("the client's mark", () => {
  const clientMark = '1b'.repeat(32);
  const upgrade = (exitCode = 0): unknown => {
    writeProgram('apt-get', '');
    writeProgram('env', `exit ${exitCode}`);
    return runJob({ act: 'client', clientPackage: 'gaiad=2', clientMark }, exitCode);
  };
  beforeEach(() => void install(1));

  test('is removed with the guard', () => {
    expect(upgrade()).toMatchObject({ clientMark });
    sh(`${home}/current/install.sh ${target} --uninstall; test ! -e ${home}`);
  });

  test('without a prefix still counts, but is neither disclosed nor replaced', () => {
    sh(`echo ${rawKey} >${home}/client`);
    expect(runJob({ act: 'look', clientMark: rawKey })).toMatchObject({ clientMark: rawKey });
    expect(runJob({ act: 'look', clientMark })).toMatchObject({ clientMark: '' });
    upgrade(1);
    expect(runJob({ act: 'look', clientMark: rawKey })).toMatchObject({ clientMark: '' });
    expect(upgrade()).toMatchObject({ clientMark });
    expect(sh(`cat ${home}/client`)).toBe(rawKey);
  });
});
