/**
 * Compares two descriptions of one thing, as JSON Schema: what one build may write, and what
 * another one takes.
 */

export interface Shape {
  readonly type?: string | readonly string[];
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Shape>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: boolean | Shape;
  readonly items?: Shape;
  readonly oneOf?: readonly Shape[];
  readonly anyOf?: readonly Shape[];
  readonly pattern?: string;
  readonly [limit: string]: unknown;
}

const highest = ['maximum', 'maxLength', 'maxItems'] as const;
const lowest = ['minimum', 'minLength', 'minItems'] as const;

const waysOf = ({ oneOf, anyOf }: Shape): readonly Shape[] | undefined => oneOf ?? anyOf;
const wordsOf = (of: Shape): readonly unknown[] | undefined =>
  of.enum ?? ('const' in of ? [of.const] : undefined);

const limits = (written: Shape, taken: Shape): string[] => {
  const number = (of: Shape, limit: string, without: number): number =>
    typeof of[limit] === 'number' ? of[limit] : without;
  return [
    ...highest.filter((limit) => number(written, limit, Infinity) > number(taken, limit, Infinity)),
    ...lowest.filter(
      (limit) => number(written, limit, -Infinity) < number(taken, limit, -Infinity),
    ),
    ...(taken.pattern !== undefined &&
    written.pattern !== taken.pattern &&
    wordsOf(written) === undefined
      ? ['pattern']
      : []),
    ...(taken.type !== undefined &&
    wordsOf(written) === undefined &&
    String(written.type) !== String(taken.type)
      ? ['type']
      : []),
  ];
};

const fields = (written: Shape, taken: Shape, at: string): string[] => {
  const known = taken.properties ?? {};
  return Object.entries(written.properties ?? {}).flatMap(([name, one]) => {
    const field = at === '' ? name : `${at}.${name}`;
    const other = known[name];
    if (other === undefined) {
      return taken.additionalProperties === false ? [`${field}: the field`] : [];
    }
    const missing =
      taken.required?.includes(name) === true && written.required?.includes(name) !== true;
    return [...(missing ? [`${field}: it may be missing`] : []), ...wider(one, other, field)];
  });
};

/** Everything that `written` allows and `taken` does not, each by its place. */
export const wider = (written: Shape, taken: Shape, at = ''): string[] => {
  const ways = waysOf(written);
  if (ways) return ways.flatMap((way) => wider(way, taken, at));
  const others = waysOf(taken);
  if (others) {
    const [closest = []] = others
      .map((other) => wider(written, other, at))
      .sort((a, b) => a.length - b.length);
    return closest;
  }
  const known = wordsOf(taken);
  const words = wordsOf(written);
  const strange =
    known === undefined ? [] : (words ?? ['any word']).filter((word) => !known.includes(word));
  const gone = (taken.required ?? []).filter(
    (name) => written.properties !== undefined && !(name in written.properties),
  );
  return [
    ...strange.map((word) => `${at}: the word ${String(word)}`),
    ...(strange.length > 0 ? [] : limits(written, taken).map((limit) => `${at}: ${limit}`)),
    ...gone.map((name) => `${at === '' ? '' : `${at}.`}${name}: it is not written`),
    ...fields(written, taken, at),
    ...(written.items && taken.items ? wider(written.items, taken.items, `${at}[]`) : []),
    ...(typeof written.additionalProperties === 'object' &&
    typeof taken.additionalProperties === 'object'
      ? wider(written.additionalProperties, taken.additionalProperties, `${at}.*`)
      : []),
  ];
};
