import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';
import { root } from '../../../adapters/os/installation.ts';
import { readPath } from '../../../core/parse.ts';
import { loadTemplate, smallTemplates } from './ejected.ts';

const folder = join(root, 'infra');

test.each(smallTemplates)(
  'CreateStack takes %s: at most 51,200 bytes, all of them ASCII',
  (name) => {
    const body = loadTemplate(folder, name);
    expect(Buffer.byteLength(body)).toBeLessThanOrEqual(51_200);
    expect(body).not.toMatch(/[^\n -~]/);
  },
);

/** The document's script as bash has parsed it. Nothing runs. */
const parseScript = (document: unknown) => {
  const { mainSteps } = document as { mainSteps: [{ inputs: { runCommand: string[] } }] };
  const input = `script() {\n${mainSteps[0].inputs.runCommand.join('\n')}\n}; declare -f script`;
  return execFileSync('bash', { input, encoding: 'utf8' });
};

test.each([
  ['fence', 'reach', 'FenceDocument'],
  ['rejoin', 'documents', 'RejoinDocument'],
  ['inspect', 'documents', 'InspectDocument'],
  ['install', 'machines', 'InstallDocument'],
] as const)('inlining %s changes none of its commands', (name, template, id) => {
  const tree: unknown = parse(loadTemplate(folder, template), { logLevel: 'error' });
  const source: unknown = parse(readFileSync(join(folder, 'documents', `${name}.yaml`), 'utf8'));
  expect(parseScript(readPath(tree, ['Resources', id, 'Properties', 'Content']))).toBe(
    parseScript(source),
  );
});
