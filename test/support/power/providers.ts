import type { PowerCall, Reply } from '../../../adapters/power/call.ts';
import { ProviderSwitch, type ProviderOptions } from '../../../adapters/power/providers/switch.ts';
import type { ProviderPower } from '../../../core/config/power.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { ovhBootIds, type RentedServer } from './rented-server.ts';

/**
 * The APIs of three providers, after OVH's OpenAPI schema, Latitude.sh's generated SDKs and the
 * documentation of Hetzner Robot.
 */

export const providerKinds = ['ovh', 'latitude', 'hetzner-robot'] as const;
export type ProviderKind = (typeof providerKinds)[number];

export const makeProviderPower = (kind: ProviderKind, number = 1): ProviderPower => {
  const parameter = kind;
  if (kind === 'hetzner-robot') return { kind, parameter, server: number };
  if (kind === 'latitude') return { kind, parameter, server: `sv_${number}` };
  return { kind, parameter, endpoint: 'ovh-eu', server: `ns${number}.ip-203-0-113.eu` };
};

export const password = 'hunter2&=';

/** OVH publishes no limit, so it gets Latitude.sh's. */
const limits = {
  ovh: { windowMs: 60_000, reads: 60, writes: 20 },
  latitude: { windowMs: 60_000, reads: 60, writes: 20 },
  'hetzner-robot': { windowMs: 3_600_000, reads: 500, writes: 50 },
} as const;
const routes = {
  ovh: /^https:\/\/eu\.api\.ovh\.com\/1\.0\/dedicated\/server\/([^/]+)(.*)$/,
  latitude: /^https:\/\/api\.latitude\.sh\/servers\/([^/]+)(.*)$/,
  'hetzner-robot': /^https:\/\/robot-ws\.your-server\.de\/reset\/([^/]+)(.*)$/,
} as const;
const responseMs = durationMs(400);
const tokenMs = 3_600_000;
const blockMs = 600_000;

const reply = (status: number, body: unknown = null): Reply => ({
  status,
  headers: {},
  body: JSON.stringify(body),
});

/** @param route the method, and the path after the server's id. */
type Handler = (server: RentedServer, route: string, body: string) => Reply;

const serveOvh: Handler = (server, route, body) => {
  const { bootId } = server;
  if (route === 'GET ') {
    const powerState = server.isShownOn ? 'poweron' : 'poweroff';
    const known = server.fault === 'unknown' ? {} : { powerState };
    return reply(200, { name: server.power.server, state: 'ok', bootId, ...known });
  }
  if (route.startsWith('GET /boot?bootType='))
    return reply(200, [ovhBootIds[route.split('=')[1] ?? '']]);
  if (route === 'PUT ') {
    server.bootId = (JSON.parse(body) as { bootId: number }).bootId;
    return reply(200);
  }
  if (route !== 'POST /reboot') return reply(404);
  server.order(bootId === ovhBootIds['power'] ? 'off' : 'on');
  return reply(200, { taskId: server.orders.length, function: 'hardReboot', status: 'done' });
};

const serveLatitude: Handler = (server, route, body) => {
  if (route === 'GET ') {
    const attributes =
      server.fault === 'unknown'
        ? { status: 'off', ipmi_status: 'Unavailable' }
        : { status: server.isShownOn ? 'on' : 'off', ipmi_status: 'Normal' };
    return reply(200, { data: { id: server.power.server, type: 'servers', attributes } });
  }
  if (route !== 'POST /actions') return reply(404);
  const { data } = JSON.parse(body) as { data: { type: string; attributes: { action: string } } };
  const { action } = data.attributes;
  if (data.type !== 'actions' || !['power_on', 'power_off'].includes(action)) return reply(422);
  server.order(action === 'power_on' ? 'on' : 'off');
  return reply(201, { data: { id: 'act_1', type: 'actions' } });
};

const serveRobot: Handler = (server, route, body) => {
  const identity = { server_ip: '203.0.113.1', server_number: server.power.server };
  if (route === 'GET ') {
    const shown = server.isShownOn ? 'running' : 'shut off';
    const status = server.fault === 'unknown' ? 'not supported' : shown;
    const type = ['power', 'power_long', 'hw', 'man'];
    return reply(200, { reset: { ...identity, type, operating_status: status } });
  }
  const type = new URLSearchParams(body).get('type');
  if (route !== 'POST ' || (type !== 'power' && type !== 'power_long')) return reply(400);
  server.order(type === 'power' ? 'on' : 'off');
  return reply(200, { reset: { ...identity, type } });
};

