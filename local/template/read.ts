import { readFileSync } from 'node:fs';
import { isAlias, isMap, isScalar, isSeq, parseDocument, type Node, type Scalar } from 'yaml';

/**
 * Reads YAML as CloudFormation does. Short forms are expanded, and anything that CloudFormation
 * would read differently from YAML 1.2 is rejected.
 */

/** An invalid template, with the location of the problem. */
export class TemplateError extends Error {
  constructor(path: string, reason: string) {
    super(`${path}: ${reason}`);
    this.name = 'TemplateError';
  }
}

export type Tree = Readonly<Record<string, unknown>>;

const shortForms: readonly string[] = [
  'Sub',
  'GetAtt',
  'If',
  'Equals',
  'Not',
  'And',
  'Or',
  'Join',
  'Select',
  'Split',
  'FindInMap',
  'ImportValue',
  'Base64',
];

const parseGetAtt = (path: string, value: unknown): unknown => {
  if (typeof value !== 'string') return value;
  const dot = value.indexOf('.');
  if (dot < 1 || dot === value.length - 1) {
    throw new TemplateError(path, `!GetAtt ${value} is not RESOURCE.ATTRIBUTE`);
  }
  return [value.slice(0, dot), value.slice(dot + 1)];
};

const longForm = (path: string, tag: string, value: unknown): unknown => {
  const name = tag.slice(1);
  if (name === 'Ref' || name === 'Condition') return { [name]: value };
  if (!tag.startsWith('!') || !shortForms.includes(name)) {
    throw new TemplateError(path, `unknown tag ${tag}`);
  }
  return { [`Fn::${name}`]: name === 'GetAtt' ? parseGetAtt(path, value) : value };
};

const standardTag = /^tag:yaml\.org,2002:(str|int|float|bool|null|map|seq)$/;
/**
 * CloudFormation reads YAML 1.1, which treats the first pattern as booleans and the second as octal
 * numbers.
 */
const ambiguousScalars = [/^(y|n|yes|no|on|off)$/i, /^[-+]?0[0-9_]+$/];

const readScalar = (path: string, node: Scalar): unknown => {
  const plain = node.type === 'PLAIN';
  if (plain && ambiguousScalars.some((form) => form.test(node.source ?? ''))) {
    throw new TemplateError(path, `${node.source} must be quoted`);
  }
  return node.value;
};

const collect = (path: string, node: Node | null, tags: boolean): unknown => {
  if (node === null) return null;
  if (isAlias(node)) throw new TemplateError(path, 'CloudFormation knows no aliases');
  const { tag } = node as { tag?: string };
  const inner = ((): unknown => {
    if (isScalar(node)) return readScalar(path, node);
    if (isSeq(node)) {
      return node.items.map((item, index) =>
        collect(`${path}[${index}]`, item as Node | null, tags),
      );
    }
    if (!isMap(node)) throw new TemplateError(path, 'neither a value, a list nor a map');
    return Object.fromEntries(
      node.items.map(({ key, value }) => {
        const name = isScalar(key) && typeof key.value === 'string' ? key.value : '';
        if (name === '' || name === '<<') throw new TemplateError(path, 'every key must be a word');
        return [name, collect(path === '' ? name : `${path}.${name}`, value as Node | null, tags)];
      }),
    );
  })();
  if (tag === undefined || standardTag.test(tag)) return inner;
  if (!tags) throw new TemplateError(path, `${tag}: an included file may hold no short forms`);
  return longForm(path, tag, inner);
};

/**
 * Parses the text into plain values. `tags` is false for an included file, where CloudFormation
 * does not allow short forms.
 */
export const readYaml = (text: string, options: { readonly tags: boolean }): unknown => {
  const document = parseDocument(text, { version: '1.2', merge: false, uniqueKeys: true });
  const [error] = document.errors;
  if (error) throw new TemplateError('yaml', error.message.split('\n')[0] ?? '');
  const warning = document.warnings.find(({ code }) => code !== 'TAG_RESOLVE_FAILED');
  if (warning) throw new TemplateError('yaml', warning.message.split('\n')[0] ?? '');
  return collect('', document.contents, options.tags);
};

export const readYamlFile = (file: string, options: { readonly tags: boolean }): unknown => {
  let text: string;
  try {
    text = readFileSync(file, 'utf8');
  } catch {
    throw new TemplateError(file, 'there is no such file');
  }
  return readYaml(text, options);
};

export const isTree = (value: unknown): value is Tree =>
  typeof value === 'object' && value !== null && !Array.isArray(value);

/** @throws TemplateError if it is not a map. */
export const requireTree = (path: string, value: unknown): Tree => {
  if (!isTree(value)) throw new TemplateError(path, 'expected a map');
  return value;
};

export const requireList = (path: string, value: unknown): readonly unknown[] => {
  if (!Array.isArray(value)) throw new TemplateError(path, 'expected a list');
  return value as unknown[];
};

export const requireString = (path: string, value: unknown): string => {
  if (typeof value !== 'string') throw new TemplateError(path, 'expected a text');
  return value;
};

/** @throws TemplateError that names the first unknown key. */
export const onlyKeys = (path: string, value: Tree, known: readonly string[]): void => {
  const unknownKey = Object.keys(value).find((key) => !known.includes(key));
  if (unknownKey !== undefined) throw new TemplateError(path, `unknown key ${unknownKey}`);
};
