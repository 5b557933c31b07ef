import { readFileSync } from 'node:fs';
import { join } from 'node:path';

/**
 * Each SSM document ends with its script from infra/scripts/. A node has none of those files, so
 * one that a script sources is written in its place.
 */

export const documentNames = ['fence', 'inspect', 'install', 'rejoin'] as const;
type DocumentName = (typeof documentNames)[number];

const root = join(import.meta.dirname, '..', '..');
const scriptStart = '      runCommand:\n        - |\n';
const scriptIndent = ' '.repeat(10);

export const getDocumentFile = (name: DocumentName): string =>
  join(root, 'infra', 'documents', `${name}.yaml`);

export const readScript = (path: string): string =>
  readFileSync(join(root, path), 'utf8').replace(/^\. (infra\/\S+)\n/gm, (_, sourced: string) =>
    readScript(sourced).replace(/^(#.*\n)+\n/, ''),
  );

/** Keeps the document's description and parameters, which are edited in the YAML file. */
export const renderDocument = (name: DocumentName): string => {
  const file = getDocumentFile(name);
  const [head, ...scripts] = readFileSync(file, 'utf8').split(scriptStart);
  if (scripts.length !== 1) throw new Error(`${file} must end with exactly one runCommand`);
  const script = readScript(`infra/scripts/${name}.sh`).replace(/^(?=.)/gm, scriptIndent);
  return `${head}${scriptStart}${script}`;
};
