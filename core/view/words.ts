import * as z from 'zod';
import { nodeName, type ValidatorConfig } from '../config/config.ts';
import { jsonBy } from '../parse.ts';

/** Names, lengths of time and failures, as people read them. */

export interface Named {
  readonly config:
    | { readonly nodes: readonly Pick<ValidatorConfig['nodes'][number], 'id' | 'name'>[] }
    | undefined;
}

export const nameOf = ({ config }: Named, node: string): string =>
  config ? nodeName(config, node) : node;

/** A sentence with the nodes' names in place of their ids. */
export const withNames = ({ config }: Named, sentence: string): string =>
  (config?.nodes ?? []).reduce(
    (text, { id, name }) =>
      text
        .replaceAll(`${name} (${id})`, name)
        .replaceAll(new RegExp(`(?<![\\w/#-])${id}(?![\\w-])`, 'g'), name),
    sentence,
  );

/** Such as `42 s`, `1 min 20 s` or `3 h 5 min`. */
export const spanOf = (ms: number): string => {
  const seconds = Math.max(0, Math.round(ms / 1_000));
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3_600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'min'],
    [seconds % 60, 's'],
  ] as const;
  const first = parts.findIndex(([count]) => count > 0);
  const shown = parts.slice(first, first + 2).filter(([count]) => count > 0);
  return shown.map((part) => part.join(' ')).join(' ') || '0 s';
};

export const asSentence = (text: string): string => (/[.?!…]$/.test(text) ? text : `${text}.`);

export const counted = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;

const mostNamed = 20;

export const listOf = (names: readonly string[]): string =>
  names.slice(0, mostNamed).join(', ') +
  (names.length > mostNamed ? ` and ${names.length - mostNamed} more` : '');

const thrown = z.object({ errorMessage: z.string() });

/**
 * Why a state failed. Step Functions gives a function's error as JSON, its own as prose, and a
 * time-out without any cause.
 */
export const whyFailed = (state: string, error: string, cause = ''): string => {
  if (error === 'States.Timeout') {
    return state.startsWith('Request')
      ? 'Nobody answered in time.'
      : `${state} gave no answer in time.`;
  }
  const message = jsonBy(thrown, cause)?.errorMessage ?? cause;
  return asSentence(`${error}: ${message.trim() || `${state} failed and gave no reason`}`);
};
