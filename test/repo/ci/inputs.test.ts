import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { Tree } from '../../../.ci/inputs.ts';
import { allParts, defaultParts } from '../../../.ci/parts.ts';
import { root } from '../../../adapters/os/installation.ts';

const tree = new Tree(root);
const inputs = new Map(allParts.map((part) => [part, new Set(tree.listInputs(part))]));
const listStale = (file: string, parts: typeof defaultParts = allParts): string[] =>
  parts.filter((part) => inputs.get(part)?.has(file)).map(({ name }) => name);

test('every declared glob matches a file', () => {
  const globs = allParts.flatMap((part) => part.inputs ?? []).flatMap((set) => set.include ?? []);
  expect(globs.filter((glob) => tree.match(glob).length === 0)).toEqual([]);
});

test('an edit to a page makes one default part stale', () => {
  for (const page of tree.match('**/*.md')) {
    expect(listStale(page, defaultParts), page).toEqual(['manual']);
  }
});

test('the program that an npm script starts is an input of each part that runs the script', () => {
  const { scripts } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    scripts: Record<string, string>;
  };
  const started = allParts.flatMap((part) =>
    part.jobs
      .flatMap(({ command }) => command.match(/(?<=npm run --silent )\S+/g) ?? [])
      .flatMap((script) => scripts[script]?.match(/\S+\.[jt]s\b/g) ?? [])
      .map((program) => ({ part: part.name, program })),
  );
  expect(started).toContainEqual({ part: 'year', program: 'test/safety/sim/year/run.ts' });
  expect(started.filter(({ part, program }) => !listStale(program).includes(part))).toEqual([]);
});

test.each([
  [
    'functions/console/style.ts',
    ['test', 'browser', 'deploy', 'drill'],
    ['sim', 'seeds', 'machines', 'drivers', 'year', 'watch-days', 'replay', 'explore'],
  ],
  ['infra/build/package.ts', ['tarball', 'life-solana'], ['sim', 'watch-days', 'replay']],
  ['template.yaml', ['sim', 'year', 'replay'], ['explore']],
  ['test/infra/localstack/replay.py', ['replay'], ['sim']],
  ['test/support/quiet-log.ts', ['replay', 'test'], ['explore']],
  ['core/safety/lease.ts', ['explore', 'sim', 'test', 'life-solana'], []],
  ['statemachines/failover.asl.json', ['replay', 'sim', 'year', 'drill'], ['explore']],
  ['guard/install.sh', ['lint', 'hand-over', 'tarball', 'life-lightning'], ['explore']],
  ['cli/commands/status/format.ts', ['sim', 'integration'], ['explore', 'redfish']],
  ['docs/guides/ethereum.md', ['life-ethereum-signer'], ['seeds']],
  ['test/system/rig/life-cycle/child.ts', ['life-solana'], ['test', 'sim']],
  ['test/released/dbbcb42a/folders.json', ['integration'], ['explore']],
  ['core/safety/lease.test.ts', ['test'], ['sim', 'life-solana']],
])('%s is an input of %j, and not of %j', (file, stale, current) => {
  expect([...stale, ...current].filter((name) => listStale(file).includes(name))).toEqual(stale);
});
