import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { format, resolveConfig } from 'prettier';
import ts from 'typescript';
import { z } from 'zod';
import { validatorsFile } from '../../../chains/registries/chains.ts';
import { buildProgram } from '../../../cli/baton.ts';
import { cliJson } from '../../../cli/program/json.ts';
import { renderCliPage } from './cli-page.ts';
import { renderNetworksPage } from './networks-page.ts';
import { renderReferencePages } from './reference-tables.ts';

/**
 * `npm run schema` writes these files:
 * - docs/validators.schema.json, for editors. It is generated from the schema that parses
 * validators.yaml, with its comments as descriptions. Rules across fields are left to `baton
 * apply`.
 * - docs/cli.schema.json: what `--json` prints, by command.
 * - docs/reference/cli.md: every command and its options.
 * - docs/reference/networks.md: the network profiles that the watch is tested against.
 * - the tables of fields, parameters and outputs in docs/reference.
 */

const root = join(import.meta.dirname, '..', '..', '..');
export const schemaFile = join(root, 'docs', 'validators.schema.json');
export const cliFile = join(root, 'docs', 'cli.schema.json');
export const cliPageFile = join(root, 'docs', 'reference', 'cli.md');
export const networksPageFile = join(root, 'docs', 'reference', 'networks.md');

interface Json {
  properties?: Record<string, Json>;
  items?: Json;
  oneOf?: Json[];
  description?: string;
  format?: string;
}

/** The comments on the properties of a file's constants, by `constant.property.property`. */
const collectComments = (file: string): Map<string, string> => {
  const found = new Map<string, string>();
  const visit = (node: ts.Node, path: readonly string[]): void => {
    const named =
      (ts.isVariableDeclaration(node) || ts.isPropertyAssignment(node)) &&
      ts.isIdentifier(node.name);
    const inner = named ? [...path, node.name.text] : path;
    if (named && ts.isPropertyAssignment(node)) {
      const comments = ts
        .getJSDocCommentsAndTags(node)
        .flatMap(({ comment }) => (typeof comment === 'string' ? [comment] : []));
      if (comments.length > 0) {
        found.set(inner.join('.'), comments.join(' ').replaceAll(/\s+/g, ' '));
      }
    }
    ts.forEachChild(node, (child) => {
      visit(child, inner);
    });
  };
  visit(
    ts.createSourceFile(file, readFileSync(join(root, file), 'utf8'), ts.ScriptTarget.Latest, true),
    [],
  );
  return found;
};

const describeAll = (
  json: Json | undefined,
  name: string,
  comments: ReadonlyMap<string, string>,
): void => {
  for (const [key, property] of Object.entries(json?.properties ?? {})) {
    const comment = comments.get(`${name}.${key}`);
    if (comment !== undefined) property.description = comment;
    describeAll(property, `${name}.${key}`, comments);
  }
};

const formatJson = async (json: object): Promise<string> =>
  format(JSON.stringify(json), { ...(await resolveConfig(schemaFile)), parser: 'json' });

/** Allows additional properties, so that a consumer of an older schema accepts newer output. */
export const renderCliSchema = (): Promise<string> => {
  const json = z.toJSONSchema(z.object(cliJson).partial(), {
    io: 'output',
    override: ({ jsonSchema }) => {
      if (jsonSchema.additionalProperties === false) delete jsonSchema.additionalProperties;
    },
  });
  const description =
    'properties.COMMAND describes what `baton COMMAND --json` prints, properties.error what each prints instead when it fails: there `error` is an object.';
  return formatJson({ title: 'The output of baton --json', description, ...json });
};

export const renderValidatorsSchema = async (): Promise<string> => {
  const json = z.toJSONSchema(validatorsFile, {
    io: 'input',
    // Editors do not know Zod's format names. The patterns remain.
    override: ({ jsonSchema }) => {
      if (jsonSchema.format !== undefined && jsonSchema.format !== 'uri') delete jsonSchema.format;
    },
  }) as Json;
  const validatorSchema = json.properties?.['validators']?.items;
  const comments = new Map([
    ...collectComments('core/config/config.ts'),
    ...collectComments('core/safety/timing.ts'),
  ]);
  const fields = validatorSchema?.properties ?? {};
  describeAll(validatorSchema, 'validatorConfig', comments);
  describeAll(fields['nodes']?.items, 'node', comments);
  describeAll(fields['policy'], 'policy', comments);
  describeAll(fields['timing'], 'timing', comments);
  // A validator without `holder` and `nodes` is only monitored.
  Object.assign(validatorSchema ?? {}, { required: ['id', 'chain', 'vantages'] });
  return formatJson({ title: 'validators.yaml of Baton', ...json });
};

/** The full command tree, for parsing only: no command can connect, and a usage error throws. */
export const buildInertProgram = (): Command => {
  const program = buildProgram(() => {
    throw new Error('no command is run here');
  });

  for (const command of program.commands) {
    command.exitOverride().configureOutput({ writeErr: () => undefined });
  }
  return program;
};

/** Returns the comment on a code or reason. @throws Error if it has none. */
const describeError = (name: string): string => {
  const file = 'core/errors.ts';
  const text = readFileSync(join(root, file), 'utf8');
  const comments = [...text.matchAll(/^ {2}\/\*\*(.+?)\*\/\n {2}'(\w+)',$/gms)];
  const comment = comments.find((match) => match[2] === name)?.[1];
  if (comment === undefined) throw new Error(`${file}: ${name} has no comment`);
  return comment.replaceAll(/\n +\*/g, '').trim();
};

export const renderCliReference = (): string => {
  const program = buildInertProgram();
  let help = '';
  program.configureOutput({ writeOut: (text) => (help += text) }).outputHelp();
  return renderCliPage(program, help, describeError);
};

if (import.meta.main) {
  writeFileSync(schemaFile, await renderValidatorsSchema());
  writeFileSync(cliPageFile, renderCliReference());
  writeFileSync(networksPageFile, renderNetworksPage());
  writeFileSync(cliFile, await renderCliSchema());
  for (const [page, text] of renderReferencePages()) writeFileSync(join(root, page), text);
}
