import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, symlinkSync } from 'node:fs';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import type { ClientLaunch } from '../../chains/interface/node/launch.ts';
import { createLaunchSite, type Files } from '../../test/support/guard/launch-host.ts';
import { createLaunchHost } from './host.ts';

const read = async (unit: string, files: Files = {}) => {
  const site = createLaunchSite();
  site.writeUnit(unit);
  site.write(files);
  return { site, launch: await site.read() };
};

const listStarts = ({ next }: ClientLaunch): string[] =>
  next.filter(({ args }) => args[0]?.endsWith('client')).map(({ args }) => args.slice(1).join('|'));

describe('units', () => {
  test.each<[string, string, Files?]>([
    [`ExecStart=-client --a "b c" 'd e' --f="g h" \\x41`, '--a|b c|d e|--f=g h|A'],
    ['ExecStart=client a \\\n# b \\\n  c', 'a|c'],
    ['ExecStart=@client name %N %t 5%%', 'node|/run|5%'],
    ['Environment="A=1 2" B=3\nExecStart=client $A ${A} x${B} $NONE', '1|2|1 2|x3'],
    [
      'Environment=A=1\nEnvironmentFile=/T/*.env\nEnvironmentFile=-/T/none\nExecStart=client $A $B',
      '2|3|4|5',
      { 'a.env': '#A=0\nA="2 \\\n3"\nB=4 5\r\nexport A=6\n' },
    ],
    [
      'ExecStart=client old',
      'new',
      { 'etc/node.service.d/a.conf': '[Service]\nExecStart=\nExecStart=client new' },
    ],
    [
      'ExecStart=client vendor',
      'local',
      { 'etc/node.service': '[Service]\nExecStart=client local' },
    ],
    ['ExecStart=env A=1 nice -n -5 taskset -c 0-3 numactl -N 0 --interleave=all client a', 'a'],
    ['ExecStart=chrt -f 9 ionice -c2 flock -n /run/lock timeout -k 1 1d client a', 'a'],
    [`ExecStart=/bin/bash -euo pipefail -c 'A=1; exec client $$A ~/k >>log 2>&1'`, '1|/T/k'],
    [`User=\nExecStart=su - sol -c 'client ~/k'`, '/T/k'],
    ['User=\nExecStart=sudo -u sol bash /T/go a', 'a|/T', { go: 'client "$@" $HOME' }],
  ])('%j', async (unit, expected, files) => {
    const { site, launch } = await read(unit, files);
    expect(listStarts(launch)).toEqual([site.expand(expected)]);
    expect(launch.gaps).toEqual([]);
  });

  test.each([
    ['WorkingDirectory=~', 'k', '/T/k'],
    ['WorkingDirectory=-/srv', '../k', '/k'],
    ['BindPaths=/disk:/data', '/data/k', '/disk/k'],
    ['RootDirectory=/jail', '/k', '/jail/k'],
    ['LoadCredential=k:/keys/k', '/run/credentials/node.service/k', '/keys/k'],
    ['LoadCredentialEncrypted=k:/keys/k', '/run/credentials/node.service/k', null],
    ['', '/$X/../k', null],
  ])('with %j, %s is at %s', async (setting, path, expected) => {
    const { site, launch } = await read(`${setting}\nExecStart=client`);
    expect(launch.next[0]?.locate(path)).toBe(expected && site.expand(expected));
  });

  test.each([
    ['', '/root'],
    ['nobody', '/nonexistent'],
    ['missing', null],
  ])('the home of User=%s is %s', async (user, home) => {
    expect((await read(`User=${user}\nExecStart=client`)).launch.next[0]?.userHome).toBe(home);
  });

  test('an instance uses its template', async () => {
    const { site } = await read('', { 'lib/node@.service': '[Service]\nExecStart=client %i' });
    expect(listStarts(await site.read({ unit: 'node@a.service' }))).toEqual(['a']);
  });

  test('a masked unit, a missing one and a silent systemd are gaps', async () => {
    const { site } = await read('ExecStart=client', { 'etc/other': '' });
    symlinkSync('/dev/null', `${site.dir}/etc/node.service`);
    const silent = createLaunchSite({ systemctl: async () => '' });
    for (const launch of [site.read(), site.read({ unit: 'none.service' }), silent.read()]) {
      expect(await launch).toMatchObject({ next: [], gaps: [{}] });
    }
  });

  test('another command runs with the same variables and folder', async () => {
    const { site, launch } = await read(
      'Environment="A=1 2"\nWorkingDirectory=~\nExecStart=client',
    );
    const [program = '', ...args] = launch.next[0]?.toCommand(['sh', '-c', 'echo $A $PWD']) ?? [];
    expect(execFileSync(program, args).toString()).toBe(`1 2 ${site.dir}\n`);
  });
});

