import { readFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { join } from 'node:path';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { root } from '../../adapters/os/installation.ts';
import { stripDurations } from '../../core/approvals/timestamps.ts';
import { durationMs, formatUtc, type Clock, type DurationMs } from '../../core/safety/time.ts';
import { renderFrame, renderFramedDocument, type Page } from '../../functions/console/frame.ts';
import { toHtmlString } from '../../functions/console/html.ts';
import { style } from '../../functions/console/style.ts';

/** Serves the console's pages, read-only, with live updates through server-sent events. */

const durationRefreshMs = 5_000;
const flushMs = durationMs(500);
/** A browser keeps up to six connections to a host, so a few users never need more than this. */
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

export interface Reply {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

export const textReply = (status: number, body: string, type = 'text/plain'): Reply => ({
  status,
  contentType: `${type}; charset=utf-8`,
  body,
});

export interface ServedPage {
  /** A page with status 404 gets no live updates. */
  readonly status: number;
  readonly page: Page;
}

export interface PageServerOptions {
  readonly clock: Pick<Clock, 'sleep'>;
  /** False for a Host header that may come from DNS rebinding. */
  readonly isOwnHost: (host: string) => boolean;
  /** The reply for a path that is not a page, or null. */
  readonly readFile: (path: string) => Reply | null;
  readonly readPage: (address: URL, signal: AbortSignal) => ServedPage | Promise<ServedPage>;
  /** The pause between two updates of a live page. */
  readonly getPollMs: () => DurationMs;
}

export const formatEvent = (name: string, data: string): string =>
  `event: ${name}\ndata: ${JSON.stringify(data)}\n\n`;

/** Only the path and the query of the result are used. */
const parseAddress = (target: string): URL | null => URL.parse(target, 'http://localhost');

export class PageServer {
  readonly #options: PageServerOptions;
  readonly #script = readFileSync(join(root, 'functions', 'console', 'client.mjs'), 'utf8');
  readonly #readers = new Set<ServerResponse>();
  readonly #closed = new AbortController();

  constructor(options: PageServerOptions) {
    this.#options = options;
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    this.#route(request, response)
      .then((reply) => {
        if (reply === null) return;
        response
          .writeHead(reply.status, { ...headers, 'content-type': reply.contentType })
          .end(reply.body);
      })
      .catch((error: unknown) => {
        logFailure('Serving a page', error);
        response.destroy();
      });
  }

  /**
   * Ends the live updates. Resolves when every reader has been notified, or after half a second.
   * @param notice `end` is final. After `away`, the page reconnects once the server is back.
   */
  async end(notice: { readonly event: 'end' | 'away'; readonly message: string }): Promise<void> {
    const last = formatEvent(notice.event, notice.message);
    const flushed = [...this.#readers].map(
      (response) => new Promise<void>((done) => response.end(last, done)),
    );
    this.#readers.clear();
    const timeout = this.#options.clock.sleep(flushMs, this.#closed.signal).catch(() => undefined);
    await Promise.race([Promise.all(flushed), timeout]);
    this.#closed.abort();
  }

  /** Resolves with null if the response was an event stream. */
  async #route(request: IncomingMessage, response: ServerResponse): Promise<Reply | null> {
    const { isOwnHost, readFile, readPage } = this.#options;
    const { host = '', origin } = request.headers;
    if (!isOwnHost(host) || (origin !== undefined && URL.parse(origin)?.host !== host)) {
      return textReply(403, 'Refused: the Host or Origin header names another site.\n');
    }
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      response.setHeader('allow', 'GET, HEAD');
      return textReply(405, 'This server is read-only.\n');
    }
    const requested = parseAddress(request.url ?? '/');
    const isStream = requested?.pathname === '/events';
    const address = isStream ? parseAddress(requested.searchParams.get('of') ?? '/') : requested;
    if (address === null) return textReply(400, 'The address is malformed.\n');
    const file = isStream
      ? null
      : (this.#readAsset(address.pathname) ?? readFile(address.pathname));
    if (file) return file;
    const { status, page } = await readPage(address, this.#closed.signal);
    if (status === 404) return textReply(status, renderFramedDocument(page, null), 'text/html');
    if (isStream && request.method === 'GET') return this.#follow(address, page, response);
    const live = `/events?of=${encodeURIComponent(address.pathname + address.search)}`;
    return textReply(status, renderFramedDocument(page, live), 'text/html');
  }

  #readAsset(path: string): Reply | null {
    if (path === '/console.css') return textReply(200, toHtmlString(style), 'text/css');
    return path === '/console.js' ? textReply(200, this.#script, 'text/javascript') : null;
  }

  async #follow(address: URL, first: Page, response: ServerResponse): Promise<Reply | null> {
    const { clock, readPage, getPollMs } = this.#options;
    if (response.destroyed) return null;
    if (this.#readers.size >= maxReaders) return textReply(503, 'Too many pages are open.\n');
    this.#readers.add(response);
    response.once('close', () => this.#readers.delete(response));
    response.writeHead(200, { ...headers, 'content-type': 'text/event-stream' });
    let page: Page | null = first;
    let shown = '';
    let shownMs = 0;
    while (this.#readers.has(response)) {
      if (page !== null) {
        const content = toHtmlString(renderFrame({ kind: 'page' }, page));
        const comparable = content.replace(timestampLine, '');
        // Durations that count up are refreshed occasionally, not at every poll.
        const onlyDurationsChanged =
          page.atMs - shownMs < durationRefreshMs &&
          stripDurations(comparable) === stripDurations(shown);
        if (comparable === shown || onlyDurationsChanged) {
          response.write(formatEvent('still', formatUtc(page.atMs)));
        } else {
          response.write(formatEvent('page', content));
          shown = comparable;
          shownMs = page.atMs;
        }
      }
      await clock.sleep(getPollMs(), this.#closed.signal).catch(() => undefined);
      // A reader that has not taken the last update gets no other, or they would pile up in memory.
      const isReady = this.#readers.has(response) && !response.writableNeedDrain;
      page = isReady ? (await readPage(address, this.#closed.signal)).page : null;
    }
    return null;
  }
}
