import { BinaryWriter, WireType } from '@bufbuild/protobuf/wire';
import * as z from 'zod';
import { toOneLine } from '../../../../core/safety/text.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { joinUrl, parseJsonResponse, type HttpLimits } from '../../../shared/rpc/http.ts';
import type { Endpoint } from '../../../shared/rpc/round-cache.ts';
import { bytesField, readFields } from '../../protocol/protobuf.ts';
import { digits, rpcReply } from '../../protocol/reply.ts';

/** The Cosmos SDK's gRPC queries, sent through CometBFT's RPC port. */

const reply = rpcReply({
  response: z.object({
    code: z.number().int().prefault(0),
    codespace: z.string().prefault('sdk'),
    log: z.string().prefault(''),
    height: digits.prefault('0'),
    value: z.string().nullish(),
  }),
});
const methodNotFound = z.object({ error: z.object({ code: z.literal(-32601) }) });

/** The SDK's ErrUnknownRequest. A handler that fails returns it too, but with a height. */
const unknownRequest = 6;
/** The SDK's ErrNotSupported. Returned by a gRPC handler, it keeps only its text. */
const notSupported = { code: 37, log: /feature not supported|code = Unimplemented/ };
/** How a proxy refuses a route. */
const refusingStatuses: readonly number[] = [400, 401, 403, 404, 405, 501];
const pageSize = 1_000;
const maxPages = 20;
const pageLimits: HttpLimits = { requestMs: durationMs(8_000), maxBytes: 8_000_000 };

/** The application returned an error. */
export class QueryFailed extends Error {
  override readonly name: string = 'QueryFailed';
  /** Untrusted text. */
  readonly log: string;

  constructor(method: string, { code, log }: { readonly code: number; readonly log: string }) {
    super(`${method} failed with code ${code}: ${toOneLine(log).slice(0, 100)}`);
    this.log = log;
  }
}

/** The chain lacks the module. */
class QueryUnsupported extends QueryFailed {
  override readonly name = 'QueryUnsupported';
}

/** The endpoint does not pass the query on, which says nothing about the chain. */
class QueryRefused extends Error {
  override readonly name = 'QueryRefused';
}

export const nullIfUnsupported = (error: unknown): null => {
  if (error instanceof QueryUnsupported) return null;
  throw error;
};

/** For callers to whom it only matters that a retry would not help. */
export const nullIfUnavailable = (error: unknown): null =>
  error instanceof QueryRefused ? null : nullIfUnsupported(error);

export interface QueryOptions {
  /** The height of the state to query, if not the latest. */
  readonly at?: number;
  readonly data?: Uint8Array;
  readonly limits?: HttpLimits;
}

/**
 * @returns the response message, and the height of the state that it describes.
 * @throws QueryFailed, QueryRefused, or Error if there is no valid response.
 */
export const queryApp = async (
  { url, request, signal }: Endpoint,
  method: string,
  { at, data, limits }: QueryOptions = {},
): Promise<{ height: number; message: Uint8Array }> => {
  const path =
    `/abci_query?path=%22${method}%22` +
    (data ? `&data=0x${Buffer.from(data).toString('hex')}` : '') +
    (at === undefined ? '' : `&height=${at}`);
  const http = await request(joinUrl(url, path), limits ? { limits } : {}, signal);
  if (refusingStatuses.includes(http.status)) {
    throw new QueryRefused(`/abci_query was refused with HTTP ${http.status}`);
  }
  if (http.status >= 300) throw new Error(`/abci_query: HTTP ${http.status}`);
  const body = parseJsonResponse(http);
  if (methodNotFound.safeParse(body).success)
    throw new QueryRefused('the endpoint does not allow abci_query');
  const { code, codespace, log, height, value } = reply.parse(body).response;
  if (code === 0) return { height, message: Buffer.from(value ?? '', 'base64') };
  const isUnsupported =
    codespace === '' ||
    (code === unknownRequest && height === 0) ||
    (code === notSupported.code && codespace === 'sdk') ||
    notSupported.log.test(log);
  throw new (isUnsupported ? QueryUnsupported : QueryFailed)(method, { code, log });
};

/** Field 1 of the response, which most queries wrap their result in. Null if it is empty. */
export const unwrap = (message: Uint8Array): Uint8Array | null => {
  let inner: Uint8Array | null = null;
  readFields(message, { 1: bytesField((bytes) => (inner = bytes)) });
  return inner;
};

/** A module's parameters, once per round. Null if the chain has no such module. */
export const queryParams = <T>(
  endpoint: Endpoint,
  method: string,
  decode: (params: Uint8Array) => T,
): Promise<T | null> =>
  endpoint.cache.once(method, async () => {
    const response = await queryApp(endpoint, method).catch(nullIfUnsupported);
    const params = response && unwrap(response.message);
    return params && decode(params);
  });

interface ListQuery {
  readonly method: string;
  /** The number of the request's `pagination` field. */
  readonly pageField: number;
  /** The request's other fields, encoded. */
  readonly filter?: Uint8Array;
}

const encodePageRequest = ({ pageField, filter }: ListQuery, key: Uint8Array): Uint8Array => {
  const writer = new BinaryWriter();
  if (filter) writer.raw(filter);
  writer.tag(pageField, WireType.LengthDelimited).fork();
  if (key.length > 0) writer.tag(1, WireType.LengthDelimited).bytes(key);
  return writer.tag(3, WireType.Varint).uint64(pageSize).join().finish();
};

/** Reads all pages of a list. */
export const queryList = async <T>(
  endpoint: Endpoint,
  list: ListQuery,
  decode: (item: Uint8Array) => T,
): Promise<{ height: number; items: T[] }> => {
  const { method } = list;
  const items: T[] = [];
  let key: Uint8Array = new Uint8Array();
  for (let page = 0; page < maxPages; page += 1) {
    const data = encodePageRequest(list, key);
    const { height, message } = await queryApp(endpoint, method, { data, limits: pageLimits });
    key = new Uint8Array();
    readFields(message, {
      1: bytesField((item) => items.push(decode(item))),
      2: bytesField((pagination) => (key = unwrap(pagination) ?? key)),
    });
    if (key.length === 0) return { height, items };
  }
  throw new Error(`${method} lists more than ${maxPages} pages`);
};
