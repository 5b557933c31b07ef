import * as z from 'zod';
import { durationMs, type DurationMs } from '../safety/time.ts';
import { secretReference, type SecretReference } from './secret-reference.ts';

/** A vantage's timeout and credentials, and the forms of its URL that are safe to compare and to show. */

/** Short, because each step of a failover waits for every vantage. */
export const defaultTimeoutMs = 2_000;
export const vantageTimeout = z.number().int().min(500).max(30_000);

const requestsPerQuery = 5;

/** The deadline for one query to a validator's vantages, such as its head. */
export const getQueryMs = (config: {
  readonly vantages: readonly { readonly timeoutMs?: number | undefined }[];
}): DurationMs => {
  const timeouts = config.vantages.flatMap(({ timeoutMs }) => timeoutMs ?? []);
  return durationMs(requestsPerQuery * Math.max(defaultTimeoutMs, ...timeouts));
};

const headerName = z
  .string()
  .regex(/^[A-Za-z][\w-]{0,63}$/)
  .refine((name) => !/^(host|connection|(content|transfer|proxy)-.*|accept-encoding)$/i.test(name));

export const vantageAuth = z.strictObject({
  /** Header values by name. For `authorization`, the secret includes its scheme: `Bearer …`. */
  headers: z.record(headerName, secretReference).optional(),
  /** HTTP basic authentication. The secret is `USER:PASSWORD`. */
  basic: secretReference.optional(),
  /** Query parameters by name. */
  query: z.record(z.string().regex(/^[\w.-]{1,64}$/), secretReference).optional(),
  /** A token that is appended to the URL's path. */
  path: secretReference.optional(),
});
export type VantageAuth = z.infer<typeof vantageAuth>;

export const listReferences = (auth: VantageAuth | undefined): SecretReference[] =>
  [
    ...Object.values(auth?.headers ?? {}),
    auth?.basic,
    ...Object.values(auth?.query ?? {}),
    auth?.path,
  ].filter((reference) => reference !== undefined);

/** Without user, password, query and fragment. The path may still hold a token. */
export const toBaseUrl = (url: string): string => {
  if (!/[@?#]/.test(url)) return url;
  const { origin, pathname } = new URL(url);
  return `${origin}${pathname}`;
};

/**
 * The same for every spelling of one endpoint: letter case, default port, trailing dot or slash,
 * http or https. Other credentials do not make it another observer either.
 */
export const getEndpointId = (url: string): string => {
  const { hostname, port, pathname } = new URL(url);
  const host = hostname.replace(/\.$/, '').replace(/^(localhost|\[::1\])$/, '127.0.0.1');
  const path = pathname
    .replaceAll(/%[0-7][0-9a-f]/gi, decodeURIComponent)
    .replaceAll(/\/+/g, '/')
    .replace(/\/$/, '');
  return `${host}${port === '' ? '' : `:${port}`}${path}`;
};

/** Any part after the host can be a token, so only the scheme, host and port are shown. */
export const redactUrl = (url: string): string => {
  if (!URL.canParse(url)) return '(not shown)';
  const { protocol, username, password, host, pathname, search, hash } = new URL(url);
  if (host === '') return '(not shown)';
  const user = username === '' && password === '' ? '' : '***@';
  const path = pathname.length > 1 ? '/***' : '';
  if (user === '' && path === '' && search === '' && hash === '') return url;
  return `${protocol}//${user}${host}${path}${search === '' && hash === '' ? '' : '?***'}`;
};

/** Replaces the URLs of a configuration's vantages and nodes, for a copy that leaves the table. */
export const redactUrls = <T extends { readonly url?: string | undefined }>(
  entries: readonly T[],
): T[] =>
  entries.map((entry) =>
    entry.url === undefined ? entry : { ...entry, url: redactUrl(entry.url) },
  );

/** A guess, for a warning only: a long random string, or a part that says what it is. */
const tokenPattern = /\/(?=[^/]*\d)[\w-]{20,}|\/[^/]*(token|secret|key)/i;

const findInlineSecret = (url: string): string | undefined => {
  const { username, password, search, pathname } = new URL(url);
  if (username !== '' || password !== '') return 'a password in its URL. Move it to auth.basic';
  if (search !== '') return 'a query in its URL. If it holds a key, move it to auth.query';
  return tokenPattern.test(pathname)
    ? 'what looks like a token in its path. Move it to auth.path'
    : undefined;
};

/** Credentials in a URL work, but everyone who reads the file or the stack's table has them. */
export const listVantageWarnings = (config: {
  readonly vantages: readonly { readonly name: string; readonly url: string }[];
}): string[] =>
  config.vantages.flatMap(({ name, url }) => {
    const problem = findInlineSecret(url);
    return problem === undefined
      ? []
      : `Vantage ${name} has ${problem}, so that it is not stored in clear text (docs/reference/validators.md).`;
  });

/** The first two vantages that are one endpoint. */
export const findSameEndpoint = <T extends { readonly url: string }>(
  vantages: readonly T[],
): readonly [first: T, second: T] | undefined => {
  const seen = new Map<string, T>();
  for (const vantage of vantages) {
    const id = getEndpointId(vantage.url);
    const first = seen.get(id);
    if (first) return [first, vantage];
    seen.set(id, vantage);
  }
  return undefined;
};

/** The first vantage of each endpoint. */
export const listDistinct = <T extends { readonly url: string }>(vantages: readonly T[]): T[] => {
  const ids = vantages.map(({ url }) => getEndpointId(url));
  return vantages.filter((_, index) => ids.indexOf(String(ids[index])) === index);
};
