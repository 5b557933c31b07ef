import { execSync } from 'node:child_process';
import { beforeEach, expect, test } from 'vitest';
import { Tree } from '../../../.ci/inputs.ts';
import { allParts } from '../../../.ci/parts.ts';
import { readRecord } from '../../../.ci/record.ts';
import { getState } from '../../../.ci/results.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { listSupportedChains } from '../docs/supported-chains.ts';
import { ci } from './fake-npm.ts';

let cwd: string;
const sh = (script: string): string => execSync(script, { cwd, encoding: 'utf8' }).trim();
const commit = () =>
  sh('git add . && git -c user.name=ci -c user.email=ci@example.org commit -qm files');
const fuzz = allParts.find(({ name }) => name === 'fuzz') ?? expect.unreachable();
const readState = () => getState(fuzz, new Tree(cwd), readRecord(cwd).get('fuzz'));

beforeEach(() => {
  cwd = tempDirForTest('ci-');
  sh(`git init -q; mkdir -p .ci core notes test/safety/fuzz test/support
    printf 'calls\\nnpm\\n.cache\\n' >.gitignore
    echo "import '../../support/a.ts';" >test/safety/fuzz/run.ts
    echo "spawn(join(dir, 'b.ts')); read('notes/read.md'); fix('notes/named.md');" >test/support/a.ts
    touch package-lock.json core/rule.ts test/support/b.ts test/support/c.ts notes/read.md notes/named.md`);
  commit();
});

test('a pass counts until one of its inputs changes', () => {
  ci(['fuzz'], 'echo Real client: CometBFT 0.38.26', cwd);
  expect(readRecord(cwd).get('fuzz')).toMatchObject({
    commit: sh('git rev-parse --short=8 HEAD'),
    clients: ['CometBFT 0.38.26'],
    result: 'passed',
  });
  commit();
  for (const [change, state] of [
    ['echo >notes/named.md', 'current'],
    ['echo >test/support/c.ts', 'current'],
    ['echo >core/rule.test.ts', 'current'],
    ['echo >notes/read.md', 'stale'],
    ['echo >test/support/b.ts', 'stale'],
    ['echo >package-lock.json', 'stale'],
    ['echo >core/new.ts', 'stale'],
    ['rm core/rule.ts', 'stale'],
    ['mv core/rule.ts core/other.ts', 'stale'],
    ['chmod +x core/rule.ts', 'stale'],
    ['sed -i p .ci/record.tsv', 'not run'],
    ["sed -i 's/\\t/ /' .ci/record.tsv", 'not run'],
  ] as const) {
    sh(change);
    expect(readState(), change).toBe(state);
    sh('git reset -q --hard && git clean -qf');
  }
  const otherJobs = { ...fuzz, jobs: [{ command: 'other' }] };
  expect(getState(otherJobs, new Tree(cwd), readRecord(cwd).get('fuzz'))).toBe('stale');
});

test('only --resume trusts the record, and a failure replaces a pass', () => {
  ci(['fuzz'], '', cwd);
  expect(ci(['fuzz', 'drill', '--resume'], '', cwd).calls).toEqual(['run --silent drill --']);
  commit();
  expect(ci(['fuzz'], '', cwd).calls).toHaveLength(1);
  expect(sh('git status --porcelain')).toBe('');
  expect(ci(['fuzz'], 'exit 1', cwd).status).toBe(1);
  expect(ci(['--list'], '', cwd).stdout).toMatch(/ fuzz +failed +\d+:\d\d /);
  expect(ci(['fuzz', 'drill', '--resume'], '', cwd).calls).toHaveLength(1);
  expect(sh('wc -l <.ci/record.tsv')).toBe('3');
});

test('a pass on uncommitted inputs does not claim the commit', () => {
  sh('echo >core/rule.ts');
  ci(['fuzz'], '', cwd);
  expect(readRecord(cwd).get('fuzz')?.commit).toMatch(/\+changes$/);
});

test.each([
  ['an input changes during the run', 'echo >core/rule.ts', {}],
  ['a variable selects other cases', '', { BATON_SEEDS: '1' }],
])('nothing is recorded if %s', (_, script, variables) => {
  expect(ci(['fuzz'], script, cwd, variables).status).toBe(0);
  expect(readState()).toBe('not run');
});

test.each([
  ['passed', 'passed', 0, 'passed', 0],
  ['passed', 'FAILED', 1, 'safety passed, liveness failed', 4],
  ['FAILED', 'passed', 1, 'safety failed, liveness passed', 1],
  ['passed', 'passed', 1, 'safety failed, liveness failed', 1],
  ['', '', 0, 'safety failed, liveness failed', 1],
])(
  'new seeds with safety "%s", liveness "%s" and exit code %i',
  (safety, liveness, code, result, status) => {
    const script = `echo Safety: ${safety}; echo Liveness: ${liveness}; exit ${code}`;
    expect(ci(['machines'], script, cwd).status).toBe(status);
    expect(readRecord(cwd).get('machines')?.result).toBe(result);
  },
);

test.each([
  ['passed', ['agave 4.2.2'], /^tested .*4\.2\.2.*0123abcd/],
  ['passed', [], /^preview/],
  ['failed', ['agave 4.2.2'], /^failed .*0123abcd/],
])('the table of chains shows a row that %s with %j', (result, clients, state) => {
  const entry = {
    part: 'life-solana',
    inputs: '',
    commit: '0123abcd',
    clients,
    result,
    seconds: 1,
  };
  const table = listSupportedChains('', new Map([[entry.part, entry]]));
  expect(table.find(([chain]) => chain?.includes('Solana'))?.[2]).toMatch(state);
});
