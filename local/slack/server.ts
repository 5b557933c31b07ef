import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { join } from 'node:path';
import { z } from 'zod';
import { tryParseAnyJson } from '../../core/parse.ts';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { readRequestBytes, closeServer, listen } from '../loopback.ts';
import { renderPage } from './draw.ts';
import { handleHook } from './hooks.ts';
import { Interactions, type AppOptions, type InteractionOutcome } from './interactions.ts';
import { WebApi, type MethodReply } from './methods.ts';
import { Workspace, type SlackUser, type WorkspaceOptions } from './workspace.ts';

/** A local Slack workspace: the Web API and hooks for the app, and a page for users. */

export interface SlackServerOptions extends WorkspaceOptions, AppOptions {
  readonly botToken: string;
  /** Overrides Slack's response. A promise that never resolves simulates a hang. */
  readonly instead?: (call: {
    readonly method: string;
    readonly path: string;
    readonly body: string;
  }) => Promise<MethodReply> | MethodReply | undefined;
}

export interface SlackServer {
  /** The base URL of the API, the hooks and the page. */
  readonly url: string;
  readonly workspace: Workspace;
  readonly interactions: Interactions;
  close(): Promise<void>;
}

const maxBodyBytes = 1_000_000;
const maxReaders = 50;
const folder = join(import.meta.dirname, 'page');
const files: Readonly<Record<string, readonly [file: string, type: string]>> = {
  '/': ['index.html', 'text/html; charset=utf-8'],
  '/page.js': ['page.js', 'text/javascript; charset=utf-8'],
  '/draw.js': ['draw.js', 'text/javascript; charset=utf-8'],
  '/page.css': ['page.css', 'text/css; charset=utf-8'],
};
/** No foreign content, no framing, and no text that becomes HTML or script. */
const securityHeaders: Readonly<Record<string, string>> = {
  'content-security-policy': [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "connect-src 'self'",
    "img-src 'self' data:",
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
    "trusted-types 'none'",
  ].join('; '),
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
  'cache-control': 'no-store',
};

const pressed = z.strictObject({
  user: z.string(),
  ts: z.string().optional(),
  view: z.string().optional(),
  block: z.string(),
  action: z.string(),
});
const submitted = z.strictObject({
  user: z.string(),
  view: z.string(),
  values: z.record(z.string(), z.string().max(10_000)),
});
const closed = z.strictObject({ user: z.string(), view: z.string() });

const json = (status: number, value: unknown): MethodReply => ({
  status,
  headers: { 'content-type': 'application/json; charset=utf-8', ...securityHeaders },
  body: JSON.stringify(value),
});
const refused = (status: number, error: string): MethodReply => json(status, { error });

interface ServedRequest {
  readonly method: string;
  readonly path: string;
  readonly query: URLSearchParams;
  readonly body: string;
  readonly headers: IncomingMessage['headers'];
}

class Page {
  readonly #workspace: Workspace;
  readonly #interactions: Interactions;
  readonly #readers = new Set<ServerResponse>();

