import { unescape } from 'node:querystring';
import type { Vantage } from '../../../core/config/config.ts';
import type { ResolveSecret, SecretReference } from '../../../core/config/secret-reference.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';

/** Adds a vantage's credentials to a request, and removes them from what it responds. */

export interface Credentials {
  readonly headers: Readonly<Record<string, string>>;
  /** Encoded, without the question mark. */
  readonly query: string;
  /** The path of the configured URL, and the token that follows it. */
  readonly path: { readonly base: string; readonly token: string } | undefined;
  /** Every form in which a provider might echo them, longest first. */
  readonly secrets: readonly string[];
}

/** Replacing anything shorter would garble a message, and protect nothing. */
const minSecretLength = 4;

const toBase64 = (text: string): string => Buffer.from(text).toString('base64');

/** @throws Error if a secret cannot be read. */
export const resolveCredentials = async (
  { url, auth = {} }: Vantage,
  resolveSecret: ResolveSecret,
): Promise<Credentials> => {
  const { username, password, pathname, search, searchParams } = new URL(url);
  const resolveAll = (references: Record<string, SecretReference> = {}) =>
    Promise.all(
      Object.entries(references).map(
        async ([name, reference]) => [name, await resolveSecret(reference)] as const,
      ),
    );
  const hasUser = username !== '' || password !== '';
  const inlineBasic = hasUser ? `${unescape(username)}:${unescape(password)}` : undefined;
  const [headers, query, basic, token] = await Promise.all([
    resolveAll(auth.headers),
    resolveAll(auth.query),
    auth.basic ? resolveSecret(auth.basic) : inlineBasic,
    auth.path && resolveSecret(auth.path),
  ]);
  const secrets = [
    ...headers.flatMap(([, value]) => [value, value.replace(/^\S+ /, '')]),
    ...query.map(([, value]) => value),
    ...(basic === undefined ? [] : [toBase64(basic), ...basic.split(':')]),
    ...(token?.split('/') ?? []),
    ...searchParams.values(),
    ...[...search.slice(1).split(/[&=]/), ...pathname.split('/')].filter(
      ({ length }) => length > 7,
    ),
  ]
    .flatMap((secret) => [secret, encodeURIComponent(secret)])
    .filter(({ length }) => length >= minSecretLength);
  return {
    headers: {
      ...(basic !== undefined && { authorization: `Basic ${toBase64(basic)}` }),
      ...Object.fromEntries(headers.map(([name, value]) => [name.toLowerCase(), value])),
    },
    query: [
      search.slice(1),
      ...query.map(([name, value]) => `${name}=${encodeURIComponent(value)}`),
    ]
      .filter((part) => part !== '')
      .join('&'),
    path: token === undefined ? undefined : { base: pathname, token: token.replace(/^\//, '') },
    secrets: [...new Set(secrets)].sort((a, b) => b.length - a.length),
  };
};

/** @param url the vantage's base URL, or a URL below it. */
export const addCredentials = (url: URL, { query, path }: Credentials): URL => {
  if (query === '' && path === undefined) return url;
  const result = new URL(url);
  if (query !== '') result.search = url.search === '' ? query : `${url.search}&${query}`;
  if (path) {
    const base = path.base.replace(/\/$/, '');
    const rest = url.pathname === path.base ? '' : url.pathname.slice(base.length);
    const token = rest === '' ? path.token : path.token.replace(/\/$/, '');
    result.pathname = `${base}/${token}${rest}`;
  }
  return result;
};

/**
 * Redacts the error in a response, which callers quote in their messages. Chain data is never
 * changed, because a part of a URL may equal a value in it, such as the chain id.
 */
export const redactResponse = (text: string, { secrets }: Credentials): string => {
  if (secrets.length === 0 || !text.includes('"error"')) return text;
  const reply = tryParseAnyJson(text);
  if (typeof reply !== 'object' || reply === null || !('error' in reply)) return text;
  const error = JSON.stringify(reply.error, (_, value: unknown) =>
    typeof value === 'string'
      ? secrets.reduce((redacted, secret) => redacted.replaceAll(secret, '***'), value)
      : value,
  );
  return JSON.stringify({ ...reply, error: JSON.parse(error) as unknown });
};
