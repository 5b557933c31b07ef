/**
 * Maps equal parts of states to the same short code, so that a state is encoded in a few
 * characters.
 */
export class Interned<P> {
  readonly #codes = new Map<string, string>();
  readonly #serialize: (part: P) => string;

  constructor(serialize: (part: P) => string) {
    this.#serialize = serialize;
  }

  /** Two characters that identify this part and every equal one. */
  code(part: P): string {
    const text = this.#serialize(part);
    let code = this.#codes.get(text);
    if (code === undefined) {
      const number = this.#codes.size;
      code = String.fromCharCode(number & 0x7fff, number >> 15);
      this.#codes.set(text, code);
    }
    return code;
  }
}

/**
 * Caches the codes of one state's parts, so that only the changed parts of its successors are
 * serialized again.
 */
export class Codes<P> {
  readonly #interned: Interned<P>;
  #parts: readonly P[] = [];
  #known: string[] = [];

  constructor(serialize: (part: P) => string) {
    this.#interned = new Interned(serialize);
  }

  base(parts: readonly P[]): void {
    this.#parts = parts;
    this.#known = parts.map((part) => this.#interned.code(part));
  }

  of(parts: readonly P[]): string {
    let encoded = '';
    for (const [index, part] of parts.entries()) {
      encoded +=
        part === this.#parts[index] ? (this.#known[index] ?? '') : this.#interned.code(part);
    }
    return encoded;
  }
}

export const replaceAt = <T>(list: readonly T[], index: number, value: T): T[] =>
  list.map((item, position) => (position === index ? value : item));

/** Calls `compute` once for each object. */
export const memoize = <P extends object, R>(compute: (part: P) => R): ((part: P) => R) => {
  const cache = new WeakMap<P, R>();
  return (part) => {
    const result = cache.get(part) ?? compute(part);
    cache.set(part, result);
    return result;
  };
};
