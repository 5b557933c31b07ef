import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { systemClock } from '../../../adapters/os/clock.ts';
import { logFailure } from '../../../adapters/os/failure-log.ts';
import { version } from '../../../adapters/os/installation.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatListenAddress, type ListenAddress } from '../../../core/listen-address.ts';
import { metricsContentType } from '../../../core/prometheus.ts';
import { durationMs, formatUtc, type Clock } from '../../../core/safety/time.ts';
import { PageServer, textReply, type Reply } from '../../io/page-server.ts';
import { formatWatchMetrics } from './metrics.ts';
import { buildPage } from './pages.ts';
import { isStalled, type WatchView } from './view.ts';

/** What `baton watch --listen` serves: the live pages, `/metrics` and `/healthz`. */

export interface WatchServerOptions {
  readonly listen: ListenAddress;
  readonly getView: () => WatchView;
  readonly clock?: Pick<Clock, 'epochMs' | 'sleep'>;
}

export interface WatchServer {
  /** The address to open. */
  readonly url: string;
  /** Notifies the open pages, and closes every connection. */
  close(): Promise<void>;
}

/** Leaves file descriptors for the probes. */
const maxConnections = 256;
const requestTimeoutMs = 10_000;
/** A large fleet's page costs more to render, so it is updated less often. */
const pollMsPerValidator = 5;
const minPollMs = 1_000;
const maxPollMs = 10_000;

const loopbackName = /^(?:localhost|127(?:\.\d{1,3}){3}|\[::1\])$/;

const isLoopback = ({ address }: AddressInfo): boolean =>
  address === '::1' || /^(?:::ffff:)?127\./.test(address);

const checkLiveness = (view: WatchView, nowMs: number): Reply =>
  isStalled(view, nowMs)
    ? textReply(
        503,
        `No round has finished since ${formatUtc(view.lastRoundMs ?? view.startedMs)}.\n`,
      )
    : textReply(200, 'ok\n');

const explainListenError = (code: string | undefined): { reason: string; fix: string } => {
  switch (code) {
    case 'EADDRINUSE':
      return {
        reason: 'the port is in use',
        fix: 'Stop the program that uses it, which may be another baton watch, or choose another port.',
      };
    case 'EACCES':
      return { reason: 'this user may not use the port', fix: 'Choose a port above 1023.' };
    default:
      return {
        reason: `the host is not an address of this machine (${code})`,
        fix: 'Write a port alone for this machine only, or 0.0.0.0:PORT for every interface.',
      };
  }
};

const bind = async (server: Server, listen: ListenAddress): Promise<AddressInfo> => {
  try {
    await once(server.listen(listen.port, listen.host), 'listening');
  } catch (cause) {
    const { reason, fix } = explainListenError((cause as NodeJS.ErrnoException).code);
    const message = `cannot listen on ${formatListenAddress(listen)}: ${reason}`;
    throw new BatonError('InputInvalid', message, { cause, field: '--listen', fix });
  }
  return server.address() as AddressInfo;
};

/** @throws BatonError InputInvalid if the address is unavailable. */
export const startServer = async ({
  listen,
  getView,
  clock = systemClock,
}: WatchServerOptions): Promise<WatchServer> => {
  const batonVersion = version();
  const server = createServer({ requestTimeout: requestTimeoutMs });
  server.maxConnections = maxConnections;
  const bound = await bind(server, listen);
  const pages = new PageServer({
    clock,
    // Any port is accepted, because an SSH tunnel may use another.
    isOwnHost: (host) => {
      const name = host.replace(/:\d+$/, '').toLowerCase();
      return !isLoopback(bound) || loopbackName.test(name) || name === listen.host.toLowerCase();
    },
    readFile: (path) => {
      if (path === '/healthz') return checkLiveness(getView(), clock.epochMs());
      if (path !== '/metrics') return null;
      const body = formatWatchMetrics(getView(), clock.epochMs(), batonVersion);
      return { status: 200, contentType: metricsContentType, body };
    },
    readPage: (address) => buildPage(getView(), address, clock.epochMs()),
    getPollMs: () => {
      const pollMs = getView().validators.length * pollMsPerValidator;
      return durationMs(Math.min(maxPollMs, Math.max(minPollMs, pollMs)));
    },
  });
  server.on('request', (request, response) => pages.handle(request, response));
  server.on('error', (error) => logFailure('Accepting a connection', error));
  const isWildcard = bound.address === '0.0.0.0' || bound.address === '::';
  const host = isWildcard ? '127.0.0.1' : bound.address;
  return {
    url: `http://${formatListenAddress({ host, port: bound.port })}/`,
    close: async () => {
      await pages.end({
        event: 'away',
        message: '! The watcher has stopped. This page will update when it runs again.',
      });
      const closed = new Promise((resolve) => server.close(resolve));
      server.closeAllConnections();
      await closed;
    },
  };
};
