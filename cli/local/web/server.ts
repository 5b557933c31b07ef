import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import {
  renderDocument,
  renderPageContent,
  styleSheet,
  type PageView,
} from '../../../functions/console/page.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import { stripDurations } from '../../../core/approvals/timestamps.ts';
import { executionName, validatorId } from '../../../core/safety/ids.ts';
import { durationMs, formatUtc } from '../../../core/safety/time.ts';
import { console as contract } from '../../../functions/contract.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import {
  readPage,
  toErrorPage,
  type ConsoleDeps,
  type PageRequest,
} from '../../../functions/operators/console-read.ts';
import { closeServer, listen } from '../../../local/loopback.ts';

/**
 * Serves the console on loopback, with the same queries and pages as its Lambda function, and live
 * updates through server-sent events. Read-only.
 */

const readMs = durationMs(20_000);
const durationRefreshMs = 5_000;
const pollMs = durationMs(500);
/** A browser keeps up to six connections to a host, so one user never needs more than this. */
const maxReaders = 32;

export const headers = {
  'cache-control': 'no-store',
  'content-security-policy':
    "default-src 'none'; script-src 'self'; style-src 'self'; img-src data:; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'",
  'cross-origin-opener-policy': 'same-origin',
  'cross-origin-resource-policy': 'same-origin',
  'referrer-policy': 'no-referrer',
  'x-content-type-options': 'nosniff',
} as const;

/** The line with the page's timestamp. */
const timestampLine = /<p class="at">.*?<\/p>/s;
const script = readFileSync(
  join(import.meta.dirname, '..', '..', '..', 'functions', 'console', 'client.mjs'),
  'utf8',
);

const runbooks = join(import.meta.dirname, '..', '..', '..', 'docs', 'runbooks');
const runbookFiles = readdirSync(runbooks);

const fleetFilter = contract.input.pick({ find: true, show: true, sort: true });
const invalid = (what: string) => ({
  what,
  code: 'InputInvalid' as const,
  fix: 'Go back to the fleet: /',
});

/** @throws BatonError InputInvalid. */
export const parsePageRequest = (address: URL): PageRequest => {
  const [, kind = '', name = '', ...more] = address.pathname.split('/');
  if (address.pathname === '/') {
    return {
      page: 'fleet',
      filter: parseWith(fleetFilter, Object.fromEntries(address.searchParams), invalid('address')),
    };
  }
  const decoded = decodeURIComponent(name);
  if (kind === 'validator' && more.length === 0) {
    return { page: 'validator', validator: parseWith(validatorId, decoded, invalid('validator')) };
  }
  if (kind === 'failover' && more.length === 0) {
    return { page: 'failover', execution: parseWith(executionName, decoded, invalid('execution')) };
  }
  throw new BatonError('InputInvalid', 'there is no such page', { fix: 'Go back to the fleet: /' });
};

export interface WebPage {
  /** The address to open. */
  readonly url: string;
  /** Notifies every reader that no more updates will come, and closes. */
  close(): Promise<void>;
}

interface Reader {
  readonly page: PageRequest;
  readonly response: ServerResponse;
}

class ConsoleServer {
  readonly #deps: Pick<Deps, ConsoleDeps>;

  readonly #readers = new Set<Reader>();
  readonly #closed = new AbortController();

  constructor(deps: Pick<Deps, ConsoleDeps>) {
    this.#deps = deps;
  }

