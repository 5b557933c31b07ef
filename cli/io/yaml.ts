import { isAlias, isMap, isNode, isScalar, isSeq, type Document } from 'yaml';
import { formatPosition, withPositions, type FieldPath } from '../../core/config/field-error.ts';
import { BatonError } from '../../core/errors.ts';
import { readTextFile } from '../../adapters/os/text-file.ts';
import { composeDocument, findPasteProblem, YamlProblem } from './yaml-syntax.ts';

/** Reads validators.yaml and other YAML from users. Every error names its file, line and column. */

/** Room for 100,000 Ethereum keys. */
const maxFileBytes = 16_000_000;

/** @throws BatonError ConfigInvalid when the file cannot be read. */
export const readValidatorsText = async (file: string): Promise<string> =>
  readTextFile(file, {
    field: 'FILE',
    maxBytes: 2 * maxFileBytes,
    code: 'ConfigInvalid',
    fix: 'Give the path of validators.yaml, or write one: baton init',
  });

const syntaxError = (text: string, file: string, problem: YamlProblem): BatonError => {
  const position = formatPosition(file, text, problem.offset);
  return new BatonError(
    'ConfigInvalid',
    `${position}: ${problem.isSyntax ? 'invalid YAML: ' : ''}${problem.message}`,
    {
      fix: problem.fix,
    },
  );
};

/**
 * Keeps the comments, so that the file can be edited and written back.
 * @throws BatonError ConfigInvalid if the text is not YAML, or exceeds a limit.
 */
export const parseYamlDocument = (text: string, file: string): Document => {
  if (text.length > maxFileBytes) {
    throw new BatonError(
      'ConfigInvalid',
      `${file} has ${text.length} characters, at most ${maxFileBytes} are read`,
      { fix: 'Check that this is the right file. If it is, split it.' },
    );
  }
  try {
    return composeDocument(text);
  } catch (error) {
    if (!(error instanceof YamlProblem)) throw error;
    throw syntaxError(text, file, findPasteProblem(text) ?? error);
  }
};

/** The offset of a field, or of its closest parent. A field in an alias is found at its anchor. */
const findOffset = (document: Document, path: FieldPath): number => {
  let node: unknown = document.contents;
  let offset = document.contents?.range?.[0] ?? 0;
  for (const key of path.map(String)) {
    const parent = isAlias(node) ? node.resolve(document) : node;
    const pair = isMap(parent)
      ? parent.items.find((item) => isScalar(item.key) && String(item.key.value) === key)
      : undefined;
    node = isSeq(parent) ? parent.items[Number(key)] : pair?.value;
    const start = pair?.key ?? node;
    if (!isNode(start)) break;
    offset = start.range?.[0] ?? offset;
  }
  return offset;
};

const toValue = (document: Document, file: string): unknown => {
  try {
    return document.toJS({ maxAliasCount: -1 });
  } catch (cause) {
    throw new BatonError('ConfigInvalid', `${file}: invalid YAML: ${(cause as Error).message}`, {
      cause,
      fix: 'After "<<:", name the anchor of a section.',
    });
  }
};

/** @throws BatonError, which starts with the file, line and column if `validate` names a field. */
export const readYaml = <T>(text: string, file: string, validate: (value: unknown) => T): T => {
  const document = parseYamlDocument(text, file);
  try {
    return withPositions(
      { file, text },
      (path) => findOffset(document, path),
      () => validate(toValue(document, file)),
    );
  } catch (error) {
    const problem = error instanceof BatonError ? findPasteProblem(text) : undefined;
    throw problem ? syntaxError(text, file, problem) : error;
  }
};

/** @throws BatonError ConfigInvalid if the text is not YAML, or exceeds a limit. */
export const parseYaml = (text: string, file: string): unknown =>
  readYaml(text, file, (value) => value);

/**
 * The position of a validator in a valid file, or -1. The parsed file lists those without nodes
 * separately, so its positions differ.
 */
export const findEntryIndex = (text: string, file: string, validator: string): number =>
  (parseYaml(text, file) as { validators: { id: string }[] }).validators.findIndex(
    ({ id }) => id === validator,
  );
