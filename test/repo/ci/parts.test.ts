import { spawnSync } from 'node:child_process';
import { chmodSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { installStages } from '../../../.ci/install.ts';
import { defaultParts, fullParts, requestParts } from '../../../.ci/parts.ts';
import { root } from '../../../adapters/os/installation.ts';
import { controls } from '../../safety/model/controls.ts';
import { scopes } from '../../safety/model/scopes.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';

const allParts = [...defaultParts, ...fullParts, ...requestParts];
const findPart = (name: string) => allParts.find((part) => part.name === name);

const node = (file: string, args: string[], options = {}) =>
  spawnSync(process.execPath, [join(root, file), ...args], { encoding: 'utf8', ...options });

/** Runs CI with an npm that records its arguments, and fails for those that match `failing`. */
const ci = (args: string[], failing = 'nothing', cwd = tempDirForTest('ci-')) => {
  writeFileSync(join(cwd, 'calls'), '');
  writeFileSync(
    join(cwd, 'npm'),
    `#!/bin/sh\necho "$*" >>calls\ncase "$*" in *"${failing}") exit 1 ;; esac\n`,
  );
  chmodSync(join(cwd, 'npm'), 0o755);
  const env = { ...process.env, PATH: `${cwd}:${process.env['PATH']}` };
  const { status, stdout, stderr } = node('.ci/main.ts', args, { cwd, env });
  const calls = readFileSync(join(cwd, 'calls'), 'utf8').split('\n').slice(0, -1);
  return { status, stdout, stderr, calls };
};

describe('.ci/run', () => {
  test('starts with lint and types, and runs the searches and the quick tests', () => {
    expect(defaultParts.map(({ name }) => name).join(' ')).toBe(
      'lint types sim fuzz test integration slow drill hand-over replay explore tarball',
    );
  });

  test('runs every scope and control, also after one has failed, and then fails', () => {
    const { status, stdout, calls } = ci(['explore'], '--scope relinquish');
    const expected = [
      ...scopes.map(({ name }) => `--scope ${name}`),
      ...controls.map(({ name }) => `--control ${name}`),
    ];
    expect(calls.sort()).toEqual(expected.map((args) => `run --silent explore -- ${args}`).sort());
    expect(stdout.endsWith(`\n${expected.length - 1} passed, 1 failed\n`)).toBe(true);
    expect(status).toBe(1);
  });

  test('--resume repeats only what has not passed on these files', () => {
    const cwd = tempDirForTest('ci-');
    const sh = (script: string) => expect(spawnSync('sh', ['-ec', script], { cwd }).status).toBe(0);
    const resume = () => ci(['types', '--resume'], 'nothing', cwd).calls.length;
    // Without git, nothing shows that the files are the same.
    expect([resume(), resume()]).toEqual([2, 2]);
    sh(`printf 'calls\\nnpm\\n.cache\\n' >.gitignore; touch tracked; git init -q; git add .
      git -c user.name=ci -c user.email=ci@example.org commit -qm files`);
    expect([resume(), resume()]).toEqual([2, 0]);
    expect(ci(['types'], 'node20 --', cwd)).toMatchObject({ status: 1, calls: { length: 2 } });
    expect([resume(), resume()]).toEqual([1, 0]);
    for (const change of ['echo 1 >tracked', 'echo 1 >new', 'echo 2 >new']) {
      sh(change);
      expect(resume()).toBe(2);
    }
  });

  test('--full leaves out only the benchmarks, unless they are named', () => {
    const select = (...args: string[]): unknown => JSON.parse(ci(['--matrix', ...args]).stdout);
    const names = allParts.map(({ name }) => name);
    expect(select('--full')).toEqual(names.filter((name) => name !== 'bench'));
    expect(select('--full', 'bench')).toEqual(names);
  });

  test('runs only the named parts', () => {
    const { status, stdout, calls } = ci(['types', 'fuzz']);
    expect(calls.map((call) => call.split(' ')[2]).sort()).toEqual([
      'fuzz',
      'types',
      'types:node20',
    ]);
    expect([status, stdout.endsWith('\n3 passed, 0 failed\n')]).toEqual([0, true]);
  });

  test.each([
    ['explorer', 'Unknown part "explorer". The parts are: lint, types,'],
    ['--quick', 'Unknown option "--quick".'],
    ['', 'Unknown part "".'],
  ])('refuses "%s" before it runs anything', (arg, message) => {
    const { status, stderr, calls } = ci(['types', arg]);
    expect([status, calls]).toEqual([2, []]);
    expect(stderr).toContain(message);
  });

  test('lists every part, and so does the manual', () => {
    const { stdout } = ci(['--list']);
    const manual = readFileSync(join(root, 'docs', 'contributing', 'testing.md'), 'utf8');
    for (const { name } of allParts) {
      expect(stdout).toContain(`  ${name} `);
      expect(manual).toContain(`\`${name}\``);
    }
  });

  test('runs every vitest project', () => {
    const read = (file: string) => readFileSync(join(root, file), 'utf8');
    const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
    const commands = allParts
      .flatMap(({ jobs }) => jobs.filter(({ vitest }) => vitest))
      .map(({ command }) => scripts[/\btest[:\w]*/.exec(command)?.[0] ?? ''] ?? command);
    expect([...new Set(commands.join(' ').match(/(?<=--project )\w+/g))].sort()).toEqual(
      read('vitest.config.ts')
        .match(/(?<=name: ')\w+/g)
        ?.sort(),
    );
  });

  test('never repeats a run that found two signatures', () => {
    const retries = allParts.flatMap(({ jobs }) => jobs.flatMap(({ retry }) => retry ?? []));
    expect(new Set(retries.map((retry) => retry(3, '')))).toEqual(new Set([null]));
    const ethereum = findPart('clients')?.jobs[0];
    expect(ethereum?.retry?.(1, '{"belowFloor":2}')).toBe(null);
    expect(ethereum?.retry?.(1, '{"belowFloor":0}')).toContain('--slot-seconds 5');
  });

  test('installs only what a part needs and the machine lacks', () => {
    const install = (name: string, isInstalled: (check: string) => boolean) =>
      installStages(findPart(name)?.needs ?? [], isInstalled)
        .flat()
        .map(({ command }) => command);
    expect(install('explore', () => false)).toEqual([]);
    expect(install('package', () => true)).toEqual([]);
    expect(install('slow', (check) => check.includes('java'))).toEqual([
      expect.stringContaining('--no-install-recommends openssh-client openssh-server shellcheck >'),
      expect.stringContaining('cometbftBinary'),
    ]);
  });
});

describe('the explorer does not pass without searching', () => {
  test.each([
    ['--scope', 'stopped'],
    ['--control', 'stop'],
    ['--most', 'many'],
  ])('%s %s is refused', (...args) => {
    const { status, stderr } = node('test/safety/model/explore.ts', args, { timeout: 30_000 });
    expect([status, stderr.split(':')[0]]).toEqual([2, `${args[0]} is "${args[1]}"`]);
  });
});
