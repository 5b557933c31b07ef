import { Document, isMap, isScalar, Pair, Scalar, YAMLMap, YAMLSeq } from 'yaml';
import type { Properties, Value } from './values.ts';

type Node = Scalar | YAMLMap | YAMLSeq;

/** A list or map goes on one line if its JSON is at most this long. */
const maxInlineLength = 110;

const shortForms =
  /^(?:Ref|Condition|Fn::(?:Sub|GetAtt|If|Equals|Not|And|Or|Join|Select|Split|FindInMap))$/;

const isList = (value: Value): value is readonly Value[] => Array.isArray(value);

/** Writes an intrinsic function as a tag, such as `!Ref Topic`. Returns null for other maps. */
const toShortForm = (name: string, argument: Value): Node | null => {
  if (!shortForms.test(name)) return null;
  const node = toNode(name === 'Fn::GetAtt' ? (argument as string[]).join('.') : argument);
  // A node can carry only one tag.
  if (node.tag !== undefined) return null;
  node.tag = `!${name.replace('Fn::', '')}`;
  return node;
};

const toMap = (properties: Properties): Node => {
  const entries = Object.entries(properties).filter(
    (entry): entry is [string, Value] => entry[1] !== undefined,
  );
  const [first] = entries;
  const shortForm = first && entries.length === 1 ? toShortForm(...first) : null;
  if (shortForm) return shortForm;
  const map = new YAMLMap();
  map.items = entries.map(([key, value]) => new Pair(new Scalar(key), toNode(value)));
  map.flow = JSON.stringify(properties).length <= maxInlineLength;
  return map;
};

const toScalar = (value: string | number | boolean): Scalar => {
  const scalar = new Scalar(value);
  // The SAM CLI's parser ends an unquoted value at a question mark if its list is on one line.
  if (typeof value === 'string' && /^[^\n]*\?[^\n]*$/.test(value)) scalar.type = 'QUOTE_SINGLE';
  return scalar;
};

const toNode = (value: Value): Node => {
  if (typeof value !== 'object') return toScalar(value);
  if (!isList(value)) return toMap(value);
  const list = new YAMLSeq();
  list.items = value.map(toNode);
  list.flow = JSON.stringify(value).length <= maxInlineLength;
  return list;
};

const separateKeys = (map: unknown): void => {
  if (!isMap(map)) return;
  for (const { key } of map.items.slice(1)) if (isScalar(key)) key.spaceBefore = true;
};

export interface Comment {
  /** The keys that lead to the entry above which the comment stands. */
  readonly path: readonly string[];
  readonly lines: readonly string[];
}

const addComment = (document: Document, { path, lines }: Comment): void => {
  const map = document.getIn(path.slice(0, -1));
  const keys = isMap(map) ? map.items.map(({ key }) => key).filter(isScalar) : [];
  const key = keys.find(({ value }) => value === path.at(-1));
  if (!key) throw new Error(`a comment is for ${path.join('.')}, which the template lacks`);
  key.commentBefore = lines.map((line) => ` ${line}`).join('\n');
  key.spaceBefore = key !== keys[0];
};

/** Formats a template without aliases, which CloudFormation does not support. */
export const toYaml = (template: Properties, comments: readonly Comment[] = []): string => {
  // CloudFormation reads YAML 1.1, where an unquoted OFF is a boolean and 2012-10-17 is a date.
  const document = new Document(toMap(template), { compat: 'yaml-1.1' });
  separateKeys(document.contents);
  separateKeys(document.get('Resources'));
  for (const comment of comments) addComment(document, comment);
  return document.toString({ lineWidth: 0, singleQuote: true });
};
