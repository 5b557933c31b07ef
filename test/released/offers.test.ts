import type { CommandUnknownOpts } from 'commander';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { describe, expect, test } from 'vitest';
import { parse } from 'yaml';
import { registry } from '../../chains/registries/chains.ts';
import { buildProgram } from '../../cli/baton.ts';
import { verifyBundle } from '../../cli/commands/verify-bundle/verify-bundle.ts';
import { toExitCode, exitCodes } from '../../cli/io/exit-codes.ts';
import { parseValidatorsFile } from '../../core/config/validators-file.ts';
import type { ErrorCode } from '../../core/errors.ts';
import { loadTemplate } from '../../local/template/index.ts';
import { tempDirForTest } from '../support/temp-dir.ts';
import { sample, sampleFile } from './stored.ts';
import { releases } from './tree.ts';
import type { Shape } from './wider.ts';

/**
 * The public interfaces that operators, scripts and other stacks have relied on since each release.
 */

const root = join(import.meta.dirname, '..', '..');

interface Option {
  readonly flags: string;
  readonly mandatory: boolean;
  readonly choices: readonly string[];
}
interface Argument {
  readonly required: boolean;
  readonly variadic: boolean;
  readonly choices: readonly string[];
}
interface Cli {
  readonly options: readonly Option[];
  readonly commands: Readonly<
    Record<string, { readonly arguments: readonly Argument[]; readonly options: readonly Option[] }>
  >;
  readonly exitCodes: Readonly<Record<string, number>>;
  readonly errors: Readonly<Record<string, number>>;
  readonly json: Readonly<Record<string, readonly string[]>>;
}

/** Drops the placeholder's name, which users do not type. */
const normalizeFlags = (flags: string): string =>
  flags.replace(/<[^>]+>/, '<>').replace(/\[[^\]]+\]/, '[]');

const listFields = (
  { properties = {}, items, anyOf = [], oneOf = [] }: Shape,
  path = '',
): string[] => [
  ...Object.entries(properties).flatMap(([name, inner]) => [
    `${path}${name}`,
    ...listFields(inner, `${path}${name}.`),
  ]),
  ...(items === undefined ? [] : listFields(items, `${path}[].`)),
  ...[...anyOf, ...oneOf].flatMap((shape) => listFields(shape, path)),
];

