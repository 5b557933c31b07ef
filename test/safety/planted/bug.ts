import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Property } from '../sim/checks/violations.ts';

/** A planted bug is a plausible mistake, written as a patch to the real code. */
export interface Bug {
  readonly name: string;
  /** The mistake, in one sentence. */
  readonly story: string;
  /** Only a violation of this property catches it. The default is safety. */
  readonly violates?: Property;
  readonly edits: readonly Edit[];
  /** Tried in order, until one catches the bug. */
  readonly catchers: readonly Catcher[];
}

export interface Edit {
  readonly file: string;
  /** Must occur once, unless `nth` is set. In TypeScript, line breaks and trailing commas may differ. */
  readonly find: string;
  readonly replace: string;
  /** Which occurrence to replace, counted from 1, and how many there are. */
  readonly nth?: readonly [position: number, total: number];
}

/** A search that must fail with the bug, and pass without it. */
export type Catcher =
  | {
      readonly kind: 'explore';
      readonly scope: string;
      readonly quick: boolean;
      readonly maxStates?: number | undefined;
    }
  | { readonly kind: 'sim'; readonly args: readonly string[] };

export const edit = (file: string, find: string, replace: string, nth?: Edit['nth']): Edit => ({
  file,
  find,
  replace,
  ...(nth && { nth }),
});

/** A scope of `npm run explore -- --quick`. */
export const quick = (scope: string): Catcher => ({ kind: 'explore', scope, quick: true });
/** A scope of `npm run explore`. */
export const full = (scope: string, maxStates?: number): Catcher => ({
  kind: 'explore',
  scope,
  quick: false,
  maxStates,
});
export const sim = (...args: string[]): Catcher => ({ kind: 'sim', args });

export const exploreArgs = (catcher: Extract<Catcher, { kind: 'explore' }>): string[] => [
  ...(catcher.quick ? ['--quick'] : []),
  '--safety',
  '--scope',
  catcher.scope,
  ...(catcher.maxStates === undefined ? [] : ['--most', String(catcher.maxStates)]),
];

const quoteArg = (arg: string): string => (/[^\w-]/.test(arg) ? `'${arg}'` : arg);

/** The command that runs a catcher by hand. */
export const formatCommand = (catcher: Catcher): string => {
  switch (catcher.kind) {
    case 'explore':
      return `npm run explore -- ${exploreArgs(catcher).join(' ')}`;
    case 'sim':
      return `npm run sim -- ${catcher.args.map(quoteArg).join(' ')}`;
  }
};

const escapeRegExp = (text: string): string => text.replaceAll(/[.*+?^${}()|[\]\\]/g, '\\$&');

/** A pattern that matches an excerpt of code however the formatter has broken its lines. */
const toLayoutPattern = (excerpt: string): string => {
  const tokens = excerpt.replaceAll(/,(\s*[)\]}])/g, '$1').match(/\w+|\S/g) ?? [];
  const trailingComma = '(?:,\\s*)?';
  return tokens
    .map(
      (token, index) =>
        (index > 0 && ')]}'.includes(token) ? trailingComma : '') + escapeRegExp(token),
    )
    .join('\\s*');
};

/** @throws Error unless the excerpt occurs exactly as often as the edit expects. */
export const applyEdit = (text: string, { file, find, replace, nth }: Edit): string => {
  const [position, total] = nth ?? [1, 1];
  let matches = [...text.matchAll(new RegExp(escapeRegExp(find), 'g'))];
  if (matches.length < total && file.endsWith('.ts')) {
    matches = [...text.matchAll(new RegExp(toLayoutPattern(find), 'g'))];
  }
  const match = matches[position - 1];
  if (matches.length !== total || !match) {
    throw new Error(`${file}: "${find.slice(0, 80)}" occurs ${matches.length} times, not ${total}`);
  }
  return text.slice(0, match.index) + replace + text.slice(match.index + match[0].length);
};

/** Returns each affected file before and after its edits, which apply in order. Writes nothing. */
export const applyEdits = (
  edits: readonly Edit[],
  root: string,
): { file: string; before: string; after: string }[] =>
  [...Map.groupBy(edits, ({ file }) => file)].map(([file, fileEdits]) => {
    const before = readFileSync(join(root, file), 'utf8');
    return { file, before, after: fileEdits.reduce(applyEdit, before) };
  });

/** Writes the edits into the copy at `root`. Returns a function that reverts them. */
export const plant = (edits: readonly Edit[], root: string): (() => void) => {
  const patches = applyEdits(edits, root);
  for (const { file, after } of patches) writeFileSync(join(root, file), after);
  return () => {
    for (const { file, before } of patches) writeFileSync(join(root, file), before);
  };
};
