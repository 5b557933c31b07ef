import * as z from 'zod';
import type { RedfishPower } from '../../core/config/power.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { call, reachOf, type Reply } from './call.ts';
import { mostMs, type ReadSecret, type Sightings } from './switch.ts';
import { Trouble, troubleOf } from './trouble.ts';

/**
 * Being let in by a management controller. It has few sessions and keeps each for half an hour, so
 * one serves a whole pass, and every one is ended.
 */

export const printable = z
  .string()
  .min(1)
  .max(200)
  .regex(/^[\x20-\x7e]+$/);

/** What the parameter holds. */
export const redfishSecret = z.strictObject({
  // A colon would end the name in basic authentication.
  user: printable.regex(/^[^:]+$/),
  password: printable,
  /** Sessions unless the controller knows only the other. */
  auth: z.enum(['session', 'basic']).prefault('session'),
});

export type RedfishSecret = z.output<typeof redfishSecret>;

const mostBytes = 262_144;
const logOutMs = durationMs(1_000);
const sessions = '/redfish/v1/SessionService/Sessions';

export type RedfishRequest = (
  method: 'GET' | 'POST' | 'DELETE',
  path: string,
  body?: unknown,
) => Promise<Reply>;

export interface RedfishOptions {
  readonly clock: Clock;
  readonly secret: ReadSecret<RedfishSecret>;
  readonly sightings: Sightings;
  /** For tests: this machine alone may be called. */
  readonly loopback: boolean;
}

export const refusedBy = (status: number, what: string): Trouble => {
  if (status === 401 || status === 403) {
    return new Trouble('PowerNotAllowed', `the controller refuses ${what} (status ${status})`);
  }
  if (status >= 300 && status < 400) {
    return new Trouble(
      'PowerUnusable',
      `the controller answers ${what} with a redirect, which is not followed`,
    );
  }
  return new Trouble(
    status >= 500 || status === 429 ? 'PowerUnreachable' : 'PowerUnusable',
    `the controller answers ${what} with status ${status}`,
  );
};

/** A path on the controller itself, or null: nothing it says leads anywhere else. */
export const pathOf = (link: string): string | null =>
  /^\/redfish\/v1\/[A-Za-z0-9._~%=:@+/-]{1,280}$/.test(link) && !link.includes('..') ? link : null;

const urlOf = (link: unknown, base: string): URL | null =>
  typeof link === 'string' && URL.canParse(link, base) ? new URL(link, base) : null;

const followed: readonly number[] = [301, 307, 308];

/**
 * Some controllers know a resource only with a slash at its end, and say so by a redirect. No other
 * one is followed.
 */
const withSlash = ({ status, headers }: Reply, asked: string): string | null => {
  const to = followed.includes(status) ? urlOf(headers.location, asked) : null;
  const from = new URL(asked);
  return to?.host === from.host && to.pathname === `${from.pathname}/` && to.search === ''
    ? `${asked}/`
    : null;
};

const created = z.looseObject({ '@odata.id': z.string() });

const idIn = (body: string): string | undefined => {
  try {
    return created.safeParse(JSON.parse(body)).data?.['@odata.id'];
  } catch {
    return undefined;
  }
};

/**
 * Where the new session is ended. Behind another name or address the controller may call itself by
 * its own: only the path counts.
 */
const sessionPath = ({ headers, body }: Reply): string | null => {
  for (const link of [headers.location, idIn(body)]) {
    const path = pathOf(urlOf(link, 'https://controller')?.pathname ?? '');
    if (path !== null && /\/Sessions\/[^/]+\/?$/.test(path)) return path;
  }
  return null;
};

interface SessionInput {
  readonly power: RedfishPower;
  readonly signal: AbortSignal;
  /** The session is kept for the next question of this pass. */
  readonly keep: boolean;
}

interface Session {
  readonly token: string;
  readonly leave: () => Promise<void>;
}

/** The controller has forgotten a session that was kept. */
class Forgotten extends Error {}

