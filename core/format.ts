/** Formats durations, counts and lists for messages. */

/** Such as `42 s`, `1 min 20 s` or `3 h 5 min`. */
export const formatDuration = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1_000));
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3_600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'min'],
    [seconds % 60, 's'],
  ] as const;
  const first = parts.findIndex(([count]) => count > 0);
  const significant = parts.slice(first, first + 2).filter(([count]) => count > 0);
  return significant.map((part) => part.join(' ')).join(' ') || '0 s';
};

export const endWithPeriod = (text: string): string => (/[.?!…]$/.test(text) ? text : `${text}.`);

/** For a message that becomes part of a longer sentence. */
export const dropPeriod = (text: string): string => text.replace(/\.$/, '');

/**
 * The line of a terminal that says what to do about the line above it.
 * @param options.qualifier who does it, or when, such as `as custodian`.
 */
export const formatNext = (
  action: string,
  { indent = 2, qualifier }: { indent?: number; qualifier?: string | undefined } = {},
): string => `${' '.repeat(indent)}next${qualifier ? `, ${qualifier}` : ''}: ${action}`;

export const pluralize = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : plural}`;

const maxNamed = 20;

export const formatList = (names: readonly string[]): string =>
  names.slice(0, maxNamed).join(', ') +
  (names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '');

export const shortKeyLength = 10;

export const shortenKey = (publicKey: string): string => `${publicKey.slice(0, shortKeyLength)}…`;

export const replaceIdsWithNames = (
  {
    config,
  }: { readonly config: { readonly nodes: readonly { id: string; name: string }[] } | undefined },
  original: string,
): string =>
  (config?.nodes ?? []).reduce(
    (text, { id, name }) =>
      text
        .replaceAll(`${name} (${id})`, name)
        .replaceAll(new RegExp(`(?<![\\w/#-])${id}(?![\\w-])`, 'g'), name),
    original,
  );
