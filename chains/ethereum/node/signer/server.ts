import { once } from 'node:events';
import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { logFailure } from '../../../../adapters/os/failure-log.ts';
import { BulkQueue } from './bulk-queue.ts';
import type { BlsOutcome } from './signer.ts';

/** Serves the signer over HTTP with the Web3Signer API, on loopback only. */

/** Since Gloas, a request may contain an entire execution payload in hex. */
const maxBodyBytes = 8_000_000;
const headersTimeoutMs = 5_000;
const requestTimeoutMs = 10_000;
/** Longer than an epoch, because a new connection must first be traced to its user. */
const keepAliveMs = 420_000;
/** A client may open one connection for each key at once. A dropped one is retried after a second. */
const backlog = 4_096;

const readBody = async (request: IncomingMessage): Promise<unknown> => {
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxBodyBytes) throw new RangeError(`the body is larger than ${maxBodyBytes} bytes`);
    chunks.push(chunk);
  }
  return JSON.parse(Buffer.concat(chunks).toString('utf8'));
};

const reply = (response: ServerResponse, status: number, body: unknown): void => {
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
};

const signPath = /^\/api\/v1\/eth2\/sign\/((?:0x)?[0-9a-fA-F]{96})$/;
// Prevents DNS rebinding: a web page on this machine must not reach the signer under another name.
const localHostPattern = /^(127\.0\.0\.1|localhost)(:\d{1,5})?$/;

/** What the server exposes: the public keys, and signatures for allowed duties. */
export interface SignerService {
  readonly publicKeys: readonly string[];
  readonly admits: (caller: Socket) => Promise<boolean>;
  readonly sign: (publicKey: string, body: unknown) => BlsOutcome | Promise<BlsOutcome>;
  /** The client has sent a signing request that does not get as far as `sign`. */
  readonly onUnreadable?: (kind: string, reason: string) => void;
}

const handleRequest = async (
  { signer, bulk }: { readonly signer: SignerService; readonly bulk: BulkQueue },
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> => {
  const path = (request.url ?? '').split('?')[0] ?? '';
  if (!localHostPattern.test(request.headers.host ?? '')) {
    reply(response, 400, { message: 'not for this host' });
    return;
  }
  if (request.method === 'GET' && path === '/upcheck') {
    reply(response, 200, { status: 'OK' });
    return;
  }
  if (request.method === 'GET' && path === '/api/v1/eth2/publicKeys') {
    reply(response, 200, signer.publicKeys);
    return;
  }
  const key = signPath.exec(path)?.[1];
  if (request.method !== 'POST' || key === undefined) {
    const isForSigning = request.method === 'POST' && path.includes('/sign');
    if (isForSigning && (await signer.admits(request.socket))) {
      signer.onUnreadable?.('a request to an unknown route', path);
    }
    reply(response, 404, { message: 'no such path' });
    return;
  }
  if (!(await bulk.pauseFor(signer.admits(request.socket)))) {
    reply(response, 403, {
      message: 'only the user of the validator client may request signatures (chain.clientUid)',
    });
    return;
  }
  let body: unknown;
  try {
    body = await readBody(request);
  } catch (error) {
    const message =
      error instanceof RangeError ? error.message : 'the body is not a signing request in JSON';
    // Any other error is a lost connection.
    if (error instanceof RangeError || error instanceof SyntaxError) {
      signer.onUnreadable?.('an unreadable request', message);
    }
    reply(response, 400, { message });
    return;
  }
  await bulk.wait(body);
  const outcome = await signer.sign(key, body);
  if (outcome.ok) reply(response, 200, { signature: outcome.signature });
  else reply(response, outcome.status, { message: outcome.reason });
};

/**
 * Serves until the signal aborts. Resolves once it is listening.
 * @param options.port 0 picks a free port.
 */
export const serveSigner = async (options: {
  signer: SignerService;
  port: number;
  signal: AbortSignal;
}): Promise<{ port: number; ended: Promise<void> }> => {
  const bulk = new BulkQueue(systemClock);
  const server: Server = createServer(
    {
      headersTimeout: headersTimeoutMs,
      requestTimeout: requestTimeoutMs,
      keepAliveTimeout: keepAliveMs,
    },
    (request, response) => {
      handleRequest({ signer: options.signer, bulk }, request, response).catch((error: unknown) => {
        logFailure('Handling a signing request', error);
        response.destroy();
      });
    },
  );
  server.listen(options.port, '127.0.0.1', backlog);
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const ended = once(server, 'close').then(() => undefined);
  const stop = (): void => {
    server.closeAllConnections();
    server.close();
  };
  if (options.signal.aborted) stop();
  else options.signal.addEventListener('abort', stop, { once: true });
  return { port, ended };
};
