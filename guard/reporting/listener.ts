import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { logFailure } from '../../adapters/os/failure-log.ts';
import { formatListenAddress, type ListenAddress } from '../../core/listen-address.ts';
import { metricsContentType } from '../../core/prometheus.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { GuardConfig } from '../config/config.ts';
import { formatGuardMetrics, type GuardStatus } from './metrics.ts';

/**
 * The guard's optional HTTP listener, with `/holder` for load balancers and `/metrics`. It shares a
 * process with the signer, so it is bounded in every way, and none of its failures is fatal.
 */

export const maxConnections = 64;
const connectionMs = durationMs(5_000);
const retryMs = durationMs(10_000);
const maxHeaderBytes = 8_192;
/** HAProxy's health check sends OPTIONS by default. */
const methods = ['GET', 'HEAD', 'OPTIONS'];

export interface ListenerOptions {
  readonly config: GuardConfig;
  readonly address: ListenAddress;
  readonly clock: Pick<Clock, 'sleep'>;
  /** Called for each request. */
  readonly getStatus: () => GuardStatus;
  readonly log: (message: string) => void;
}

const respond = (
  { config, getStatus }: ListenerOptions,
  { method = '', url = '' }: IncomingMessage,
  response: ServerResponse,
): void => {
  const send = (status: number, body: string, type = 'text/plain; charset=utf-8'): void => {
    response
      .writeHead(status, {
        allow: methods.join(', '),
        'cache-control': 'no-store',
        connection: 'close',
        'content-type': type,
      })
      .end(body);
  };
  const [path] = url.split('?');
  if (!methods.includes(method)) send(405, 'This server is read-only.\n');
  else if (path === '/metrics')
    send(200, formatGuardMetrics(config, getStatus()), metricsContentType);
  else if (path !== '/holder') send(404, 'The paths are /holder and /metrics.\n');
  else if (getStatus().maySign) send(200, `This node may sign for ${config.validator}.\n`);
  else send(503, `This node may not sign for ${config.validator}.\n`);
};

/**
 * At the limit the oldest connection is closed, not the newest. Otherwise idle connections could
 * lock out a load balancer, which would take the holder for dead.
 */
const limitConnections = (server: Server, clock: ListenerOptions['clock']): void => {
  const open = new Set<Socket>();
  server.on('connection', (socket) => {
    const [oldest] = open;
    if (oldest && open.size >= maxConnections) {
      open.delete(oldest);
      oldest.destroy();
      logFailure('Keeping a connection to the listener', `more than ${maxConnections} are open`);
    }
    open.add(socket);
    const closed = new AbortController();
    socket.once('close', () => {
      open.delete(socket);
      closed.abort();
    });
    clock.sleep(connectionMs, closed.signal).then(
      () => socket.destroy(),
      () => undefined,
    );
  });
};

/** Serves until the signal aborts. It retries while the address is unavailable, and never rejects. */
export const runListener = async (options: ListenerOptions, signal: AbortSignal): Promise<void> => {
  const { address, clock, log } = options;
  const name = formatListenAddress(address);
  const limits = { maxHeaderSize: maxHeaderBytes, requireHostHeader: false };
  const server = createServer(limits, (request, response) => {
    try {
      respond(options, request, response);
    } catch (error) {
      logFailure('Responding on the listener', error);
      response.destroy();
    }
  });
  server.maxRequestsPerSocket = 1;
  server.on('error', (error) => logFailure(`Listening on ${name}`, error));
  limitConnections(server, clock);
  while (!signal.aborted) {
    // The handler above logs the error.
    const isListening = await once(server.listen(address.port, address.host), 'listening').then(
      () => true,
      () => false,
    );
    if (isListening) {
      log(`Serving /holder and /metrics on ${name}.`);
      break;
    }
    await clock.sleep(retryMs, signal).catch(() => undefined);
  }
  if (!signal.aborted) await once(signal, 'abort');
  server.close();
  server.closeAllConnections();
};
