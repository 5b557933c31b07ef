import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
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
 * The console as a page on loopback: the same reader and the same pages as the function, live by
 * server-sent events. Reads only.
 */

const readMs = durationMs(20_000);
const agesEveryMs = 5_000;
const everyMs = durationMs(500);
/**
 * Browsers keep six connections to one place; more than this many readers are not of one person.
 */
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

/** The line that says as of when a page is. */
const moment = /<p class="at">.*?<\/p>/s;
const script = readFileSync(
  join(import.meta.dirname, '..', '..', '..', 'functions', 'console', 'client.mjs'),
  'utf8',
);

const runbooks = join(import.meta.dirname, '..', '..', '..', 'docs', 'runbooks');
const runbookFiles = readdirSync(runbooks);

const asked = contract.input.pick({ find: true, show: true, sort: true });
const invalid = (what: string) => ({
  what,
  code: 'InputInvalid' as const,
  fix: 'Go back to the fleet: /',
});

/** @throws BatonError InputInvalid. */
export const wantedAt = (address: URL): PageRequest => {
  const [, kind = '', name = '', ...more] = address.pathname.split('/');
  if (address.pathname === '/') {
    return {
      page: 'fleet',
      asked: parseWith(asked, Object.fromEntries(address.searchParams), invalid('address')),
    };
  }
  const plain = decodeURIComponent(name);
  if (kind === 'validator' && more.length === 0) {
    return { page: 'validator', validator: parseWith(validatorId, plain, invalid('validator')) };
  }
  if (kind === 'failover' && more.length === 0) {
    return { page: 'failover', execution: parseWith(executionName, plain, invalid('execution')) };
  }
  throw new BatonError('InputInvalid', 'there is no such page', { fix: 'Go back to the fleet: /' });
};

export interface WebPage {
  /** The address to open. */
  readonly url: string;
  /** Tells every reader that nothing more will come, and closes. */
  close(): Promise<void>;
}

interface Reader {
  readonly wanted: PageRequest;
  readonly response: ServerResponse;
}

class Web {
  readonly #deps: Pick<Deps, ConsoleDeps>;

  readonly #readers = new Set<Reader>();
  readonly #closed = new AbortController();

  constructor(deps: Pick<Deps, ConsoleDeps>) {
    this.#deps = deps;
  }

  async #view(wanted: PageRequest): Promise<PageView> {
    const { clock } = this.#deps;
    const signal = AbortSignal.any([this.#closed.signal, clock.timeout(readMs)]);
    return readPage(this.#deps, wanted, signal).catch((error: unknown) =>
      toErrorPage(error, clock.epochMs()),
    );
  }

  async #follow(wanted: PageRequest, response: ServerResponse): Promise<void> {
    if (this.#readers.size >= maxReaders) {
      response.writeHead(503, headers).end();
      return;
    }
    const reader = { wanted, response };
    this.#readers.add(reader);
    response.writeHead(200, { ...headers, 'content-type': 'text/event-stream' });
    response.once('close', () => this.#readers.delete(reader));
    let shown = '';
    let shownMs = 0;
    while (this.#readers.has(reader)) {
      const view = await this.#view(wanted);
      if (!this.#readers.has(reader)) return;
      const inside = renderPageContent(view);
      const told = inside.replace(moment, '');
      // Seconds that count up are renewed now and then, not with each look.
      const onlyTime =
        stripDurations(told) === stripDurations(shown) && view.view.atMs - shownMs < agesEveryMs;
      // What has not changed is not put there anew: somebody may be marking a line of it.
      if (told === shown || onlyTime) {
        response.write(`event: still\ndata: ${JSON.stringify(formatUtc(view.view.atMs))}\n\n`);
      } else {
        response.write(`event: page\ndata: ${JSON.stringify(inside)}\n\n`);
        shown = told;
        shownMs = view.view.atMs;
      }
      await this.#deps.clock.sleep(everyMs, this.#closed.signal).catch(() => undefined);
    }
  }

  /** Whoever is led here by another page, or by another name of this machine, is not let in. */
  #isOwn({ headers: { host, origin } }: IncomingMessage, own: string): boolean {
    return host === own && (origin === undefined || origin === `http://${own}`);
  }

  async serve(request: IncomingMessage, response: ServerResponse, own: string): Promise<void> {
    const send = (status: number, type: string, body: string): void => {
      response
        .writeHead(status, { ...headers, 'content-type': `${type}; charset=utf-8` })
        .end(request.method === 'HEAD' ? undefined : body);
    };
    if (!this.#isOwn(request, own)) return send(403, 'text/plain', 'not for you');
    if (request.method !== 'GET' && request.method !== 'HEAD') {
      return send(405, 'text/plain', 'read only');
    }
    const address = new URL(request.url ?? '/', `http://${own}`);
    if (address.pathname === '/console.css') return send(200, 'text/css', styleSheet());
    if (address.pathname === '/console.js') return send(200, 'text/javascript', script);
    const runbook = runbookFiles.find((file) => address.pathname === `/runbooks/${file}`);
    if (runbook) return send(200, 'text/plain', readFileSync(join(runbooks, runbook), 'utf8'));
    const live = address.pathname === '/events';
    try {
      const path = live ? new URL(address.searchParams.get('of') ?? '/', `http://${own}`) : address;
      const wanted = wantedAt(path);
      if (live) return await this.#follow(wanted, response);
      const view = await this.#view(wanted);
      send(
        view.page === 'trouble' ? 502 : 200,
        'text/html',
        renderDocument(view, `/events?of=${encodeURIComponent(address.pathname + address.search)}`),
      );
    } catch (error) {
      send(404, 'text/html', renderDocument(toErrorPage(error, this.#deps.clock.epochMs()), null));
    }
  }

  /** Resolves when every reader was told, or after half a second. */
  async end(): Promise<void> {
    const last = `event: end\ndata: ${JSON.stringify('The drill is over: this page stays as it was at its end.')}\n\n`;
    const told = [...this.#readers].map(
      ({ response }) => new Promise<void>((done) => response.end(last, done)),
    );
    this.#readers.clear();
    await Promise.race([Promise.all(told), this.#deps.clock.sleep(everyMs)]);
    this.#closed.abort();
  }
}

/** Starts the page. */
export const startWeb = async (deps: Pick<Deps, ConsoleDeps>): Promise<WebPage> => {
  const web = new Web(deps);
  let own = '';
  const server = createServer((request, response) => {
    web.serve(request, response, own).catch(() => {
      response.destroy();
    });
  });
  const url = await listen(server);
  own = url.slice('http://'.length);
  return {
    url: `${url}/`,
    close: async () => {
      await web.end();
      await closeServer(server);
    },
  };
};
