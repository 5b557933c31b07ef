import { nodeName, type ValidatorConfig } from '../config/config.ts';
import { parseFailureMessage } from '../failover/failure-cause.ts';

/** Formats names, durations and failures for display. */

export interface Named {
  readonly config:
    | { readonly nodes: readonly Pick<ValidatorConfig['nodes'][number], 'id' | 'name'>[] }
    | undefined;
}

export const getNodeName = ({ config }: Named, node: string): string =>
  config ? nodeName(config, node) : node;

export const replaceIdsWithNames = ({ config }: Named, original: string): string =>
  (config?.nodes ?? []).reduce(
    (text, { id, name }) =>
      text
        .replaceAll(`${name} (${id})`, name)
        .replaceAll(new RegExp(`(?<![\\w/#-])${id}(?![\\w-])`, 'g'), name),
    original,
  );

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

/** @param share from 0 to 1. Rounded down, so that only a whole shows as 100 %. */
export const formatPercent = (share: number, digits = 0): string =>
  `${Math.floor(share * 10 ** (2 + digits) + 1e-9) / 10 ** digits} %`;

export const endWithPeriod = (text: string): string => (/[.?!…]$/.test(text) ? text : `${text}.`);

export const pluralize = (count: number, singular: string, plural = `${singular}s`): string =>
  `${count} ${count === 1 ? singular : plural}`;

const maxNamed = 20;

export const formatList = (names: readonly string[]): string =>
  names.slice(0, maxNamed).join(', ') +
  (names.length > maxNamed ? ` and ${names.length - maxNamed} more` : '');

/**
 * Explains why a state failed. Step Functions reports a function's error as JSON, its own errors as
 * text, and a timeout without any cause.
 */
export const describeStateFailure = (state: string, error: string, cause = ''): string => {
  if (error === 'States.Timeout') {
    return state.startsWith('Request')
      ? 'Nobody answered in time.'
      : `${state} gave no answer in time.`;
  }
  const message = parseFailureMessage(cause);
  return endWithPeriod(`${error}: ${message || `${state} failed and gave no reason`}`);
};
