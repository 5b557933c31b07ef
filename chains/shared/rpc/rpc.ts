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

  constructor(method: string, code: number, message: string) {
    super(`${method}: ${code}: ${message.slice(0, 200)}`);
    this.code = code;
  }
}

/** Keeps the name and the code, by which callers recognize a timeout or a closed port. */
const withMethod = (method: string, cause: NodeJS.ErrnoException): Error =>
  Object.assign(new Error(`${method}: ${cause.message}`, { cause }), {
    name: cause.name,
    code: cause.code,
  });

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
    const json = await send(new URL(url), { body, ...(limits && { limits }) }, signal)
      .then(parseJsonResponse)
      .catch((error: unknown) => {
        throw signal.aborted ? error : withMethod(method, error as Error);
      });
    const reply = envelope.parse(json);
    if (reply['error'] !== undefined) {
      const { code, message } = rpcError.parse(reply['error']);
      throw new RpcRefused(method, code, message);
    }
    if (!Object.hasOwn(reply, 'result')) throw new Error(`${method} returned no result`);
    return reply['result'];
  };

/** For a node's own endpoint. A vantage is called through its `Endpoint`. */
export const callRpc: RpcCall = createRpc(request);
