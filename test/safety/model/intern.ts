export type Field = string | number | boolean | null | undefined;

/** A node of a prefix tree over lists of fields. */
interface Prefix {
  readonly id: number;
  /** Most prefixes have one continuation, which needs no map. */
  firstField: Field;
  first: Prefix | null;
  others: Map<Field, Prefix> | null;
}

/**
 * Numbers the parts of states: two parts get the same number exactly if their fields are equal.
 * Walking a tree is several times faster than joining the fields to a string and hashing that.
 */
export const intern = <P>(getFields: (part: P) => readonly Field[]): ((part: P) => number) => {
  let count = 0;
  const createPrefix = (): Prefix => ({ id: count++, firstField: null, first: null, others: null });
  const extend = (prefix: Prefix, field: Field): Prefix => {
    if (prefix.first === null) [prefix.firstField, prefix.first] = [field, createPrefix()];
    if (prefix.firstField === field) return prefix.first;
    prefix.others ??= new Map();
    const known = prefix.others.get(field);
    if (known) return known;
    const created = createPrefix();
    prefix.others.set(field, created);
    return created;
  };
  const root = createPrefix();
  return (part) => {
    let prefix = root;
    for (const field of getFields(part)) prefix = extend(prefix, field);
    return prefix.id;
  };
};

/**
 * Encodes each part in two characters. It caches the codes of one state's parts, so that only the
 * changed parts of its successors are numbered again.
 */
export class Codes<P> {
  readonly #getId: (part: P) => number;
  #parts: readonly P[] = [];
  #known: string[] = [];

  constructor(getId: (part: P) => number) {
    this.#getId = getId;
  }

  base(parts: readonly P[]): void {
    this.#known = parts.map((part, index) => this.#encode(part, index));
    this.#parts = parts;
  }

  of(parts: readonly P[]): string {
    return parts.reduce((encoded, part, index) => encoded + this.#encode(part, index), '');
  }

  #encode(part: P, index: number): string {
    if (part === this.#parts[index]) return this.#known[index] ?? '';
    const id = this.#getId(part);
    return String.fromCharCode(id & 0x7fff, id >> 15);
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
