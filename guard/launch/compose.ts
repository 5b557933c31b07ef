import { existsSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { parseDocument } from 'yaml';
import * as z from 'zod';
import { readClientFile } from '../../adapters/os/client-files.ts';
import { anyOf } from '../../adapters/os/workload.ts';
import {
  locate,
  parseVariables,
  toHostCommand,
  type Command,
  type Findings,
  type Mount,
  type Variables,
} from './command.ts';
import { parseOptions, type ParsedOptions } from './options.ts';
import type { ContainerLaunch, Runtime, StartedContainers } from './runtime.ts';
import { parseEnvironmentFile } from './unit-files.ts';
import { splitWords } from '../../adapters/os/unit-syntax.ts';

/**
 * Reads a Compose project from `compose config`, which merges its files and applies its variables
 * and profiles. Compose 1 and podman-compose print the short forms of some fields.
 */

const globalSwitches = anyOf('--compatibility --dry-run --verbose --no-ansi --all-resources');
const upOptions = anyOf(`-t --timeout --pull --scale --attach --no-attach --exit-code-from
  --wait-timeout`);
const defaultFiles = ['compose', 'docker-compose'].flatMap((name) =>
  ['yaml', 'yml', 'override.yaml', 'override.yml'].map((ending) => `${name}.${ending}`),
);

/** The output is itself a Compose file, so each `$` in it is doubled. */
const text = z
  .union([z.string(), z.number(), z.boolean()])
  .transform((value) => String(value).replaceAll('$$', '$'));
const words = z.union([z.array(text), text.transform(splitWords)]).nullish();
const longMount = z.object({
  source: text.optional(),
  target: text,
  volume: z.object({ subpath: text.optional() }).optional(),
});
const shortMount = text.transform((value): z.infer<typeof longMount> => {
  const [source = '', target] = value.split(':');
  return target === undefined ? { target: source } : { source, target };
});
const service = z.object({
  image: text.optional(),
  entrypoint: words,
  command: words,
  environment: z
    .union([z.array(text).transform(parseVariables), z.record(z.string(), text.catch(''))])
    .default({}),
  network_mode: text.optional(),
  working_dir: text.optional(),
  user: text.optional(),
  volumes: z.array(z.union([longMount, shortMount])).default([]),
});
const project = z.object({
  name: text.optional(),
  services: z.record(z.string(), service),
  volumes: z.record(z.string(), z.object({ name: text.optional() }).nullable()).default({}),
});

const envFile = z.union([z.string(), z.object({ path: z.string() }).transform(({ path }) => path)]);
const sourceFile = z.object({
  services: z.record(z.string(), z.object({ env_file: envFile.or(z.array(envFile)).default([]) })),
});

/** The parser's own errors quote a line, which could hold a secret. */
const parseYaml = <T>(schema: z.ZodType<T>, source: string | null): T | undefined => {
  const document = parseDocument(source ?? '', { merge: true });
  return document.errors.length === 0 ? schema.safeParse(document.toJS()).data : undefined;
};

const listEnvFiles = (file: string): string[] =>
  Object.values(parseYaml(sourceFile, readClientFile(file))?.services ?? {}).flatMap(
    (settings) => settings.env_file,
  );

const interpolate = (value: string, variables: Variables): string =>
  value
    .replaceAll(/\$\{\w+:\+([^$}]*)(\$\{\w+\})?\}/g, '$1$2')
    .replaceAll(
      /\$\{(\w+)(?::?-([^}]*))?[^}]*\}/g,
      (_, name: string, fallback?: string) => variables[name] || (fallback ?? ''),
    );

/** `compose config` does not tell which files it has read. */
const findProjectFiles = (
  { list, last }: ParsedOptions,
  caller: Command,
): { folder: string; files: string[] } => {
  const directory = locate(caller, '.');
  if (directory === null) throw new Error(`its folder ${caller.directory} is not known`);
  const named = list('-f', '--file').map((file) => resolve(directory, file));
  const folder = resolve(directory, last('--project-directory') ?? dirname(named[0] ?? '.'));
  const variableFiles = list('--env-file').map((file) => resolve(directory, file));
  if (variableFiles.length === 0) variableFiles.push(join(folder, '.env'));
  const variables = {
    ...parseEnvironmentFile(variableFiles.map(readClientFile).join('\n')),
    ...caller.environment,
  };
  const listed = interpolate(variables['COMPOSE_FILE'] ?? '', variables).match(/[^:]+/g);
  const implied = (listed ?? defaultFiles).map((file) => resolve(folder, file));
  const sources = named.length > 0 ? named : implied;
  const envFiles = sources
    .flatMap(listEnvFiles)
    .map((file) => resolve(folder, interpolate(file, variables)));
  return { folder, files: [...variableFiles, ...sources, ...envFiles].filter(existsSync) };
};

/** @param call `program` is `docker compose` or the like, and `args` is what follows it. */
export const readCompose = async (
  call: { program: readonly string[]; args: readonly string[] },
  runtime: Runtime,
  findings: Findings,
): Promise<StartedContainers> => {
  const options = parseOptions(call.args, (name) => !globalSwitches.test(name));
  const [action = '', ...rest] = options.operands;
  if (action === 'run') throw new Error('only "compose up" and "compose start" are supported');
  if (!['up', 'start', 'restart'].includes(action)) return { containers: [], selectors: [] };
  const compose = [...call.program, ...call.args.slice(0, -options.operands.length)];
  const { folder, files } = findProjectFiles(options, runtime.caller);
  for (const file of files) findings.files.add(file);
  const wanted = rest.filter(
    (word, index) => !word.startsWith('-') && !upOptions.test(rest[index - 1] ?? ''),
  );
  // Naming a service turns its profile on, but only Compose 2 and later accept names here.
  const output =
    (await runtime.run([...compose, 'config', ...wanted])) ??
    (await runtime.run([...compose, 'config']));
  const model = parseYaml(project, output);
  if (model === undefined) throw new Error(`"${compose.join(' ')} config" fails in ${folder}`);
  const projectName =
    options.last('-p', '--project-name') ?? model.name ?? basename(folder).toLowerCase();

  const toMount = async ({ source, target, volume }: z.infer<typeof longMount>): Promise<Mount> => {
    if (source === undefined) return { target, source: null };
    if (/^[./]/.test(source)) return { target, source: resolve(folder, source) };
    const top = await runtime.locateVolume(
      model.volumes[source]?.name ?? `${projectName}_${source}`,
    );
    return { target, source: top && join(top, volume?.subpath ?? '') };
  };
  const containers: ContainerLaunch[] = [];
  for (const [name, settings] of Object.entries(model.services)) {
    const image = settings.image ?? `${projectName}-${name}`;
    const command = await runtime.describe({
      image,
      entrypoint: settings.entrypoint ?? undefined,
      args: settings.command ?? undefined,
      environment: settings.environment,
      directory: settings.working_dir,
      user: settings.user,
      mounts: await Promise.all(settings.volumes.map(toMount)),
    });
    const run = [...compose, 'run', '--rm', '--no-deps', '-T', '--entrypoint'];
    containers.push({
      image,
      network: settings.network_mode,
      command,
      toCommand: ([program = '', ...args]) =>
        toHostCommand(runtime.caller, [...run, program, name, ...args]),
    });
  }
  const selectors = wanted.length === 0 ? [''] : Object.keys(model.services);
  return { containers, selectors: selectors.map((name) => `${projectName}/${name}`) };
};
