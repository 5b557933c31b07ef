import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { root } from '../../../adapters/os/installation.ts';
import { settings } from '../../safety/sim/drivers/clients/lightning.ts';
import { Guide } from '../../support/guide.ts';
import { changedId, readChange, readWayOut } from '../../support/life-cycle/checklists.ts';

/**
 * Only `.ci/run --full` runs the guides against real clients. This check finds at once an edit
 * that hides a file or a step which those tests name in a string literal.
 */
describe.each([
  ['cosmos', 'cosmos-guide.rig.test.ts'],
  ['ethereum', 'life-cycle/set-ups/ethereum.ts'],
])('the %s guide', (chain, file) => {
  const guide = Guide.read(`docs/guides/${chain}.md`);
  const source = readFileSync(join(root, 'test/system/rig', file), 'utf8');
  const findNames = (call: RegExp): string[] =>
    [...source.matchAll(call)].map(({ groups }) => groups?.['name'] ?? '');

  test('shows the files that its rig test reads', () => {
    const names = findNames(/guide\.file\((['"])(?<name>.+?)\1/g);
    expect(names).toContain('validators.yaml');
    for (const name of names) expect(guide.file(name)).not.toBe('');
  });

  test('has commands under the headings that its rig test follows', () => {
    const headings = findNames(
      /(?:guide\.steps?\(|(?:signer|keymanager|wayBack): )(['"])(?<name>.+?)\1/g,
    );
    expect(headings).not.toEqual([]);
    for (const heading of headings) expect(guide.steps(heading)).not.toEqual([]);
  });
});

test.each(['cosmos-guide.rig.test.ts', 'stages.rig.test.ts', 'life-cycle/enter.ts'])(
  'protect.md has commands under the headings that %s follows',
  (name) => {
    const protect = Guide.read('docs/guides/protect.md', 'docs/reference/set-up-commands.md');
    const source = readFileSync(join(root, 'test/system/rig', name), 'utf8');
    const calls = [
      ...source.matchAll(
        /(?:(?:protect|manual)\.steps?\(|(?:protect|commands)Page,\s*)'(.+?)'(?:, (\d))?/g,
      ),
    ];
    expect(calls).not.toEqual([]);
    for (const [, heading = '', index = 0] of calls) {
      expect(protect.step(heading, Number(index)).commands).not.toEqual([]);
    }
  },
);

test('the life cycle can follow every block of the checklists for active-active', () => {
  const change = readChange({ amber: 'a', birch: 'b', cedar: 'c' });
  expect(change).toContainEqual({
    command: expect.stringContaining(' --wait') as string,
    meanwhile: ['baton retire hub-1 --stop'],
  });
  for (const item of change.filter((one) => 'fields' in one)) {
    expect(parse(item.fields)).toMatchObject([{ id: changedId }]);
  }
  expect(readWayOut(changedId)).toContainEqual({ command: `baton gate close ${changedId}` });
});

test('the simulator runs Lightning with the settings of its guide', () => {
  const file = Guide.read('docs/guides/lightning.md').block('Write the files', 'yaml');
  const [shown] = (parse(file) as { validators: [object] }).validators;
  expect(shown).toEqual({ ...shown, ...settings });
});

test('every example of a whole validator with nodes says what it does without AWS', () => {
  const pages = globSync(['README.md', 'validators.example.yaml', 'docs/**/*.md'], { cwd: root });
  const examples = pages.flatMap((page) => {
    const blocks = page.endsWith('.md')
      ? Guide.read(page).blocksIn('yaml')
      : [readFileSync(join(root, page), 'utf8')];
    return blocks
      .filter(
        (block) => /\bholder:/.test(block) && /\bnodes:/.test(block) && /\bchain:/.test(block),
      )
      .map((block) => ({ page, block }));
  });
  expect(examples.length).toBeGreaterThan(5);
  const silent = examples.filter(({ block }) => !/onControlPlaneLoss|custody: gate/.test(block));
  expect(silent.map(({ page }) => page)).toEqual([]);
});

// A complete file takes nothing from validators.yaml, and a guard with another policy is not ready.
test("a guide's complete guard file repeats the policy of its validators.yaml", () => {
  const examples = globSync('docs/guides/*.md', { cwd: root }).flatMap((page) => {
    const guide = Guide.read(page);
    const [, policy] = /onControlPlaneLoss: (\w+)/.exec(guide.blocksIn('yaml').join('')) ?? [];
    return guide
      .blocksIn('json')
      .filter((block) => block.includes('"unit"'))
      .map((block) => ({ page, policy, file: JSON.parse(block) as object }))
      .filter(({ file }) => 'validator' in file);
  });
  expect(examples).not.toEqual([]);
  for (const { page, policy, file } of examples) {
    expect(file, page).toHaveProperty('onControlPlaneLoss', policy);
  }
});
