import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { loadDeployment, type Bundle } from '../../local/deployment.ts';
import { templateFile } from './built.ts';
import { bundleFunctions } from './bundle.ts';

/** A function cannot run code that is not in its bundle, whatever its role allows. */

let dir = '';
let bundles: Bundle[] = [];
const bundlesContaining = (text: string): string[] =>
  bundles.filter(({ file }) => readFileSync(file, 'utf8').includes(text)).map(({ name }) => name);

beforeAll(async () => {
  dir = mkdtempSync(join(tmpdir(), 'bundles-'));
  bundles = await bundleFunctions(loadDeployment(templateFile, {}).functions, dir);
});
afterAll(() => {
  rmSync(dir, { recursive: true, force: true });
});

test("no bundle contains zod's other locales, because a namespace import lets esbuild drop unused code", () => {
  const listSources = ({ file }: Bundle): readonly string[] =>
    (JSON.parse(readFileSync(`${file}.map`, 'utf8')) as { sources: string[] }).sources;
  expect(
    bundles.flatMap((bundle) =>
      listSources(bundle).filter((source) => /zod\/v4\/locales\/(?!en\.|index\.)/.test(source)),
    ),
  ).toEqual([]);
});

test('only the function that records decisions can resume an execution', () => {
  expect(bundlesContaining('SendTaskSuccess')).toEqual(['baton-answer']);
});
