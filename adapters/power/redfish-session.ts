import * as z from 'zod';
import { logAndReturn } from '../os/failure-log.ts';
import type { RedfishPower } from '../../core/config/power.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { call, getAddressScope, type Reply } from './call.ts';
import { requestTimeoutMs, type ReadSecret, type PowerOnLog } from './switch.ts';
import { PowerError, toPowerError } from './errors.ts';

/**
 * Authenticates to a management controller. A controller allows few sessions and keeps each for
 * half an hour, so one session serves a whole fence pass, and every session is logged out.
 */

export const printable = z
  .string()
  .min(1)
  .max(200)
  .regex(/^[\x20-\x7e]+$/);

/** The content of the SSM parameter. */
export const redfishSecret = z.strictObject({
  // In basic authentication, a colon would end the user name.
  user: printable.regex(/^[^:]+$/),
  password: printable,
  /** Use `basic` only if the controller does not support sessions. */
  auth: z.enum(['session', 'basic']).prefault('session'),
});

export type RedfishSecret = z.output<typeof redfishSecret>;

const maxBytes = 262_144;
const logoutTimeoutMs = durationMs(1_000);
const serviceRootPath = '/redfish/v1/';
/** Fixed since Redfish 1.6. An older controller, such as iDRAC 7 or 8, links to its own path. */
const standardSessionsPath = '/redfish/v1/SessionService/Sessions';
/** How controllers refuse a login at a path that they do not have. */
const wrongPathStatuses: readonly number[] = [400, 401, 404, 405, 501];

export type RedfishRequest = (
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  body?: unknown,
) => Promise<Reply>;

export interface RedfishOptions {
  readonly clock: Clock;
  readonly secret: ReadSecret<RedfishSecret>;
  readonly sightings: PowerOnLog;
  /** For tests: allows only this machine. */
  readonly loopback: boolean;
}

export const toStatusError = (status: number, action: string): PowerError => {
  if (status === 401 || status === 403) {
    return new PowerError('PowerNotAllowed', `the controller refused ${action} (status ${status})`);
  }
  if (status >= 300 && status < 400) {
    return new PowerError(
      'PowerUnusable',
      `the controller responded to ${action} with a redirect, which Baton does not follow`,
    );
  }
  return new PowerError(
    status >= 500 || status === 429 ? 'PowerUnreachable' : 'PowerUnusable',
    `the controller responded to ${action} with status ${status}`,
  );
};

/**
 * Returns the link if it is a path on the controller itself, or else null. No response can redirect
 * a request elsewhere.
 */
export const toSafePath = (link: string): string | null =>
  /^\/redfish\/v1\/[A-Za-z0-9._~%=:@+/-]{1,280}$/.test(link) && !link.includes('..') ? link : null;

const parseUrl = (link: unknown, base: string): URL | null =>
  typeof link === 'string' && URL.canParse(link, base) ? new URL(link, base) : null;

const followedStatuses: readonly number[] = [301, 307, 308];

/**
 * Some controllers serve a resource only with a trailing slash, and redirect to it. No other
 * redirect is followed.
 */
const findSlashRedirect = ({ status, headers }: Reply, requestedUrl: string): string | null => {
  const target = followedStatuses.includes(status)
    ? parseUrl(headers.location, requestedUrl)
    : null;
  const from = new URL(requestedUrl);
  return target?.host === from.host &&
    target.pathname === `${from.pathname}/` &&
    target.search === ''
    ? `${requestedUrl}/`
    : null;
};

const resourceLink = z.looseObject({ '@odata.id': z.string() });
const serviceRoot = z.object({ Links: z.object({ Sessions: resourceLink }) });

const parseBody = <T>(schema: z.ZodType<T>, body: string): T | undefined => {
  try {
    return schema.safeParse(JSON.parse(body)).data;
  } catch {
    return undefined;
  }
};

/** Reads the login path from the service root, which needs no authentication. */
const findSessionsPath = async (request: RedfishRequest): Promise<string | null> => {
  const { body } = await request('GET', serviceRootPath);
  return toSafePath(parseBody(serviceRoot, body)?.Links.Sessions['@odata.id'] ?? '');
};

/**
 * The path at which to log the new session out. Behind a proxy or alias, the controller may return
 * its own host name, so only the path is used.
 */
const findSessionPath = ({ headers, body }: Reply): string | null => {
  for (const link of [headers.location, parseBody(resourceLink, body)?.['@odata.id']]) {
    const path = toSafePath(parseUrl(link, 'https://controller')?.pathname ?? '');
    if (path !== null && /\/Sessions\/[^/]+\/?$/.test(path)) return path;
  }
  return null;
};

interface SessionInput {
  readonly power: RedfishPower;
  readonly signal: AbortSignal;
  /** Keep the session for the next request of this pass. */
  readonly keep: boolean;
}

interface Session {
  readonly token: string;
  readonly logOut: () => Promise<void>;
}

/** The controller no longer accepts a cached session. */
class SessionExpired extends Error {}

export class RedfishSessions {
  readonly #options: RedfishOptions;
  /** Sessions that are not in use, by controller. */
  readonly #idle = new Map<string, Session>();
  /** The login paths that differ from the standard one, by controller URL. */
  readonly #sessionsPaths = new Map<string, string>();
  readonly #inFlight = new Set<Promise<unknown>>();

