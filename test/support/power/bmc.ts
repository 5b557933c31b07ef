import type { IncomingMessage, ServerResponse } from 'node:http';
import type { RedfishPower } from '../../../core/config/power.ts';
import { createSelfSigned, type Certificate } from '../certificate.ts';
import { TlsServer } from '../tls-server.ts';

/**
 * A fake management controller that serves Redfish over TLS as specified in DSP0266: a limited
 * number of token sessions, Redfish error bodies, and a reset that takes time. Tests set its fields
 * to inject faults or vendor quirks.
 */

export const uuid = '38947555-7742-3448-3784-823347823834';
const path = '/redfish/v1/Systems/437XR1138R2';
export const chassisPath = '/redfish/v1/Chassis/1U';
const standardSessions = '/redfish/v1/SessionService/Sessions';

type Reply = {
  readonly status: number;
  readonly headers?: Record<string, string>;
  readonly body?: unknown;
  readonly text?: string;
};

const failure = (status: number, name: string): Reply => {
  const id = name.includes('.') ? name : `Base.1.18.${name}`;
  return {
    status,
    body: {
      error: {
        code: id,
        message: 'See @Message.ExtendedInfo.',
        '@Message.ExtendedInfo': [{ MessageId: id }],
      },
    },
  };
};

export class Bmc {
  readonly user = 'baton';
  readonly password = 'correct horse battery staple';
  readonly certificate: Certificate;
  /** Power states. Each read returns the first and advances, until only the last remains. */
  states = ['On'];
  /** Replaces `states` when a power-off is requested. */
  afterOrder = ['PoweringOff', 'PoweringOff', 'Off'];
  /** The HTTP status of a reset. */
  resetStatus = 204;
  /** The message id that explains a refused reset. */
  resetReason = 'Base.1.18.InternalError';
  /** The chassis's power state. Undefined follows the system's state; null omits it. */
  chassis: string | null | undefined;
  /** Other systems in the same chassis. */
  neighbours: readonly string[] = [];
  /** If true, every path needs a trailing slash, and requests without it are redirected. */
  slashes = false;
  /**
   * Where a login response puts the session's address: in a URL with the real host, in a URL with
   * the controller's own host name, only in the body, or nowhere.
   */
  location: 'own' | 'foreign' | 'body' | 'none' = 'own';
  /** Overrides for fields of the system resource. */
  system: Record<string, unknown> = {};
  reset: Record<string, unknown> = {
    'ResetType@Redfish.AllowableValues': ['On', 'ForceOff', 'GracefulShutdown', 'ForceRestart'],
  };
  /** Responses that replace the normal ones, by method and path. */
  readonly instead = new Map<string, Reply | 'silence' | 'hang up'>();
  /** Every request, in order. */
  readonly heard: string[] = [];
  readonly tokens = new Set<string>();
  /** Where it accepts logins. iDRAC 7 and 8 use /redfish/v1/Sessions. */
  sessions = standardSessions;
  maxSessions = 4;
  basic = false;
  onSilence: () => void = () => undefined;
  readonly #server: TlsServer;
  #count = 0;