describe.each(releases)('%s', (release) => {
  describe('the command line', () => {
    const then = sample<Cli>(release, 'cli.json');
    const program = buildProgram();

    const taken = (command: CommandUnknownOpts | undefined, options: readonly Option[]): void => {
      for (const { flags, choices } of options) {
        const now = command?.options.find(
          (option) => normalizeFlags(option.flags) === normalizeFlags(flags),
        );
        expect(now, flags).toBeDefined();
        if (now?.argChoices) {
          expect(now.argChoices, flags).toEqual(expect.arrayContaining([...choices]));
        }
      }
      const needed =
        command?.options
          .filter(({ mandatory }) => mandatory)
          .map(({ flags }) => normalizeFlags(flags)) ?? [];
      expect(
        options.filter(({ mandatory }) => mandatory).map(({ flags }) => normalizeFlags(flags)),
        'what must be given',
      ).toEqual(expect.arrayContaining(needed));
    };
    test.each(Object.keys(then.commands))(
      'baton %s still accepts its options and arguments',
      (name) => {
        const command = program.commands.find((command) => command.name() === name);
        const before = then.commands[name];
        taken(command, before?.options ?? []);
        for (const [index, argument] of (command?.registeredArguments ?? []).entries()) {
          const was = before?.arguments[index];
          expect(
            argument.required && was?.required !== true,
            `argument ${index + 1} must be given`,
          ).toBe(false);
          if (argument.argChoices) {
            expect(argument.argChoices).toEqual(expect.arrayContaining([...(was?.choices ?? [])]));
          }
        }
        expect(command?.registeredArguments.length).toBeGreaterThanOrEqual(
          before?.arguments.length ?? 0,
        );
      },
    );
    test('the global options still exist', () => {
      taken(program, then.options);
    });
    test('each failure keeps its exit code', () => {
      expect(exitCodes).toMatchObject(then.exitCodes);
      expect(
        Object.fromEntries(
          Object.keys(then.errors).map((code) => [code, toExitCode(code as ErrorCode)]),
        ),
      ).toEqual(then.errors);
    });
    test('--json still prints every field', () => {
      const { properties = {} } = JSON.parse(
        readFileSync(join(root, 'docs', 'cli.schema.json'), 'utf8'),
      ) as Shape;
      const gone = Object.entries(then.json).flatMap(([command, fields]) => {
        const now = new Set(listFields(properties[command] ?? {}));
        return fields.filter((field) => !now.has(field)).map((field) => `${command}: ${field}`);
      });
      expect(gone).toEqual([]);
    });
  });

  describe('validators.yaml', () => {
    const value = parse(readFileSync(sampleFile(release, 'validators.yaml'), 'utf8')) as unknown;
    const listPaths = (options: unknown, path = ''): string[] => {
      if (Array.isArray(options))
        return options.flatMap((item: unknown) => listPaths(item, `${path}[].`));
      if (options === null || typeof options !== 'object') return [];
      return Object.entries(options).flatMap(([name, inner]) => [
        `${path}${name}`,
        ...listPaths(inner, `${path}${name}.`),
      ]);
    };
    test('still has every field', () => {
      const all = listFields(
        sample<Record<string, Shape>>(release, 'schemas.json')['validatorsFile'] ?? {},
      );
      expect(all.length).toBeGreaterThan(50);
      const paths = listPaths(value);
      expect(all.filter((field) => !paths.includes(field))).toEqual([]);
    });
    test('keeps its meaning, including its defaults', () => {
      expect(parseValidatorsFile(value, registry)).toMatchObject(
        sample<object>(release, 'validators.json'),
      );
    });
  });

  test('a bundle still verifies, with the same claims', () => {
    const dir = tempDirForTest('released-');
    const file = join(dir, 'bundle.jsonl');
    writeFileSync(file, gunzipSync(readFileSync(sampleFile(release, 'bundle.jsonl.gz'))));
    const { json, exitCode } = verifyBundle(file, {
      expect: readFileSync(sampleFile(release, 'bundle.last'), 'utf8').trim(),
    });
    expect(exitCode).toBe(0);
    expect(json).toMatchObject({
      ok: true,
      expected: true,
      execution: expect.stringMatching(/^drill\.t1\./) as string,
    });
    expect(json.claims.filter(({ state }) => state !== 'holds')).toEqual([]);
  });

  describe('the template', () => {
    interface Parameter {
      readonly Type: string;
      readonly Default?: unknown;
      readonly AllowedValues?: readonly unknown[];
    }
    interface Kept {
      readonly Type: string;
      readonly DeletionPolicy?: string;
      readonly Properties: Readonly<Record<string, unknown>>;
    }
    const then = sample<{
      parameters: Record<string, Parameter>;
      outputs: string[];
      resources: Record<string, Kept>;
    }>(release, 'template.json');
    const { tree } = loadTemplate(join(root, 'template.yaml'));
    const now = tree as unknown as {
      Parameters: Record<string, Parameter>;
      Outputs: object;
      Resources: Record<string, Kept>;
    };
    test('accepts every parameter of a deployed stack, and requires no new one', () => {
      for (const [name, { Type, Default, AllowedValues = [] }] of Object.entries(then.parameters)) {
        const found = now.Parameters[name];
        expect(found, name).toMatchObject({ Type, ...(Default === undefined ? {} : { Default }) });
        if (found?.AllowedValues) {
          expect(found.AllowedValues, name).toEqual(expect.arrayContaining([...AllowedValues]));
        }
      }
      const newlyRequired = Object.entries(now.Parameters).filter(
        ([name, { Default }]) =>
          Default === undefined && then.parameters[name]?.Default === undefined,
      );
      expect(
        newlyRequired.map(([name]) => name).filter((name) => !(name in then.parameters)),
      ).toEqual([]);
    });
    test('still has every output', () => {
      expect(Object.keys(now.Outputs)).toEqual(expect.arrayContaining(then.outputs));
    });
    test.each(Object.keys(then.resources))(
      '%s keeps its identity, so an update does not replace it',
      (id) => {
        const [before, after] = [then.resources[id], now.Resources[id]];
        expect(after).toMatchObject({
          Type: before?.Type,
          ...(before?.DeletionPolicy === undefined
            ? {}
            : { DeletionPolicy: expect.stringMatching(/^Retain(ExceptOnCreate)?$/) as string }),
        });
        const names = [
          'TableName',
          'KeySchema',
          'KeySpec',
          'KeyUsage',
          'MultiRegion',
          'RoleName',
          'ManagedPolicyName',
          'AliasName',
          'Path',
          ...(before?.Type === 'AWS::IAM::ManagedPolicy' ? ['Description'] : []),
        ];
        for (const name of names) {
          expect(after?.Properties[name], name).toEqual(before?.Properties[name]);
        }
      },
    );
  });
});