  constructor(options: RedfishOptions) {
    this.#options = options;
  }

  #createRequest(
    power: RedfishPower,
    auth: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): RedfishRequest {
    const options = {
      scope: getAddressScope(power, this.#options.loopback),
      fingerprint: power.fingerprint,
      maxBytes,
      signal,
    };
    const base = power.url.replace(/\/$/, '');
    return async (method, path, body) => {
      const headers = {
        accept: 'application/json',
        'odata-version': '4.0',
        // A cached power state would be worthless.
        'cache-control': 'no-cache',
        ...auth,
        ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      };
      const send = (url: string): Promise<Reply> =>
        call(
          { url, method, headers, ...(body === undefined ? {} : { body: JSON.stringify(body) }) },
          options,
        );
      const reply = await send(`${base}${path}`);
      const redirect = findSlashRedirect(reply, `${base}${path}`);
      return redirect === null ? reply : send(redirect);
    };
  }

  /** Tries the standard path first, because a fence should not wait for the service root. */
  async #postLogin(
    power: RedfishPower,
    { user, password }: RedfishSecret,
    signal: AbortSignal,
  ): Promise<Reply> {
    const request = this.#createRequest(power, {}, signal);
    const credentials = { UserName: user, Password: password };
    const path = this.#sessionsPaths.get(power.url) ?? standardSessionsPath;
    const reply = await request('POST', path, credentials);
    if (!wrongPathStatuses.includes(reply.status)) return reply;
    const linked = await findSessionsPath(request).catch(
      logAndReturn('Reading the Redfish service root', null),
    );
    // A second login at the same path would only count towards the account's lockout.
    if (linked === null || linked.replace(/\/$/, '') === path.replace(/\/$/, '')) return reply;
    this.#sessionsPaths.set(power.url, linked);
    return request('POST', linked, credentials);
  }

  async #logIn(power: RedfishPower, secret: RedfishSecret, signal: AbortSignal): Promise<Session> {
    const reply = await this.#postLogin(power, secret, signal);
    if (reply.status !== 200 && reply.status !== 201)
      throw toStatusError(reply.status, 'the login');
    const token = reply.headers['x-auth-token'];
    if (typeof token !== 'string' || token === '') {
      throw new PowerError('PowerUnusable', 'the login returned no token');
    }
    const path = findSessionPath(reply);
    const logOut = async (): Promise<void> => {
      const request = this.#createRequest(
        power,
        { 'x-auth-token': token },
        this.#options.clock.timeout(logoutTimeoutMs),
      );
      if (path !== null)
        await request('DELETE', path).catch(logAndReturn('Logging out of Redfish', undefined));
    };
    return { token, logOut };
  }

  async #runInSession<T>(
    input: SessionInput,
    secret: RedfishSecret,
    signal: AbortSignal,
    action: (request: RedfishRequest) => Promise<T>,
  ): Promise<T> {
    const { power, keep } = input;
    const cacheKey = [power.url, power.parameter, power.fingerprint].join(' ');
    const cached = this.#idle.get(cacheKey);
    this.#idle.delete(cacheKey);
    const session = cached ?? (await this.#logIn(power, secret, signal));
    const request = this.#createRequest(power, { 'x-auth-token': session.token }, signal);
    try {
      const result = await action(async (method, path, body) => {
        const reply = await request(method, path, body);
        if (cached && reply.status === 401) throw new SessionExpired();
        return reply;
      });
      if (keep && !this.#idle.has(cacheKey)) this.#idle.set(cacheKey, session);
      else await session.logOut();
      return result;
    } catch (error) {
      await session.logOut();
      if (error instanceof SessionExpired) return this.#runInSession(input, secret, signal, action);
      throw error;
    }
  }

  async #authenticateAndRun<T>(
    input: SessionInput,
    action: (request: RedfishRequest) => Promise<T>,
  ): Promise<T> {
    const signal = AbortSignal.any([input.signal, this.#options.clock.timeout(requestTimeoutMs)]);
    try {
      const secret = await this.#options.secret(input.power.parameter, signal);
      if (secret.auth === 'session') return await this.#runInSession(input, secret, signal, action);
      const basic = Buffer.from(`${secret.user}:${secret.password}`).toString('base64');
      return await action(
        this.#createRequest(input.power, { authorization: `Basic ${basic}` }, signal),
      );
    } catch (error) {
      throw toPowerError(error, 'the controller');
    }
  }

  /** Runs `action` in a session, which is logged out on any error. @throws PowerError. */
  async run<T>(input: SessionInput, action: (request: RedfishRequest) => Promise<T>): Promise<T> {
    const result = this.#authenticateAndRun(input, action);
    const settled = result.catch(() => undefined);
    this.#inFlight.add(settled);
    try {
      return await result;
    } finally {
      this.#inFlight.delete(settled);
    }
  }

  /**
   * Logs out of every session, including those of abandoned requests that are still in flight.
   * Never rejects.
   */
  async end(): Promise<void> {
    await Promise.all(this.#inFlight);
    const sessions = [...this.#idle.values()];
    this.#idle.clear();
    await Promise.all(sessions.map((session) => session.logOut()));
  }
}