const handlers = { ovh: serveOvh, latitude: serveLatitude, 'hetzner-robot': serveRobot };

/** One account at one provider. */
export class FakeProvider {
  readonly servers: RentedServer[] = [];
  /** The password in the stack's secret. */
  storedPassword = password;
  /** What happens to the next orders: a rate limit, or an effect without a usable response. */
  readonly orderFaults: ('limited' | 'lost' | 'error')[] = [];
  /** How many requests exceeded a limit, or came from a blocked caller. */
  excess = 0;
  /** Changes every successful response. */
  rewrite = (body: string): string => body;
  readonly #kind: ProviderKind;
  readonly #nowMs: () => number;
  readonly #times: Record<'reads' | 'writes' | 'failedLogins', number[]> = {
    reads: [],
    writes: [],
    failedLogins: [],
  };

  constructor(kind: ProviderKind, nowMs: () => number) {
    this.#kind = kind;
    this.#nowMs = nowMs;
  }

  /** The real adapter, as a new process has it. */
  connect(options: Pick<ProviderOptions, 'clock' | 'randomHex' | 'records'>): ProviderSwitch {
    const getSecret = (): object =>
      ({
        ovh: { clientId: 'baton', clientSecret: this.storedPassword },
        latitude: { token: this.storedPassword },
        'hetzner-robot': { user: 'baton', password: this.storedPassword },
      })[this.#kind];
    return new ProviderSwitch({
      ...options,
      createSecretReader: (schema) => async () => schema.parse(getSecret()),
      send: async (request, signal) => {
        signal.throwIfAborted();
        const response = this.#serve(request);
        await options.clock.sleep(responseMs, signal);
        return response;
      },
    });
  }

  #count(times: readonly number[], windowMs: number): number {
    return times.filter((atMs) => this.#nowMs() - atMs < windowMs).length;
  }

  #refuseAsLimited(): Reply {
    return this.#kind === 'hetzner-robot'
      ? reply(403, { error: { status: 403, code: 'RATE_LIMIT_EXCEEDED' } })
      : { ...reply(429), headers: { 'retry-after': '30' } };
  }

  #isAuthorized({ headers: { authorization = '' } }: PowerCall): boolean {
    if (this.#kind === 'ovh') return Number(authorization.replace('Bearer ', '')) > this.#nowMs();
    if (this.#kind === 'latitude') return authorization === `Bearer ${password}`;
    return authorization === `Basic ${btoa(`baton:${password}`)}`;
  }

  #issueToken(form: URLSearchParams): Reply {
    return form.get('grant_type') === 'client_credentials' && form.get('client_secret') === password
      ? reply(200, { access_token: String(this.#nowMs() + tokenMs), expires_in: tokenMs / 1_000 })
      : reply(400, { error: 'invalid_client' });
  }

  #exceedsLimit({ method }: PowerCall): boolean {
    const limit = limits[this.#kind];
    const type = method === 'GET' ? 'reads' : 'writes';
    this.#times[type].push(this.#nowMs());
    const isBlocked =
      this.#kind === 'hetzner-robot' && this.#count(this.#times.failedLogins, blockMs) >= 3;
    return isBlocked || this.#count(this.#times[type], limit.windowMs) > limit[type];
  }

  #serve(request: PowerCall): Reply {
    const { url, method, body = '' } = request;
    if (url === 'https://www.ovh.com/auth/oauth2/token')
      return this.#issueToken(new URLSearchParams(body));
    if (this.#exceedsLimit(request)) {
      this.excess += 1;
      return this.#refuseAsLimited();
    }
    if (!this.#isAuthorized(request)) {
      this.#times.failedLogins.push(this.#nowMs());
      return reply(401, { rejected: request.headers });
    }
    const [, id, path = ''] = routes[this.#kind].exec(url) ?? [];
    const server = this.servers.find(({ power }) => String(power.server) === id);
    if (!server) return reply(404);
    const fault = method === 'POST' ? this.orderFaults.shift() : undefined;
    if (fault === 'limited') return this.#refuseAsLimited();
    const response = handlers[this.#kind](server, `${method} ${path}`, body);
    if (fault === 'lost') throw new Error('socket hang up');
    return fault === 'error' ? reply(500) : { ...response, body: this.rewrite(response.body) };
  }
}
