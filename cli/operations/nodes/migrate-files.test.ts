import { existsSync, mkdirSync, readFileSync, statSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { hashSettings } from '../../../core/guard/setting-hashes.ts';
import { chainRoot, publicKeys } from '../../../test/support/chains/ethereum.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { mergeSettings, type GuardSettings } from '../draft/guard-settings.ts';
import { buildNodeSteps } from '../draft/next-steps.ts';
import { parseGuardFile, readGuardFile } from './guard-file.ts';
import { migrateGuardFiles } from './migrate-files.ts';
import { reviewGuardFiles } from './review-files.ts';

const base = makeConfig();
const withChanges = (config: ValidatorConfig, changes: GuardSettings): ValidatorConfig =>
  mergeSettings({ ...config }, changes) as unknown as ValidatorConfig;
const config = withChanges(
  {
    ...base,
    nodes: base.nodes.slice(0, 2),
    chain: { kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: chainRoot },
  },
  { policy: { onControlPlaneLoss: 'hold' }, timing: { leaseMs: 20_000, coolDownMs: 1 } },
);
const feeRecipients = [`0x${'a1'.repeat(20)}`];

/** The files of `baton init`, with these changes to birch's. */
const setUp = (changes: GuardSettings = {}) => {
  const dir = tempDirForTest('guard-files-');
  const file = join(dir, 'validators.yaml');
  const getPath = (node: string): string => join(dir, 'guards', node, 'hub-1.json');
  const write = (node: string, text: string): void => {
    mkdirSync(dirname(getPath(node)), { recursive: true });
    writeFileSync(getPath(node), text, { mode: 0o600 });
  };
  for (const node of config.nodes) {
    const { guard } = buildNodeSteps(config, node, { unit: 'vc.service', feeRecipients });
    write(node.name, JSON.stringify(mergeSettings(guard, node.name === 'birch' ? changes : {})));
  }
  const readGuards = (current = config) =>
    current.nodes.map((node) => {
      const entry = { config: current, node };
      return parseGuardFile(readGuardFile(file, entry), entry);
    });
  return {
    file,
    getPath,
    write,
    readGuards,
    read: (node: string): string => readFileSync(getPath(node), 'utf8'),
    review: (current = config): string[] =>
      reviewGuardFiles(file, [current]).map((line) => line.replaceAll(`${dir}/`, '')),
  };
};

const fewerKeys = { chain: { publicKeys: publicKeys.slice(1) } };

test.each<[string, GuardSettings, GuardSettings, number]>([
  ['nothing', {}, {}, 0],
  ['the order of its keys', { chain: { publicKeys: publicKeys.toReversed() } }, {}, 0],
  ['a port', { chain: { signerPort: 7_451 } }, { chain: { signerPort: 7_451 } }, 0],
  ['an added field', { listen: 9_751 }, { listen: 9_751 }, 0],
  ['a missing field', { chain: { feeRecipients: undefined } }, {}, 0],
  ['its keys', fewerKeys, fewerKeys, 1],
  ['the default policy', { onControlPlaneLoss: undefined }, { onControlPlaneLoss: 'stop' }, 1],
  ['the default timing', { timing: undefined }, { timing: { leaseMs: 15_000 } }, 1],
])('a file that differs in %s keeps its meaning', async (_, changes, kept, warnings) => {
  const { file, read, write, readGuards, review } = setUp(changes);
  const before = readGuards().map(hashSettings);
  const complete = read('birch');
  await migrateGuardFiles(file, config);
  // As if it had been interrupted.
  write('birch', complete);
  expect(readGuards().map(hashSettings)).toEqual(before);
  await migrateGuardFiles(file, config);
  expect(readGuards().map(hashSettings)).toEqual(before);
  expect(review()).toHaveLength(warnings);
  expect(JSON.parse(read('birch'))).toEqual(kept);
  expect(await migrateGuardFiles(file, config)).toEqual([]);
});

test('migrated files follow validators.yaml and the shared file, which stays private', async () => {
  const { file, getPath, read, write, readGuards, review } = setUp();
  const changed = withChanges(config, { ...fewerKeys, policy: { onControlPlaneLoss: 'stop' } });
  expect(review(changed)).toMatchSnapshot();
  await migrateGuardFiles(file, config);
  expect(review(changed)).toEqual([]);
  expect(statSync(getPath('')).mode & 0o777).toBe(0o600);
  write('', read('').replaceAll('a1', 'a2'));
  const chain = { ...fewerKeys.chain, feeRecipients: [`0x${'a2'.repeat(20)}`] };
  const guard = { chain, onControlPlaneLoss: 'stop' };
  expect(readGuards(changed)).toMatchObject([guard, guard]);
});

test('an error or a warning names the file that has the field', async () => {
  const { file, read, write, readGuards, review } = setUp({ timing: undefined });
  await migrateGuardFiles(file, config);
  expect(review()).toMatchSnapshot();
  write('birch', '{\n"chain": {"signerPort": "x"}}');
  expect(readGuards).toThrow('guards/birch/hub-1.json:2:');
  write('', read('').replace('"beacon"', '"bacon"'));
  expect(readGuards).toThrow('guards/hub-1.json:');
  write('', '[]');
  expect(review()).toMatchSnapshot();
});

test.each<[string, (files: ReturnType<typeof setUp>) => void]>([
  ['has a comment', ({ read, write }) => write('birch', `# ours\n${read('birch')}`)],
  ['would gain a shared field', ({ write }) => write('', '{"listen": 9751}')],
  ['is invalid', ({ write }) => write('birch', '{"validator": "hub-1"}')],
  ['cannot get a shared file', ({ getPath }) => symlinkSync('missing/file', getPath(''))],
])('a file that %s stays as it is, with a warning', async (_, change) => {
  const files = setUp();
  change(files);
  const before = files.read('birch');
  const lines = await migrateGuardFiles(files.file, config);
  expect(lines.map((line) => line[0])).toContain('!');
  expect(files.read('birch')).toBe(before);
});

test('a folder without guard files is left alone', async () => {
  const dir = tempDirForTest('guard-files-');
  const file = join(dir, 'validators.yaml');
  expect(await migrateGuardFiles(file, config)).toEqual([]);
  expect(reviewGuardFiles(file, [config])).toEqual([]);
  expect(existsSync(join(dir, 'guards'))).toBe(false);
});
