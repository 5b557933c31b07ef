import { BatonError, type ErrorCode } from '../errors.ts';
import {
  atPosition,
  formatPosition,
  maxNesting,
  withPositions,
  type FieldError,
  type FieldPath,
} from './field-error.ts';

/**
 * Reads a JSON file that a user wrote. JSON.parse decides what is valid. Its errors often have no
 * position and quote the text, so a scanner finds the position and the cause after an error.
 */

const space = /[ \t\r\n]*/y;
const scalar = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?(?![\w.])|(?:true|false|null)\b/y;
/** A string up to its closing quote, or up to the first character that it may not contain. */
const stringStart = /"(?:[ !#-[\]-\uffff]|\\["\\/bfnrt]|\\u[\da-fA-F]{4})*/y;

class SyntaxProblem extends Error {
  readonly offset: number;
  readonly fix: string;

  constructor(offset: number, message: string, fix: string) {
    super(message);
    this.offset = offset;
    this.fix = fix;
  }
}

const knownMistakes: readonly (readonly [RegExp, string, string])[] = [
  [/^$/, 'the file ends too early', 'Close every { and [, or copy the whole file again.'],
  [/^[/#]/, 'JSON has no comments', 'Remove the comment.'],
  [/^`/, 'this is a Markdown code fence', 'Remove the lines with ```.'],
  [/^'/, 'JSON has no single quotes', 'Use straight double quotes (").'],
  [/^[“”„‘’«»]/, 'this is a typographic quote', 'Use straight double quotes (").'],
  [/^[\p{C}\p{Z}]/u, 'this is a no-break space or an invisible character', 'Type the line again.'],
];

class Scanner {
  readonly #text: string;
  readonly #visit: (path: FieldPath, offset: number) => void;
  #offset = 0;

  constructor(text: string, visit: (path: FieldPath, offset: number) => void) {
    this.#text = text;
    this.#visit = visit;
  }

  /** @throws SyntaxProblem. */
  scan(): void {
    this.#scanValue([]);
    if (this.#peek() !== '') throw this.#unexpected('the end of the file');
  }

  #match(pattern: RegExp): string {
    pattern.lastIndex = this.#offset;
    const [found = ''] = pattern.exec(this.#text) ?? [];
    this.#offset += found.length;
    return found;
  }

  #peek(): string {
    this.#match(space);
    return this.#text.charAt(this.#offset);
  }

  #take(character: string): boolean {
    if (this.#peek() !== character) return false;
    this.#offset += 1;
    return true;
  }

  #unexpected(expected: string): SyntaxProblem {
    const next = this.#peek();
    const [, message = `expected ${expected}`, fix = 'Fix the value, and run the command again.'] =
      knownMistakes.find(([pattern]) => pattern.test(next)) ?? [];
    return new SyntaxProblem(this.#offset, message, fix);
  }

  #scanString(): string {
    const start = this.#match(stringStart);
    const next = this.#text.charAt(this.#offset);
    if (next === '\\') {
      throw new SyntaxProblem(
        this.#offset,
        'this backslash does not start a valid escape',
        'Write it twice.',
      );
    }
    if (next !== '"') {
      const message = next === '\t' ? 'a string contains a tab' : 'a string has no closing quote';
      throw new SyntaxProblem(this.#offset, message, 'Keep it on one line, in straight quotes.');
    }
    this.#offset += 1;
    return JSON.parse(`${start}"`) as string;
  }

  #scanItems(end: string, scanItem: (index: number) => void): void {
    if (this.#take(end)) return;
    for (let index = 0; ; index += 1) {
      scanItem(index);
      if (this.#take(end)) return;
      const comma = this.#offset;
      if (!this.#take(',')) throw this.#unexpected(`a comma or ${end}`);
      if (this.#peek() === end) {
        throw new SyntaxProblem(comma, `JSON allows no comma before ${end}`, 'Remove the comma.');
      }
    }
  }

  #scanField(path: FieldPath): void {
    if (this.#peek() !== '"') throw this.#unexpected('the name of a field in double quotes');
    const start = this.#offset;
    const fieldPath = [...path, this.#scanString()];
    this.#visit(fieldPath, start);
    if (!this.#take(':')) throw this.#unexpected('a colon');
    this.#scanValue(fieldPath);
  }

  #scanValue(path: FieldPath): void {
    const next = this.#peek();
    if (path.length > maxNesting) {
      const message = `it is nested more than ${maxNesting} levels deep`;
      throw new SyntaxProblem(this.#offset, message, 'Check that this is the right file.');
    }
    if (next === '"') this.#scanString();
    else if (this.#take('{')) {
      this.#scanItems('}', () => {
        this.#scanField(path);
      });
    } else if (this.#take('[')) {
      this.#scanItems(']', (index) => {
        this.#visit([...path, index], this.#offset);
        this.#scanValue([...path, index]);
      });
    } else if (this.#match(scalar) === '') throw this.#unexpected('a value; text needs quotes');
  }
}

interface JsonSource {
  readonly file: string;
  readonly text: string;
  /** The code of a syntax error, and its `field`. */
  readonly code: ErrorCode;
  readonly field?: string;
}

const scan = (source: JsonSource, visit: (path: FieldPath, offset: number) => void): void => {
  const { file, text, code, field } = source;
  try {
    new Scanner(text, visit).scan();
  } catch (error) {
    if (!(error instanceof SyntaxProblem)) throw error;
    const message = `${formatPosition(file, text, error.offset)}: invalid JSON: ${error.message}`;
    throw new BatonError(code, message, { field, fix: error.fix });
  }
};

/** Of a repeated field, JSON.parse keeps the last, and so does this. */
const findOffset = (source: JsonSource, wanted: FieldPath): number => {
  let found = 0;
  scan(source, (path, offset) => {
    if (path.every((key, depth) => String(key) === String(wanted[depth]))) found = offset;
  });
  return found;
};

/** Starts the message with the file, line and column of the field, or of its closest parent. */
export const placeInJson = (source: JsonSource, error: FieldError): BatonError =>
  atPosition(source, findOffset(source, error.path), error);

const parseJson = (source: JsonSource): unknown => {
  try {
    return JSON.parse(source.text);
  } catch {
    // The library's error is dropped, because it quotes the text. The scanner throws a better one.
    scan(source, () => undefined);
    throw new BatonError(source.code, `${source.file} is not JSON`, {
      field: source.field,
      fix: 'Check that this is the right file.',
    });
  }
};

/** @throws BatonError, which starts with the file, line and column if `validate` names a field. */
export const readJson = <T>(source: JsonSource, validate: (value: unknown) => T): T => {
  const value = parseJson(source);
  return withPositions(
    source,
    (path) => findOffset(source, path),
    () => validate(value),
  );
};