describe('scripts', () => {
  const readScript = (script: string) =>
    read('ExecStart=/T/start.sh one "two 2"', {
      'start.sh': `#!/usr/bin/env bash\nPATH=/T/bin:$PATH\n${script}\n`,
      'bin/client': '#!/bin/sh\nIFS="|"; printf "%s\\n" "$*"',
      'bin/inner.sh': '#!/bin/sh\nexec client "$A" "$B" "$@"',
      vars: 'A=sourced\nexport B="x y"',
    });

  test.each([
    'exec client \\\n  --identity ~/id.json \\\n  --log - # --old',
    'exec client a \\\n# b \\\n c',
    'client a `# comment` \\\n b',
    `A="1 2"; client $A "$A" '' "" x\\ y --k=~/k $NONE "$NONE"`,
    'A=; client ${A:-a} ${A-b} ${B:-$HOME/c} ${HOME:+--flag "d e"}',
    ': "${A:=x}"; F=/a/b.json; client $A ${F%/*} ${F##*/}',
    'A=(a "b c"\n# no\n d); A+=(e); E=(); S=x; S+=" y"; client "${A[@]}" "${E[@]}" ${A[1]} $S',
    'client "$@" $#; shift; set -- "$@" z; client "$@" "$1"',
    'cd "$(dirname "$(readlink -f "$0")")" || exit; . ./vars; client $A "$PWD"',
    'D="$(cd -- "$(dirname "${BASH_SOURCE[0]}")" &>/dev/null && pwd)"; client $D',
    '[ -f ~/none ] && . ~/none; [[ -f ~/vars && -z $A ]] && source ~/vars; inner.sh c',
    'if [ -d ~/sbin ]; then PATH=~/sbin:$PATH; fi; case $- in *i*) client no;; esac; client a',
    'set -a; . ~/vars; set +a; B=2 bash ~/bin/inner.sh',
    'if [ "$1" = no ]; then client a; elif ! test -z "$2"; then client b; else client c; fi',
    'while [ $# -gt 0 ]; do case $1 in o*|x) A=1;; *) B=$1;; esac; shift; done; client $A $B',
    'for E in a b c; do [ $E = c ] && break; L+=(--e $E); done; client "${L[@]}"',
    'A=1; f() { local A=2; B=$1; return; B=no; }; main() { f x; client $A $B "$@"; }; main y',
    'cat >/dev/null <<EOF\nclient no\nEOF\n(A=1); client a $A 2>&1 | tee /dev/null &\nwait',
    'C="client --k \'a b\'"; eval "$C"',
    'export A=1 B; B=2; declare -a C=(3 4); readonly D=5; inner.sh "${C[@]}" $D',
  ])('agrees with bash on %j', async (script) => {
    const { site, launch } = await readScript(script);
    const env = { HOME: site.dir, PATH: '/usr/bin:/bin' };
    const printed = execFileSync(`${site.dir}/start.sh`, ['one', 'two 2'], { env, cwd: '/' });
    expect(listStarts(launch)).toEqual(printed.toString().trimEnd().split('\n'));
    expect(launch.gaps).toEqual([]);
  });

  const manyBranches = Array.from({ length: 36 }, (_, index) => `if ask; then A+=(${index}); fi`);
  test.each([
    ['if ask; then K=a; else K=b; fi; client $K', ['a', 'b']],
    ['A=(a); ask && A+=(b); client "${A[@]}"', ['a|b', 'a']],
    ['until ask; do sleep 1; done; while true; do client a; done', ['a']],
    ['client --k "$(touch ~/ran)" /keys/*.json', ['--k|$(…)|/keys/$(…).json']],
    ['K=a; read K <file; client ${K:-b}', ['$K']],
    ['K=a; . /none; client $K $L', ['$K|$L']],
    ['export $(xargs <file); client $K', ['$K']],
    ['N=1; ((N++)); client $N', ['$N']],
    [`${manyBranches.join('\n')}\nclient a "\${A[@]}"`, ['a|$A']],
  ])('keeps open what only a run would tell, case %#', async (script, expected) => {
    const { site, launch } = await readScript(script);
    expect(listStarts(launch)).toEqual(expected);
    expect(existsSync(`${site.dir}/ran`)).toBe(false);
  });

  test.each([
    'client "a',
    'f() { f; f; }; f',
    '$0 a; $0 b',
    '. $0; . $0',
    '/T/none.sh',
    '$(pick) a',
    'A=x; while :; do A=$A$A$A; done',
  ])('%j is a gap', async (script) => {
    expect((await readScript(script)).launch.gaps).not.toEqual([]);
  });

  test('lists every file that it has read, and each script after its programs', async () => {
    const { site, launch } = await readScript('. ~/vars; node cli.js "$@"');
    expect(launch.files.map(site.abbreviate)).toEqual([
      '/T/lib/node.service',
      '/T/start.sh',
      '/T/vars',
    ]);
    expect(launch.next.map(({ args }) => args[0])).toEqual(['node', `${site.dir}/start.sh`]);
  });

  test.each([
    ['teku', 'DEFAULT_JVM_OPTS=""\nexec "$(find_java)" "$@"'],
    ['prysm.sh', 'curl -O "$url"\nexec "$(newest)" "${@:2}"'],
  ])('%s stands for its client', async (name, text) => {
    const { site, launch } = await read(`ExecStart=/T/${name} validator`, {
      [name]: `#!/bin/sh\n${text}`,
    });
    expect(launch).toMatchObject({
      next: [{ args: [`${site.dir}/${name}`, 'validator'] }],
      gaps: [],
    });
  });
});

test('a running process has its exact arguments, and is read again only after a change', async () => {
  const args = ['-e', 'process.stdin.resume()', 'a b', '', '"\n'];
  const child = spawn(process.execPath, args, { cwd: '/usr', env: { HOME: '/h' } });
  onTestFinished(() => void child.kill());
  await once(child, 'spawn');
  const run = vi.fn(createLaunchHost({ isSandboxed: false }).run);
  const replies: Record<string, string> = { show: 'MainPID=0', status: `   └─${child.pid} node` };
  const site = createLaunchSite({ run, systemctl: async (verb = '') => replies[verb] ?? '' });
  site.writeUnit('ExecStart=client edited');

  const { running } = await site.read();
  expect(running).toMatchObject([{ args: [process.execPath, ...args], userHome: '/h' }]);
  expect(running[0]?.locate('k')).toBe('/usr/k');

  await site.read();
  run.mockClear();
  await site.read();
  expect(run).not.toHaveBeenCalled();
  replies['status'] = '';
  expect((await site.read()).running).toEqual([]);
});
