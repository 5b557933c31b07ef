import { transform } from 'esbuild';
import { compile } from 'json-schema-to-typescript';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { root, version } from '../../adapters/os/installation.ts';
import { buildStack } from './build-stack.ts';

/**
 * Builds dist/package: every module that the command line imports, compiled to JavaScript in the
 * same folder layout, plus the files that those modules read.
 */

const out = join(root, 'dist', 'package');
const programs = [
  'cli/baton.ts',
  'guard/main.ts',
  'local/node/supervisor.ts',
  'local/ticker/tickd.ts',
];
/** These modules need esbuild. The package contains their output and never loads them. */
const checkoutOnly = ['infra/build/bundle.ts', 'infra/build/build-stack.ts'];
const assets = [
  'template.yaml',
  'statemachines',
  'infra/documents',
  'docs/runbooks',
  'functions/console/client.mjs',
  'cli/cost/prices.json',
  'cli/watch/baton-watch.service',
  'local/lambda/bootstrap.mjs',
  'local/node/systemctl.mjs',
  'local/slack/page',
  'local/ticker/tickctl.mjs',
];

const readJson = (path: string): Record<string, object> =>
  JSON.parse(readFileSync(join(root, path), 'utf8')) as Record<string, object>;

const write = (path: string, text: string): void => {
  mkdirSync(dirname(join(out, path)), { recursive: true });
  writeFileSync(join(out, path), text);
};

const compileModules = async (): Promise<void> => {
  const dependencies = Object.keys(readJson('package.json')['dependencies'] ?? {});
  const isInstalled = (name: string): boolean =>
    name.startsWith('node:') ||
    dependencies.some((dependency) => `${name}/`.startsWith(`${dependency}/`));
  const reached = new Set(programs);
  for (const file of reached) {
    const { code } = await transform(readFileSync(join(root, file), 'utf8'), {
      loader: 'ts',
      target: 'node22',
    });
    const imports = /(?<=^(?:import .*|export .*|\}) from "|\bimport\(")[^"]+/gm;
    const built = code.replaceAll(imports, (name) => {
      if (isInstalled(name)) return name;
      if (!name.startsWith('.')) {
        throw new Error(`${file} imports ${name}, which is no dependency of the package`);
      }
      const target = join(dirname(file), name);
      if (!checkoutOnly.includes(target)) reached.add(target);
      return name.replace(/\.ts$/, '.js');
    });
    write(file.replace(/\.ts$/, '.js'), built);
  }
};

/** Programs rely on every validator of a `ValidatorsFile` having `nodes`. `AnyValidatorsFile` need not. */
const requireNodes = (schema: object): object => {
  const file = schema as { properties: { validators: { items: { required: string[] } } } };
  file.properties.validators.items.required.push('holder', 'nodes');
  return file;
};

/** Types for programs that write validators.yaml or read `--json`. */
const compileTypes = async (): Promise<void> => {
  const options = { bannerComment: '', ignoreMinAndMaxItems: true };
  const properties = readJson('docs/cli.schema.json')['properties'] ?? {};
  const outputs = {
    type: 'object',
    properties,
    required: Object.keys(properties),
    additionalProperties: false,
  };
  const schemas: Record<string, object> = {
    ValidatorsFile: requireNodes(readJson('docs/validators.schema.json')),
    AnyValidatorsFile: readJson('docs/validators.schema.json'),
    JsonOutput: outputs,
  };
  const types = await Promise.all(
    Object.entries(schemas).map(([title, schema]) => compile({ ...schema, title }, title, options)),
  );
  write('types.d.ts', types.join('\n'));
};

rmSync(out, { recursive: true, force: true });
write('package.json', `${JSON.stringify({ type: 'module', version: version() })}\n`);
for (const path of assets) cpSync(join(root, path), join(out, path), { recursive: true });
await Promise.all([compileModules(), compileTypes(), buildStack(join(out, 'stack'))]);
