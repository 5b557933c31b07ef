import * as z from 'zod';
import { parseJsonResponse, request, type HttpLimits, type HttpRequest } from './http.ts';

/** JSON-RPC 2.0 over HTTP. Responses are untrusted, so callers must parse them. */

/** One request per connection, so the id is constant. A response with another id is rejected. */
const id = 'baton';

const rpcError = z.looseObject({ code: z.number().int(), message: z.string() });
const envelope = z.looseObject({ jsonrpc: z.literal('2.0'), id: z.literal(id) });

/** The endpoint returned a JSON-RPC error. */
export class RpcRefused extends Error {
  override readonly name = 'RpcRefused';
  readonly code: number;

  constructor(code: number, message: string) {
    super(`${code}: ${message.slice(0, 200)}`);
    this.code = code;
  }
}

export type RpcCall = (
  url: string,
  request: { method: string; params?: unknown },
  signal: AbortSignal,
) => Promise<unknown>;

/**
 * The call returns the `result`. It throws RpcRefused if the endpoint returns an error, and Error on
 * any other failure.
 */
export const createRpc =
  (send: HttpRequest, limits?: HttpLimits): RpcCall =>
  async (url, { method, params }, signal) => {
    const body = { jsonrpc: '2.0', id, method, ...(params === undefined ? {} : { params }) };
    const response = await send(new URL(url), { body, ...(limits && { limits }) }, signal);
    const reply = envelope.parse(parseJsonResponse(response));
    if (reply['error'] !== undefined) {
      const { code, message } = rpcError.parse(reply['error']);
      throw new RpcRefused(code, message);
    }
    if (!Object.hasOwn(reply, 'result')) throw new Error(`${method} returned no result`);
    return reply['result'];
  };

/** For a node's own endpoint. A vantage is called through its `Endpoint`. */
export const callRpc: RpcCall = createRpc(request);
