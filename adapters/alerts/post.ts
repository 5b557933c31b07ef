import { lookup, type LookupAddress } from 'node:dns';
import { request as requestByHttp, type Agent } from 'node:http';
import { request as requestByHttps } from 'node:https';
import { isIP, type LookupFunction } from 'node:net';
import type { DestinationReply, DestinationRequest } from './destination.ts';
import { isPublic } from './public-address.ts';
import type { AlertScope } from './url.ts';

/**
 * One request to a destination. The address is checked at connection time, so DNS cannot
 * redirect it afterwards. No redirect is followed, and the response is limited in size. Errors
 * never quote the URL.
 */

const maxBodyBytes = 16_384;
const maxHeaderBytes = 16_384;

export interface PostResponse extends DestinationReply {
  /** From the `retry-after` header; undefined if it is missing or invalid. */
  readonly retryAfterSeconds: number | undefined;
}

/** Why there is no response. The message never quotes the request. */
export class NoResponseError extends Error {}

class ForbiddenAddressError extends Error {}
const forbiddenAddress = (): Error =>
  new ForbiddenAddressError('the host resolves to an address that is not public');

/** A DNS lookup that fails if any resolved address is not allowed. */
export const restrictLookup =
  (isAllowed: (address: string) => boolean): LookupFunction =>
  (hostname, options, callback) => {
    lookup(hostname, { ...options, all: true }, (error, addresses: LookupAddress[]) => {
      const [first] = addresses ?? [];
      if (error || first === undefined) callback(error ?? forbiddenAddress(), []);
      else if (!addresses.every(({ address }) => isAllowed(address)))
        callback(forbiddenAddress(), []);
      else if (options.all === true) callback(null, addresses);
      else callback(null, first.address, first.family);
    });
  };
const publicLookup = restrictLookup(isPublic);

export const isAllowedUrl = (url: URL, scope: AlertScope): boolean => {
  const host = url.hostname.replace(/^\[(.*)\]$/, '$1');
  if (scope === 'any') return true;
  if (scope === 'loopback') return url.protocol === 'http:' && host === '127.0.0.1';
  // `publicLookup` checks host names, but an IP address bypasses it.
  return url.protocol === 'https:' && (isIP(host) === 0 || isPublic(host));
};

/**
 * Matches system and TLS error codes, such as ECONNREFUSED. Their messages are not used, because
 * they may quote the request.
 */
const errorCodePattern = /^[A-Z][A-Z_]{2,60}$/;

/** Describes a failure without quoting the request. */
export const toNoResponseError = (error: unknown, signal: AbortSignal): NoResponseError => {
  if (error instanceof NoResponseError) return error;
  if (signal.aborted) return new NoResponseError('no answer in time');
  if (error instanceof ForbiddenAddressError) return new NoResponseError(error.message);
  const { code } = error as { code?: unknown };
  return new NoResponseError(
    typeof code === 'string' && errorCodePattern.test(code) ? code : 'the connection failed',
  );
};

const parseSeconds = (header: string | undefined): number | undefined =>
  /^\d{1,6}$/.test(header ?? '') ? Number(header) : undefined;

interface PostTarget {
  readonly reach: AlertScope;
  readonly signal: AbortSignal;
  /** For a proxy, which resolves names itself. It is therefore used only with the scope `any`. */
  readonly getAgent?: ((url: URL) => Agent) | undefined;
}

/**
 * @throws NoResponseError if no complete response arrived before `signal` aborted, or if the
 * address is not allowed.
 */
export const post = async (
  request: DestinationRequest,
  target: PostTarget,
): Promise<PostResponse> => {
  const { reach: scope, signal } = target;
  const url = new URL(request.url);
  if (!isAllowedUrl(url, scope))
    throw new NoResponseError('the host resolves to an address that is not public');
  const body = Buffer.from(request.body, 'utf8');
  const headers = {
    'user-agent': 'Baton',
    ...request.headers,
    'content-length': String(body.length),
  };
  const send = url.protocol === 'https:' ? requestByHttps : requestByHttp;
  try {
    return await new Promise<PostResponse>((resolve, reject) => {
      const options = {
        method: request.method ?? 'POST',
        headers,
        agent: (scope === 'any' && target.getAgent?.(url)) || false,
        signal,
        maxHeaderSize: maxHeaderBytes,
      };
      const call = send(
        url,
        scope === 'public' ? { ...options, lookup: publicLookup } : options,
        (response) => {
          const { statusCode: status = 0, headers: responseHeaders } = response;
          const chunks: Buffer[] = [];
          let size = 0;
          const done = (): void => {
            const text = Buffer.concat(chunks).toString('utf8');
            resolve({
              status,
              body: size > maxBodyBytes ? '' : text,
              retryAfterSeconds: parseSeconds(responseHeaders['retry-after']),
            });
          };
          response.on('data', (chunk: Buffer) => {
            size += chunk.length;
            if (size <= maxBodyBytes) chunks.push(chunk);
            else {
              done();
              call.destroy();
            }
          });
          response.once('end', done);
          response.once('error', reject);
        },
      );
      call.on('error', reject);
      // A request that still waits for a proxy's tunnel does not react to its signal.
      signal.addEventListener('abort', () => {
        reject(signal.reason as Error);
      });
      call.end(body);
    });
  } catch (error) {
    throw toNoResponseError(error, signal);
  }
};