  async #view(page: PageRequest): Promise<PageView> {
    const { clock } = this.#deps;
    const signal = AbortSignal.any([this.#closed.signal, clock.timeout(readMs)]);
    return readPage(this.#deps, page, signal).catch((error: unknown) =>
      toErrorPage(error, clock.epochMs()),
    );
  }

  async #follow(page: PageRequest, response: ServerResponse): Promise<void> {
    if (this.#readers.size >= maxReaders) {
      response.writeHead(503, headers).end();
      return;
    }
    const reader = { page, response };
    this.#readers.add(reader);
    response.writeHead(200, { ...headers, 'content-type': 'text/event-stream' });
    response.once('close', () => this.#readers.delete(reader));
    let shown = '';
    let shownMs = 0;
    while (this.#readers.has(reader)) {
      const view = await this.#view(page);
      if (!this.#readers.has(reader)) return;
      const content = renderPageContent(view);
      const comparable = content.replace(timestampLine, '');
      // Durations that count up are refreshed occasionally, not at every poll.
      const onlyDurationsChanged =
        stripDurations(comparable) === stripDurations(shown) &&
        view.view.atMs - shownMs < durationRefreshMs;
      // Unchanged content is not sent again, because the user may be selecting text in it.
      if (comparable === shown || onlyDurationsChanged) {
        response.write(`event: still\ndata: ${JSON.stringify(formatUtc(view.view.atMs))}\n\n`);
      } else {
        response.write(`event: page\ndata: ${JSON.stringify(content)}\n\n`);
        shown = comparable;
        shownMs = view.view.atMs;
      }
      await this.#deps.clock.sleep(pollMs, this.#closed.signal).catch(() => undefined);
    }
  }

  /** Refuses requests from another origin, or through another host name (DNS rebinding). */
  #isOwn({ headers: { host, origin } }: IncomingMessage, ownHost: string): boolean {
    return host === ownHost && (origin === undefined || origin === `http://${ownHost}`);
  }

  async serve(request: IncomingMessage, response: ServerResponse, ownHost: string): Promise<void> {
    const send = (status: number, type: string, body: string): void => {
      response
        .writeHead(status, { ...headers, 'content-type': `${type}; charset=utf-8` })
        .end(request.method === 'HEAD' ? undefined : body);
    };
    if (!this.#isOwn(request, ownHost)) return send(403, 'text/plain', 'not for you');
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      return send(405, 'text/plain', 'read only');
    }
    const address = new URL(request.url ?? '/', `http://${ownHost}`);
    if (address.pathname === '/console.css') return send(200, 'text/css', styleSheet());
    if (address.pathname === '/console.js') return send(200, 'text/javascript', script);
    const runbook = runbookFiles.find((file) => address.pathname === `/runbooks/${file}`);
    if (runbook) return send(200, 'text/plain', readFileSync(join(runbooks, runbook), 'utf8'));
    const live = address.pathname === '/events';
    try {
      const path = live
        ? new URL(address.searchParams.get('of') ?? '/', `http://${ownHost}`)
        : address;
      const page = parsePageRequest(path);
      if (live) return await this.#follow(page, response);
      const view = await this.#view(page);
      send(
        view.page === 'trouble' ? 502 : 200,
        'text/html',
        renderDocument(view, `/events?of=${encodeURIComponent(address.pathname + address.search)}`),
      );
    } catch (error) {
      send(404, 'text/html', renderDocument(toErrorPage(error, this.#deps.clock.epochMs()), null));
    }
  }

  /** Resolves when every reader has been notified, or after half a second. */
  async end(): Promise<void> {
    const last = `event: end\ndata: ${JSON.stringify('The drill is over: this page stays as it was at its end.')}\n\n`;
    const flushed = [...this.#readers].map(
      ({ response }) => new Promise<void>((done) => response.end(last, done)),
    );
    this.#readers.clear();
    await Promise.race([Promise.all(flushed), this.#deps.clock.sleep(pollMs)]);
    this.#closed.abort();
  }
}

export const startWeb = async (deps: Pick<Deps, ConsoleDeps>): Promise<WebPage> => {
  const consoleServer = new ConsoleServer(deps);
  let ownHost = '';
  const server = createServer((request, response) => {
    consoleServer.serve(request, response, ownHost).catch((error: unknown) => {
      logFailure('Serving the console', error);
      response.destroy();
    });
  });
  const url = await listen(server);
  ownHost = url.slice('http://'.length);
  return {
    url: `${url}/`,
    close: async () => {
      await consoleServer.end();
      await closeServer(server);
    },
  };
};