export class RedfishSessions {
  readonly #options: RedfishOptions;
  /** Those that nobody uses now, by controller. */
  readonly #kept = new Map<string, Session>();
  readonly #busy = new Set<Promise<unknown>>();

  constructor(options: RedfishOptions) {
    this.#options = options;
  }

  #requestBy(
    power: RedfishPower,
    auth: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): RedfishRequest {
    const options = {
      within: reachOf(power, this.#options.loopback),
      fingerprint: power.fingerprint,
      mostBytes,
      signal,
    };
    const base = power.url.replace(/\/$/, '');
    return async (method, path, body) => {
      const headers = {
        accept: 'application/json',
        'odata-version': '4.0',
        // A state of a while ago would be none.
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
      const again = withSlash(reply, `${base}${path}`);
      return again === null ? reply : send(again);
    };
  }

  async #logIn(
    power: RedfishPower,
    { user, password }: RedfishSecret,
    signal: AbortSignal,
  ): Promise<Session> {
    const reply = await this.#requestBy(power, {}, signal)('POST', sessions, {
      UserName: user,
      Password: password,
    });
    if (reply.status !== 200 && reply.status !== 201) throw refusedBy(reply.status, 'the login');
    const token = reply.headers['x-auth-token'];
    if (typeof token !== 'string' || token === '') {
      throw new Trouble('PowerUnusable', 'the login gives no token');
    }
    const path = sessionPath(reply);
    const leave = async (): Promise<void> => {
      const request = this.#requestBy(
        power,
        { 'x-auth-token': token },
        this.#options.clock.timeout(logOutMs),
      );
      if (path !== null) await request('DELETE', path).catch(() => undefined);
    };
    return { token, leave };
  }

  async #inSession<T>(
    of: SessionInput,
    secret: RedfishSecret,
    signal: AbortSignal,
    act: (request: RedfishRequest) => Promise<T>,
  ): Promise<T> {
    const { power, keep } = of;
    const name = [power.url, power.parameter, power.fingerprint].join(' ');
    const kept = this.#kept.get(name);
    this.#kept.delete(name);
    const session = kept ?? (await this.#logIn(power, secret, signal));
    const request = this.#requestBy(power, { 'x-auth-token': session.token }, signal);
    try {
      const done = await act(async (method, path, body) => {
        const reply = await request(method, path, body);
        if (kept && reply.status === 401) throw new Forgotten();
        return reply;
      });
      if (keep && !this.#kept.has(name)) this.#kept.set(name, session);
      else await session.leave();
      return done;
    } catch (error) {
      await session.leave();
      if (error instanceof Forgotten) return this.#inSession(of, secret, signal, act);
      throw error;
    }
  }

  async #within<T>(of: SessionInput, act: (request: RedfishRequest) => Promise<T>): Promise<T> {
    const signal = AbortSignal.any([of.signal, this.#options.clock.timeout(mostMs)]);
    try {
      const secret = await this.#options.secret(of.power.parameter, signal);
      if (secret.auth === 'session') return await this.#inSession(of, secret, signal, act);
      const basic = Buffer.from(`${secret.user}:${secret.password}`).toString('base64');
      return await act(this.#requestBy(of.power, { authorization: `Basic ${basic}` }, signal));
    } catch (error) {
      throw troubleOf(error, 'the controller');
    }
  }

  /** Does it within a session, which is ended when something goes wrong. @throws Trouble. */
  async within<T>(of: SessionInput, act: (request: RedfishRequest) => Promise<T>): Promise<T> {
    const done = this.#within(of, act);
    const settled = done.catch(() => undefined);
    this.#busy.add(settled);
    try {
      return await done;
    } finally {
      this.#busy.delete(settled);
    }
  }

  /**
   * Ends every session, also those of questions that were given up and are still on their way out.
   * Never rejects.
   */
  async end(): Promise<void> {
    await Promise.all(this.#busy);
    const all = [...this.#kept.values()];
    this.#kept.clear();
    await Promise.all(all.map((session) => session.leave()));
  }
}
