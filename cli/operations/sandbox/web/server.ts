import { createServer } from 'node:http';
import { readFileSync, readdirSync } from 'node:fs';
import { basename, join } from 'node:path';
import { runbooksFolder } from '../../../../adapters/os/installation.ts';
import { toPage } from '../../../../functions/console/page.ts';
import { BatonError } from '../../../../core/errors.ts';
import { parseWith } from '../../../../core/parse.ts';
import { executionName, validatorId } from '../../../../core/safety/ids.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { console as contract } from '../../../../functions/contract.ts';
import type { Deps } from '../../../../functions/middleware/deps.ts';
import {
  readPage,
  toErrorPage,
  type ConsoleDeps,
  type PageRequest,
} from '../../../../functions/operators/console-read.ts';
import { closeServer, listen } from '../../../../local/loopback.ts';
import { PageServer, textReply, type ServedPage } from '../../../io/page-server.ts';
import { renderRunbook } from './runbook.ts';

/** Serves the console on loopback, with the same queries and pages as its Lambda function. */

const readMs = durationMs(20_000);
const pollMs = durationMs(500);

const runbookFiles = readdirSync(runbooksFolder);
const readRunbook = (file: string): string => readFileSync(join(runbooksFolder, file), 'utf8');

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

const servePage = async (
  deps: Pick<Deps, ConsoleDeps>,
  address: URL,
  closed: AbortSignal,
): Promise<ServedPage> => {
  const { clock } = deps;
  const runbook = runbookFiles.find((file) => `${address.pathname}.md` === `/runbooks/${file}`);
  if (runbook) {
    const page = renderRunbook(basename(runbook, '.md'), readRunbook(runbook), clock.epochMs());
    return { status: 200, page };
  }
  let request: PageRequest;
  try {
    request = parsePageRequest(address);
  } catch (error) {
    return { status: 404, page: toPage(toErrorPage(error, clock.epochMs())) };
  }
  const signal = AbortSignal.any([closed, clock.timeout(readMs)]);
  const view = await readPage(deps, request, signal).catch((error: unknown) =>
    toErrorPage(error, clock.epochMs()),
  );
  return { status: view.page === 'trouble' ? 502 : 200, page: toPage(view) };
};

export const startWeb = async (deps: Pick<Deps, ConsoleDeps>): Promise<WebPage> => {
  const server = createServer();
  const url = await listen(server);
  const pages = new PageServer({
    clock: deps.clock,
    isOwnHost: (host) => `http://${host}` === url,
    readFile: (path) => {
      const runbook = runbookFiles.find((file) => path === `/runbooks/${file}`);
      return runbook ? textReply(200, readRunbook(runbook)) : null;
    },
    readPage: (address, signal) => servePage(deps, address, signal),
    getPollMs: () => pollMs,
  });
  server.on('request', (request, response) => pages.handle(request, response));
  return {
    url: `${url}/`,
    close: async () => {
      await pages.end({
        event: 'end',
        message: 'The drill is over: this page stays as it was at its end.',
      });
      await closeServer(server);
    },
  };
};