  constructor(certificate = createSelfSigned()) {
    this.certificate = certificate;
    this.#server = new TlsServer(
      certificate,
      (request, response) => void this.#answer(request, response),
    );
  }

  start(): Promise<void> {
    return this.#server.start();
  }

  close(): Promise<void> {
    return this.#server.close();
  }

  power(options: Partial<RedfishPower> = {}): RedfishPower {
    return {
      kind: 'redfish',
      url: this.#server.url,
      system: '437XR1138R2',
      uuid,
      parameter: 'amber',
      fingerprint: this.certificate.fingerprint,
      ...options,
    };
  }

  async #answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const what = `${request.method} ${request.url}`;
    this.heard.push(what);
    const instead = this.instead.get(what);
    if (instead === 'silence') this.onSilence();
    if (instead === 'silence') return;
    if (instead === 'hang up') request.socket.destroy();
    if (instead === 'hang up') return;
    const reply =
      instead ??
      this.#redirect(request) ??
      this.#replyTo(what.replace(/\/$/, ''), request, Buffer.concat(chunks).toString('utf8'));
    response.writeHead(reply.status, {
      'odata-version': '4.0',
      'content-type': 'application/json',
      ...reply.headers,
    });
    response.end(reply.text ?? (reply.body === undefined ? undefined : JSON.stringify(reply.body)));
  }

  #redirect({ url = '' }: IncomingMessage): Reply | undefined {
    return this.slashes && !url.endsWith('/')
      ? { status: 308, headers: { location: `${url}/` } }
      : undefined;
  }

  #replyTo(what: string, { headers }: IncomingMessage, text: string): Reply {
    if (what === `POST ${this.sessions}`) {
      return this.#login(JSON.parse(text) as Record<string, unknown>);
    }
    if (what === `POST ${standardSessions}`) return failure(405, 'OperationNotAllowed');
    if (what === 'GET /redfish/v1') {
      return { status: 200, body: { Links: { Sessions: { '@odata.id': this.sessions } } } };
    }
    const basic = `Basic ${Buffer.from(`${this.user}:${this.password}`).toString('base64')}`;
    const known = this.basic
      ? headers.authorization === basic
      : this.tokens.has(String(headers['x-auth-token']));
    if (!known) return failure(401, 'NoValidSession');
    if (what.startsWith(`DELETE ${this.sessions}/`)) {
      this.tokens.delete(String(headers['x-auth-token']));
      return { status: 204 };
    }
    if (what === `GET ${chassisPath}`) return { status: 200, body: this.#chassisNow() };
    if (what === `GET ${path}`) {
      return { status: 200, headers: { etag: 'W/"1"' }, body: this.#systemNow() };
    }
    if (what === `POST ${path}/Actions/ComputerSystem.Reset`) {
      return this.#resetBy(JSON.parse(text) as Record<string, unknown>);
    }
    return failure(404, 'ResourceMissingAtURI');
  }

  #login({ UserName, Password }: Record<string, unknown>): Reply {
    if (UserName !== this.user || Password !== this.password) {
      return failure(401, 'ResourceAtUriUnauthorized');
    }
    if (this.tokens.size >= this.maxSessions) return failure(503, 'SessionLimitExceeded');
    this.#count += 1;
    const id = String(this.#count);
    const token = `token-${this.#count}`;
    this.tokens.add(token);
    const own = `${this.sessions}/${id}`;
    const locations = {
      own: `${this.#server.url}${own}`,
      foreign: `https://bmc-17.internal${own}`,
      body: undefined,
      none: undefined,
    };
    const location = locations[this.location];
    const headers = { 'x-auth-token': token, ...(location === undefined ? {} : { location }) };
    return {
      status: 201,
      headers,
      body: { ...(this.location === 'none' ? {} : { '@odata.id': own }), Id: id, UserName },
    };
  }

  #chassisNow(): unknown {
    const state = this.chassis === undefined ? this.states[0] : this.chassis;
    const systems = [path, ...this.neighbours].map((item) => ({ '@odata.id': item }));
    return {
      '@odata.id': chassisPath,
      Id: '1U',
      ...(state === null ? {} : { PowerState: state }),
      Links: { ComputerSystems: systems },
    };
  }

  #systemNow(): unknown {
    const [now = 'On', ...later] = this.states;
    if (later.length > 0) this.states = later;
    return {
      '@odata.id': path,
      Id: '437XR1138R2',
      UUID: uuid.toUpperCase(),
      PowerState: now,
      Status: { State: 'Enabled', Health: 'OK' },
      Links: { Chassis: [{ '@odata.id': chassisPath }] },
      Actions: {
        '#ComputerSystem.Reset': { target: `${path}/Actions/ComputerSystem.Reset`, ...this.reset },
      },
      ...this.system,
    };
  }

  #resetBy({ ResetType }: Record<string, unknown>): Reply {
    if (ResetType !== 'ForceOff' && ResetType !== 'On')
      return failure(400, 'ActionParameterNotSupported');
    if (this.resetStatus >= 300) return failure(this.resetStatus, this.resetReason);
    this.states = ResetType === 'On' ? ['PoweringOn', 'On'] : [...this.afterOrder];
    if (this.resetStatus !== 202) return { status: this.resetStatus };
    const task = '/redfish/v1/TaskService/Tasks/545';
    return {
      status: 202,
      headers: { location: `${task}/Monitor` },
      body: { '@odata.id': task, Id: '545', TaskState: 'Running' },
    };
  }
}
