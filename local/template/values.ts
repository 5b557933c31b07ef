import {
  isTree,
  requireList,
  TemplateError,
  requireString,
  requireTree,
  type Tree,
} from './read.ts';

/** Intrinsic functions in properties and outputs. */

/**
 * What an expression in the template can reference. Each method returns a value or throws, so
 * nothing stays unresolved.
 */
export interface Environment {
  readonly ref: (path: string, name: string) => unknown;
  readonly attribute: (path: string, resource: string, attribute: string) => string;
  readonly holds: (path: string, condition: string) => boolean;
  readonly mapping: (path: string, map: string, top: string, second: string) => unknown;
  readonly include: (path: string, location: string) => unknown;
  readonly imported: (path: string, name: string) => string;
}

/** The value of AWS::NoValue, which removes the property or list item. */
export const noValue = Symbol('AWS::NoValue');

type Intrinsic = (env: Environment, path: string, argument: unknown) => unknown;

/** @throws TemplateError if the list has another length. */
export const exactly = (path: string, argument: unknown, length: number): readonly unknown[] => {
  const list = requireList(path, argument);
  if (list.length !== length) {
    throw new TemplateError(path, `expected ${length} arguments, found ${list.length}`);
  }
  return list;
};

const resolvedText = (env: Environment, path: string, raw: unknown): string =>
  requireString(path, evaluate(env, path, raw));

const sub: Intrinsic = (env, path, argument) => {
  const [text, rawOwn] = typeof argument === 'string' ? [argument, {}] : exactly(path, argument, 2);
  const own = requireTree(path, rawOwn);
  const used = new Set<string>();
  const substituted = requireString(path, text).replaceAll(
    /\$\{([^}]*)\}/g,
    (_all, inner: string) => {
      if (inner.startsWith('!')) return `\${${inner.slice(1)}}`;
      const name = inner.trim();
      used.add(name);
      if (name in own) return resolvedText(env, path, own[name]);
      const dot = name.indexOf('.');
      return dot < 0
        ? requireString(path, env.ref(path, name))
        : env.attribute(path, name.slice(0, dot), name.slice(dot + 1));
    },
  );
  const unused = Object.keys(own).find((name) => !used.has(name));
  if (unused !== undefined)
    throw new TemplateError(path, `${unused} is given to Fn::Sub and not used`);
  return substituted;
};

const intrinsics: Readonly<Record<string, Intrinsic>> = {
  Ref: (env, path, argument) => env.ref(path, requireString(path, argument)),
  'Fn::GetAtt': (env, path, argument) => {
    const [resource, attribute] = exactly(path, argument, 2);
    return env.attribute(path, requireString(path, resource), requireString(path, attribute));
  },
  'Fn::Sub': sub,
  'Fn::If': (env, path, argument) => {
    const [condition, whenTrue, whenFalse] = exactly(path, argument, 3);
    return evaluate(
      env,
      path,
      env.holds(path, requireString(path, condition)) ? whenTrue : whenFalse,
    );
  },
  'Fn::Join': (env, path, argument) => {
    const [delimiter, list] = exactly(path, argument, 2);
    const parts = requireList(path, evaluate(env, path, list));
    return parts.map((part) => requireString(path, part)).join(requireString(path, delimiter));
  },
  'Fn::Split': (env, path, argument) => {
    const [delimiter, text] = exactly(path, argument, 2);
    return resolvedText(env, path, text).split(requireString(path, delimiter));
  },
  'Fn::Select': (env, path, argument) => {
    const [rawIndex, list] = exactly(path, argument, 2);
    const selected = requireList(path, evaluate(env, path, list))[
      Number(evaluate(env, path, rawIndex))
    ];
    if (selected === undefined)
      throw new TemplateError(path, 'Fn::Select finds nothing at this index');
    return selected;
  },
  'Fn::FindInMap': (env, path, argument) => {
    const [map, top, second] = exactly(path, argument, 3).map((item) =>
      resolvedText(env, path, item),
    );
    return env.mapping(path, map as string, top as string, second as string);
  },
  'Fn::ImportValue': (env, path, argument) => env.imported(path, resolvedText(env, path, argument)),
  'Fn::Base64': (env, path, argument) =>
    Buffer.from(resolvedText(env, path, argument)).toString('base64'),
};

const included = (env: Environment, path: string, transform: unknown): Tree => {
  const { Name: name, Parameters: parameters } = requireTree(path, transform);
  if (name !== 'AWS::Include') throw new TemplateError(path, `unknown transform ${String(name)}`);
  return requireTree(
    path,
    env.include(path, requireString(path, requireTree(path, parameters)['Location'])),
  );
};

const isIntrinsic = (key: string): boolean => key === 'Ref' || key.startsWith('Fn::');

const evaluateTree = (env: Environment, path: string, raw: Tree): unknown => {
  const keys = Object.keys(raw);
  const [only] = keys;
  const intrinsic = keys.length === 1 && only !== undefined ? intrinsics[only] : undefined;
  if (intrinsic && only !== undefined) return intrinsic(env, path, raw[only]);
  const { 'Fn::Transform': transform, ...rest } = raw;
  const unknownKey = Object.keys(rest).find(isIntrinsic);
  if (unknownKey !== undefined) {
    throw new TemplateError(
      path,
      keys.length === 1
        ? `unknown function ${unknownKey}`
        : `${unknownKey} stands beside other keys`,
    );
  }
  const merged = transform === undefined ? rest : { ...included(env, path, transform), ...rest };
  const entries = Object.entries(merged).map(
    ([key, value]) => [key, evaluate(env, `${path}.${key}`, value)] as const,
  );
  return Object.fromEntries(entries.filter(([, value]) => value !== noValue));
};

export const evaluate = (env: Environment, path: string, raw: unknown): unknown => {
  if (Array.isArray(raw)) {
    return raw
      .map((item, index) => evaluate(env, `${path}[${index}]`, item))
      .filter((item) => item !== noValue);
  }
  if (isTree(raw)) return evaluateTree(env, path, raw);
  if (typeof raw === 'string' && raw.includes('${AWS::')) {
    throw new TemplateError(path, `${raw.slice(0, 60)} needs Fn::Sub`);
  }
  return raw;
};
