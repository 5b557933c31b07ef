import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { z } from 'zod';
import { validatorsFile } from '../../../chains/registries/chains.ts';
import { cliJson } from '../../../cli/program/json.ts';
import { yaml } from '../../support/core.ts';
import { renderNetworksPage } from './networks-page.ts';
import {
  cliFile,
  cliPageFile,
  networksPageFile,
  renderCliReference,
  renderCliSchema,
  schemaFile,
  renderValidatorsSchema,
  buildInertProgram,
} from './schema.ts';

/** Checks that docs/validators.schema.json agrees with the schema that parses validators.yaml. */

const text = readFileSync(schemaFile, 'utf8');
const schema = JSON.parse(text) as Record<string, unknown>;
const published = z.fromJSONSchema(schema);
const example = readFileSync(
  join(import.meta.dirname, '..', '..', '..', 'validators.example.yaml'),
  'utf8',
);

test('is what `npm run schema` writes', async () => {
  expect(text).toBe(await renderValidatorsSchema());
});
test('is named in the example, by a path that exists', () => {
  expect(example.split('\n')[0]).toBe(
    '# yaml-language-server: $schema=docs/validators.schema.json',
  );
});
test("describes fields with the code's comments", () => {
  const found = JSON.stringify(schema);
  for (const description of [
    "The interval between Watch's probes",
    'this many of the last `window` probes',
    'The IAM principal that only this machine uses',
    'the node that signs first',
    'URL path, on each vantage',
  ]) {
    expect(found).toContain(description);
  }
  expect(found).not.toContain('starts_with');
});

type ValidatorEntry = Record<string, unknown>;
const nodes = (entry: ValidatorEntry): ValidatorEntry[] => entry['nodes'] as ValidatorEntry[];

describe('accepts and refuses what the parser does', () => {
  test('the example', () => {
    expect(published.safeParse(parse(example)).success).toBe(true);
  });
  test.each<[string, (entry: ValidatorEntry) => void, boolean]>([
    ['a minimal file', () => undefined, true],
    ['an unknown field', (entry) => (entry['colour'] = 'red'), false],
    ['an unknown chain', (entry) => (entry['chain'] = { kind: 'doge' }), false],
    ['no chain', (entry) => delete entry['chain'], false],
    ['a node without an identity', (entry) => delete nodes(entry)[0]?.['id'], false],
    [
      'an invalid principal',
      (entry) => nodes(entry).forEach((node) => (node['principal'] = 'robin')),
      false,
    ],
    ['an unknown mode', (entry) => (entry['policy'] = { mode: 'yolo' }), false],
    [
      'a policy and a timing',
      (entry) =>
        Object.assign(entry, {
          policy: { mode: 'auto', verdict: { failing: 2 } },
          timing: { leaseMs: 20_000 },
        }),
      true,
    ],
    ['a negative duration', (entry) => (entry['timing'] = { leaseMs: -1 }), false],
    ['a fraction', (entry) => (entry['policy'] = { quorum: 1.5 }), false],
    ['no node', (entry) => (entry['nodes'] = []), false],
    [
      'another daemon',
      (entry) =>
        (entry['chain'] = {
          kind: 'systemd',
          progressPath: '/a',
          progressPointer: '/b',
          headPath: '/c',
          headPointer: '/d',
        }),
      true,
    ],
  ])('%s', (_, change, accepted) => {
    const file = yaml((item) => {
      change(item);
    });
    expect([published.safeParse(file).success, validatorsFile.safeParse(file).success]).toEqual([
      accepted,
      accepted,
    ]);
  });
});

describe('docs/cli.schema.json', () => {
  test('is what `npm run schema` writes', async () => {
    expect(readFileSync(cliFile, 'utf8')).toBe(await renderCliSchema());
  });
  test('describes every command', () => {
    const names = buildInertProgram().commands.map((command) => command.name());
    expect(Object.keys(cliJson).sort()).toEqual(['error', ...names].sort());
  });
  test('lets fields be added', () => {
    const open = z.fromJSONSchema(
      JSON.parse(readFileSync(cliFile, 'utf8')) as Record<string, unknown>,
    );
    const resumed = { validator: 'hub-1', paused: false };
    expect(open.safeParse({ resume: { ...resumed, since: 1 } }).success).toBe(true);
    expect(open.safeParse({ resume: { ...resumed, paused: 'no' } }).success).toBe(false);
    expect(open.safeParse({ resume: { validator: 'hub-1' } }).success).toBe(false);
  });
});

test('docs/reference/networks.md is what `npm run schema` writes', () => {
  expect(readFileSync(networksPageFile, 'utf8')).toBe(renderNetworksPage());
});

test('docs/reference/cli.md is what `npm run schema` writes', () => {
  expect(readFileSync(cliPageFile, 'utf8')).toBe(renderCliReference());
});
