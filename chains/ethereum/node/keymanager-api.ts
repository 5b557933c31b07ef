import { readFileSync } from 'node:fs';
import { request as requestByHttp, type IncomingMessage } from 'node:http';
import { request as requestByHttps } from 'node:https';
import { decodeText } from '../../../adapters/os/text-file.ts';

/** One request to a validator client's keymanager API, on loopback. */

export interface KeymanagerEndpoint {
  readonly url: string;
  /** The file with the bearer token; null if the client requires none. */
  readonly tokenFile: string | null;
  /** The token itself, for an endpoint without a file. */
  readonly token?: string;
  /** With https: the only trusted CA. Defaults to Node's. */
  readonly caFile?: string | undefined;
}

export interface KeymanagerRequest {
  readonly method: 'GET' | 'POST' | 'DELETE';
  readonly path: string;
  readonly body?: unknown;
}

const maxReplyBytes = 500_000_000;

/** Reads the last line, because older Prysm files have a secret on the line before. */
export const parseToken = (bytes: Buffer): string =>
  decodeText(bytes)
    .trim()
    .split(/[\r\n]/)
    .at(-1) ?? '';

const send = (
  { url, tokenFile, token, caFile }: KeymanagerEndpoint,
  { method, path, body }: KeymanagerRequest,
  signal: AbortSignal,
): Promise<IncomingMessage> =>
  new Promise((resolve, reject) => {
    const target = new URL(path, url);
    const text = body === undefined ? '' : JSON.stringify(body);
    const bearer = tokenFile === null ? token : parseToken(readFileSync(tokenFile));
    const headers = {
      accept: 'application/json',
      // Node sets no length for the body of a DELETE.
      'content-length': Buffer.byteLength(text),
      ...(body === undefined ? {} : { 'content-type': 'application/json' }),
      ...(bearer === undefined ? {} : { authorization: `Bearer ${bearer}` }),
    };
    const trust = caFile === undefined ? {} : { ca: readFileSync(caFile) };
    const request = target.protocol === 'https:' ? requestByHttps : requestByHttp;
    // No keep-alive, because the client is restarted between requests.
    request(target, { method, headers, signal, agent: false, ...trust }, resolve)
      .on('error', reject)
      .end(text);
  });

/** @throws if the client is unreachable or untrusted, or its response is too large. */
export const callKeymanager = async (
  endpoint: KeymanagerEndpoint,
  request: KeymanagerRequest,
  signal: AbortSignal,
): Promise<{ status: number; text: string }> => {
  const response = await send(endpoint, request, signal);
  const chunks: Buffer[] = [];
  let size = 0;
  for await (const chunk of response as AsyncIterable<Buffer>) {
    size += chunk.length;
    if (size > maxReplyBytes) throw new Error(`the response is larger than ${maxReplyBytes} bytes`);
    chunks.push(chunk);
  }
  return { status: response.statusCode ?? 0, text: Buffer.concat(chunks).toString('utf8') };
};
