import { BatonError, type ErrorCode, type ErrorParts } from '../errors.ts';

/** Errors in a file that a user wrote. Validation knows the field, and the reader knows its line. */

export type FieldPath = readonly PropertyKey[];

export class FieldError extends BatonError {
  /** From the root of the file. It may end in a field that the file lacks. */
  readonly path: FieldPath;

  constructor(code: ErrorCode, message: string, parts: ErrorParts & { readonly path: FieldPath }) {
    super(code, message, parts);
    this.path = parts.path;
  }
}

const copyError = (error: BatonError, message: string, path: FieldPath): FieldError =>
  new FieldError(error.code, message, {
    fix: error.fix,
    reason: error.reason,
    field: error.field,
    cause: error.cause,
    path,
  });

/**
 * Runs the checks of one part of a file, whose errors name their `field` relative to that part.
 * @param part.id starts each message. A `field` may start with it too.
 */
export const checkPart = <T>(
  { path, id }: { readonly path: FieldPath; readonly id?: string },
  check: () => T,
): T => {
  try {
    return check();
  } catch (error) {
    if (!(error instanceof BatonError) || error instanceof FieldError) throw error;
    const field = error.field?.split('.') ?? [];
    if (field[0] === id) field.shift();
    const prefix = id === undefined || error.message.startsWith(`${id}: `) ? '' : `${id}: `;
    throw copyError(error, `${prefix}${error.message}`, [...path, ...field]);
  }
};

/** `FILE:LINE:COLUMN`, which editors and terminals can open. */
export const formatPosition = (file: string, text: string, offset: number): string => {
  const lines = text.slice(0, offset).split('\n');
  return `${file}:${lines.length}:${String(lines.at(-1)).length + 1}`;
};

export const atPosition = (
  { file, text }: { readonly file: string; readonly text: string },
  offset: number,
  { code, message, fix, reason, field }: FieldError,
): BatonError =>
  new BatonError(code, `${formatPosition(file, text, offset)}: ${message}`, { fix, reason, field });

/**
 * Starts the message of a FieldError with its position in the file.
 * @param findOffset the offset of a field, or of its closest parent that the text has.
 */
export const withPositions = <T>(
  source: { readonly file: string; readonly text: string },
  findOffset: (path: FieldPath) => number,
  validate: () => T,
): T => {
  try {
    return validate();
  } catch (error) {
    if (!(error instanceof FieldError)) throw error;
    throw atPosition(source, findOffset(error.path), error);
  }
};

/** No valid file of Baton's comes close, and a parser's stack ends some thousand levels down. */
export const maxNesting = 64;