  constructor(workspace: Workspace, interactions: Interactions) {
    this.#workspace = workspace;
    this.#interactions = interactions;
    workspace.onChange(() => {
      for (const reader of this.#readers) reader.write('data: changed\n\n');
    });
  }

  /** Server-sent events, which signal only that something has changed. */
  read(response: ServerResponse): void {
    if (this.#readers.size >= maxReaders) {
      response.writeHead(503).end();
      return;
    }
    this.#readers.add(response);
    response.once('close', () => this.#readers.delete(response));
    response
      .writeHead(200, { ...securityHeaders, 'content-type': 'text/event-stream' })
      .write('data: changed\n\n');
  }

  async handle(served: ServedRequest): Promise<MethodReply> {
    const file = files[served.path];
    if (served.method === 'GET' && file !== undefined && Object.hasOwn(files, served.path)) {
      return {
        status: 200,
        headers: { ...securityHeaders, 'content-type': file[1] },
        body: readFileSync(join(folder, file[0]), 'utf8'),
      };
    }
    if (served.method === 'GET' && served.path === '/page/state') {
      const user = this.#workspace.person(
        served.query.get('as') ?? this.#workspace.options.people[0]?.id ?? '',
      );
      return user
        ? json(200, renderPage(this.#workspace, user.id))
        : refused(404, 'no such person');
    }
    if (served.method !== 'POST' || !served.path.startsWith('/page/')) {
      return refused(404, 'not found');
    }
    if (served.headers['content-type'] !== 'application/json') return refused(415, 'not JSON');
    const outcome = await this.#act(served.path, tryParseAnyJson(served.body));
    return outcome ? json(200, outcome) : refused(404, 'no such person, message, button or dialog');
  }

  async #act(path: string, body: unknown): Promise<InteractionOutcome | undefined> {
    if (path === '/page/press') {
      const parsed = pressed.safeParse(body).data;
      const user = parsed && this.#workspace.person(parsed.user);
      if (!parsed || !user) return undefined;
      const message = this.#workspace.messages.get(parsed.ts ?? '');
      if (message) return this.#interactions.pressInMessage(user, message, parsed);
      const modal = this.#findTopView(user, parsed.view);
      return modal && this.#interactions.pressInView(user, modal, parsed);
    }
    const sent = path === '/page/submit' ? submitted.safeParse(body).data : undefined;
    const parsed = sent ?? (path === '/page/close' ? closed.safeParse(body).data : undefined);
    const user = parsed && this.#workspace.person(parsed.user);
    const modal = user && this.#findTopView(user, parsed.view);
    if (!modal) return undefined;
    if (sent) return this.#interactions.submit(user, modal, sent.values);
    await this.#interactions.close(user, modal);
    return {};
  }

  /** Only the top modal can be used. */
  #findTopView(user: SlackUser, id: string | undefined) {
    const modal = this.#workspace.getTopView(user.id);
    return modal?.id === id ? modal : undefined;
  }
}

/** A page from another site must not read or act here, even through DNS rebinding. */
const isForeign = ({ headers }: IncomingMessage, url: string): boolean => {
  const { port } = new URL(url);
  const hosts = [`127.0.0.1:${port}`, `localhost:${port}`];
  if (!hosts.includes(headers.host ?? '')) return true;
  if (headers.origin !== undefined && !hosts.some((host) => headers.origin === `http://${host}`)) {
    return true;
  }
  const site = headers['sec-fetch-site'];
  return site !== undefined && site !== 'same-origin' && site !== 'none';
};

export const startSlack = async (options: SlackServerOptions): Promise<SlackServer> => {
  const workspace = new Workspace(options);
  const interactions = new Interactions(workspace, options);
  const api = new WebApi(workspace, options.botToken);
  const page = new Page(workspace, interactions);
  const handleAppCall = (served: ServedRequest): MethodReply => {
    const { authorization, 'content-type': contentType = '' } = served.headers;
    // Browsers may not call the app's API.
    if (served.headers.origin !== undefined || served.headers['sec-fetch-site'] !== undefined) {
      return refused(403, 'forbidden');
    }
    const { path, body } = served;
    if (path.startsWith('/actions')) {
      return handleHook(workspace, { path, contentType, authorization, body });
    }
    return api.handle({
      method: path.slice('/api/'.length),
      httpMethod: served.method,
      contentType,
      authorization,
      body,
    });
  };
  let url = '';
  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const { pathname: path, searchParams: query } = new URL(request.url ?? '/', 'http://127.0.0.1');
    const method = request.method ?? '';
    const body = (
      await readRequestBytes(request, maxBodyBytes, () => new Error('too large'))
    ).toString('utf8');
    const served = { method, path, query, body, headers: request.headers };
    if (isForeign(request, url)) {
      const { status, headers, body: text } = refused(403, 'forbidden');
      response.writeHead(status, headers).end(text);
      return;
    }
    if (method === 'GET' && path === '/page/events') {
      page.read(response);
      return;
    }
    const forApp = path.startsWith('/api/') || path.startsWith('/actions');
    const reply = forApp
      ? ((await options.instead?.({ method, path, body })) ?? handleAppCall(served))
      : await page.handle(served);
    response
      .writeHead(reply.status, {
        'content-type': 'application/json; charset=utf-8',
        ...reply.headers,
      })
      .end(reply.body);
  };
  const server = createServer((request, response) => {
    serve(request, response).catch((error: unknown) => {
      logFailure('Serving a Slack request', error);
      response.destroy();
    });
  });
  url = await listen(server);
  return { url, workspace, interactions, close: () => closeServer(server) };
};
