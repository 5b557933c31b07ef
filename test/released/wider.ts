/** Compares two JSON Schemas: what one build may write, and what another build accepts. */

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

const upperLimits = ['maximum', 'maxLength', 'maxItems'] as const;
const lowerLimits = ['minimum', 'minLength', 'minItems'] as const;

const getAlternatives = ({ oneOf, anyOf }: Shape): readonly Shape[] | undefined => oneOf ?? anyOf;
const getEnumValues = (shape: Shape): readonly unknown[] | undefined =>
  shape.enum ?? ('const' in shape ? [shape.const] : undefined);

const limits = (written: Shape, accepted: Shape): string[] => {
  const number = (shape: Shape, limit: string, without: number): number =>
    typeof shape[limit] === 'number' ? shape[limit] : without;
  return [
    ...upperLimits.filter(
      (limit) => number(written, limit, Infinity) > number(accepted, limit, Infinity),
    ),
    ...lowerLimits.filter(
      (limit) => number(written, limit, -Infinity) < number(accepted, limit, -Infinity),
    ),
    ...(accepted.pattern !== undefined &&
    written.pattern !== accepted.pattern &&
    getEnumValues(written) === undefined
      ? ['pattern']
      : []),
    ...(accepted.type !== undefined &&
    getEnumValues(written) === undefined &&
    String(written.type) !== String(accepted.type)
      ? ['type']
      : []),
  ];
};

const fields = (written: Shape, accepted: Shape, at: string): string[] => {
  const known = accepted.properties ?? {};
  return Object.entries(written.properties ?? {}).flatMap(([name, shape]) => {
    const field = at === '' ? name : `${at}.${name}`;
    const other = known[name];
    if (other === undefined) {
      return accepted.additionalProperties === false ? [`${field}: the field`] : [];
    }
    const missing =
      accepted.required?.includes(name) === true && written.required?.includes(name) !== true;
    return [
      ...(missing ? [`${field}: it may be missing`] : []),
      ...findWidenings(shape, other, field),
    ];
  });
};

/** Lists everything that `written` allows and `accepted` does not, each with its path. */
export const findWidenings = (written: Shape, accepted: Shape, at = ''): string[] => {
  const ways = getAlternatives(written);
  if (ways) return ways.flatMap((way) => findWidenings(way, accepted, at));
  const others = getAlternatives(accepted);
  if (others) {
    const [closest = []] = others
      .map((other) => findWidenings(written, other, at))
      .sort((a, b) => a.length - b.length);
    return closest;
  }
  const known = getEnumValues(accepted);
  const values = getEnumValues(written);
  const unknownValues =
    known === undefined ? [] : (values ?? ['any word']).filter((value) => !known.includes(value));
  const gone = (accepted.required ?? []).filter(
    (name) => written.properties !== undefined && !(name in written.properties),
  );
  return [
    ...unknownValues.map((value) => `${at}: the word ${String(value)}`),
    ...(unknownValues.length > 0
      ? []
      : limits(written, accepted).map((limit) => `${at}: ${limit}`)),
    ...gone.map((name) => `${at === '' ? '' : `${at}.`}${name}: it is not written`),
    ...fields(written, accepted, at),
    ...(written.items && accepted.items
      ? findWidenings(written.items, accepted.items, `${at}[]`)
      : []),
    ...(typeof written.additionalProperties === 'object' &&
    typeof accepted.additionalProperties === 'object'
      ? findWidenings(written.additionalProperties, accepted.additionalProperties, `${at}.*`)
      : []),
  ];
};
