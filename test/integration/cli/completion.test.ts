import { writeFileSync } from 'node:fs';
import { expect, onTestFinished, test, vi } from 'vitest';
import { stringify } from 'yaml';
import { buildProgram } from '../../../cli/baton.ts';
import { listKnownNames } from '../../../cli/commands/completion/known-names.ts';
import { listCompletions } from '../../../cli/commands/completion/command.ts';
import { yaml } from '../../support/core.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';

/** test/infra/package tests completion in real shells. */

const program = buildProgram();
const names = {
  validator: ['hub-1'],
  node: ['amber', 'birch'],
  machine: ['amber', 'birch', 'cedar'],
  label: ['site=fra'],
};
const offered = (line: string): Promise<string[]> =>
  listCompletions(program, line.split(' '), async (kind) => names[kind]);

test.each([
  ['st', 'status'],
  ['x', ''],
  ['sw', 'switchover'],
  ['--j', '--json'],
  ['--json sta', 'status'],
  ['--stack prod sta', 'status'],
  ['status --', '--all --watch --help'],
  ['--json status --w', '--watch'],
  ['pause hub-1 --', '--label --all --reason --for --watch --state --help'],
  ['pause hub-1 --for ', ''],
  ['status ', 'hub-1'],
  ['status hub-1 ', ''],
  ['failover hub-1 --to b', 'birch'],
  ['pause --reason why ', 'hub-1'],
  ['drain ', 'amber birch cedar'],
  ['drain birch ', 'amber cedar'],
  ['drain amber --to c', 'cedar'],
  ['drain --label ', 'site=fra'],
  ['switchover --preferred ', 'hub-1'],
  ['switchover hub-1 --to ', 'amber birch'],
  ['completion f', 'fish'],
  ['drill --chain ', 'ticker cometbft'],
  ['drill --scenario un', 'unfenceable'],
  ['apply val', ':files'],
  ['apply --y', '--yes'],
  ['apply --yes va', ':files'],
  ['seal hub-1 --key-file vau', ':files'],
  ['fly ', ''],
  ['gate ', 'show add remove close'],
  ['gate add ', 'hub-1'],
  ['gate add hub-1 ', 'amber birch'],
  ['he', 'help'],
  ['help do', 'doctor'],
  ['local b', 'break'],
  ['local break a', 'amber'],
  ['explain p', 'policy'],
])('after "%s" it offers "%s"', async (line, expected) => {
  expect((await offered(line)).join(' ')).toBe(expected);
});

test('it offers every command, and each of their options', async () => {
  for (const command of program.commands) {
    expect(await offered('')).toContain(command.name());
    expect(await offered(`${command.name()} -`)).toEqual([
      ...command.options.map(({ long }) => long),
      '--help',
    ]);
  }
});

test('names come from validators.yaml, and only plain ones reach the shell', async () => {
  const before = process.cwd();
  const folder = tempDirForTest('names-');
  // If one of these were set, the names would be read from AWS.
  for (const name of ['BATON_STACK', 'BATON_KMS_KEY']) vi.stubEnv(name, undefined);
  process.chdir(folder);
  onTestFinished(() => {
    vi.unstubAllEnvs();
    process.chdir(before);
  });
  const options = { json: false, verbose: false };
  expect(await listKnownNames('validator', [], options)).toEqual([]);
  writeFileSync('validators.yaml', stringify(yaml()));
  expect(await listKnownNames('validator', [], options)).toEqual(['hub-1']);
  expect(await listKnownNames('node', ['hub-1'], options)).toEqual(['amber', 'birch']);
  const nodes = [{ name: 'cedar', labels: { site: 'fra' } }];
  writeFileSync('validators.yaml', stringify(yaml({ nodes })));
  expect(await listKnownNames('machine', [], options)).toEqual(['cedar']);
  expect(await listKnownNames('label', [], options)).toEqual(['site=fra']);
  writeFileSync('validators.yaml', stringify(yaml({ id: '$(date)' })));
  expect(await listKnownNames('validator', [], options)).toEqual([]);
});
