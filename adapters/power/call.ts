import { request as requestByHttp, type IncomingHttpHeaders } from 'node:http';
import { BlockList, isIP } from 'node:net';
import { connect, type TLSSocket } from 'node:tls';
import { restrictLookup, NoResponseError, toNoResponseError } from '../alerts/post.ts';
import { isPublic } from '../alerts/public-address.ts';

/**
 * One TLS request to an endpoint that the operator configured. Nothing is sent until the server is
 * verified, no redirect is followed, and the response is limited in size. Errors never quote the
 * request.
 */

/**
 * Which addresses may be called: the public internet, also private networks, or only this machine
 * (for tests).
 */
export type AddressScope = 'public' | 'private' | 'loopback';

/** The scope that the operator allows for this power controller. */
export const getAddressScope = (
  { allowPrivate }: { readonly allowPrivate?: boolean | undefined },
  loopback: boolean,
): AddressScope => {
  if (loopback) return 'loopback';
  return allowPrivate === true ? 'private' : 'public';
};

export interface PowerCall {
  readonly url: string;
  readonly method: 'GET' | 'POST' | 'PUT' | 'DELETE';
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface CallOptions {
  readonly scope: AddressScope;
  /**
   * The certificate's SHA-256 in hex. Without it, the certificate must be valid for the host name
   * under a trusted CA.
   */
  readonly fingerprint: string | undefined;
  readonly maxBytes: number;
  readonly signal: AbortSignal;
}

export interface Reply {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

const privateNets = new BlockList();
for (const [net, bits] of [
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
] as const) {
  privateNets.addSubnet(net, bits, 'ipv4');
}
privateNets.addSubnet('fc00::', 7, 'ipv6');

/** Never allows link-local addresses, which would reach the instance metadata service. */
export const isAllowedAddress = (address: string, scope: AddressScope): boolean => {
  if (scope === 'loopback') return address === '127.0.0.1';
  if (isPublic(address)) return true;
  const family = isIP(address);
  return (
    scope === 'private' &&
    family !== 0 &&
    privateNets.check(address, family === 4 ? 'ipv4' : 'ipv6')
  );
};

const maxHeaderBytes = 16_384;
const getHost = (url: URL): string => url.hostname.replace(/^\[(.*)\]$/, '$1');
const certificateMismatchError = (): NoResponseError =>
  new NoResponseError('its certificate does not match the configured fingerprint');

const getFingerprint = (socket: TLSSocket): string | undefined => {
  const { fingerprint256 } = socket.getPeerX509Certificate() ?? {};
  return fingerprint256?.replaceAll(':', '').toLowerCase();
};

/** @throws NoResponseError or a TLS error. Nothing has been sent in that case. */
const connectVerified = (
  url: URL,
  { scope, fingerprint, signal }: CallOptions,
): Promise<TLSSocket> => {
  const host = getHost(url);
  if (isIP(host) !== 0 && !isAllowedAddress(host, scope)) {
    throw new NoResponseError('its address is in a range that Baton may not call');
  }
  return new Promise((resolve, reject) => {
    const socket = connect({
      host,
      port: url.port === '' ? 443 : Number(url.port),
      ...(isIP(host) === 0 ? { servername: host } : {}),
      lookup: restrictLookup((address) => isAllowedAddress(address, scope)),
      minVersion: 'TLSv1.2',
      // With a fingerprint, the certificate is compared below, before any byte is sent.
      rejectUnauthorized: fingerprint === undefined,
    });
    const stop = (): void => {
      socket.destroy(new Error('aborted'));
    };
    signal.addEventListener('abort', stop, { once: true });
    if (signal.aborted) stop();
    socket.once('close', () => {
      signal.removeEventListener('abort', stop);
      reject(new NoResponseError('the connection failed'));
    });
    socket.on('error', reject);
    socket.once('secureConnect', () => {
      if (fingerprint === undefined || getFingerprint(socket) === fingerprint) resolve(socket);
      else {
        socket.destroy();
        reject(certificateMismatchError());
      }
    });
  });
};

const sendRequest = (
  socket: TLSSocket,
  url: URL,
  { method, headers, body }: PowerCall,
  maxBytes: number,
): Promise<Reply> =>
  new Promise((resolve, reject) => {
    const bytes = body === undefined ? undefined : Buffer.from(body, 'utf8');
    const call = requestByHttp(
      {
        method,
        path: `${url.pathname}${url.search}`,
        headers: {
          host: url.host,
          connection: 'close',
          ...headers,
          ...(bytes ? { 'content-length': String(bytes.length) } : {}),
        },
        createConnection: () => socket,
        maxHeaderSize: maxHeaderBytes,
      },
      (response) => {
        const chunks: Buffer[] = [];
        let size = 0;
        response.on('data', (chunk: Buffer) => {
          size += chunk.length;
          if (size <= maxBytes) chunks.push(chunk);
          else socket.destroy(new NoResponseError('its response is too long'));
        });
        response.once('end', () => {
          if (size > maxBytes) {
            reject(new NoResponseError('its response is too long'));
          } else {
            resolve({
              status: response.statusCode ?? 0,
              headers: response.headers,
              body: Buffer.concat(chunks).toString('utf8'),
            });
          }
        });
        response.once('error', reject);
        response.once('aborted', () => {
          reject(
            new NoResponseError(
              size > maxBytes ? 'its response is too long' : 'the connection failed',
            ),
          );
        });
      },
    );
    call.once('error', reject);
    call.end(bytes);
  });

/**
 * @throws NoResponseError if no complete response arrived before `signal` aborted, or if the server
 * is not the configured one.
 */
export const call = async (request: PowerCall, options: CallOptions): Promise<Reply> => {
  let socket: TLSSocket | undefined;
  try {
    const url = new URL(request.url);
    if (url.protocol !== 'https:') throw new NoResponseError('its URL does not use TLS');
    socket = await connectVerified(url, options);
    return await sendRequest(socket, url, request, options.maxBytes);
  } catch (error) {
    throw toNoResponseError(error, options.signal);
  } finally {
    socket?.destroy();
  }
};
