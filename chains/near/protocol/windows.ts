import * as z from 'zod';
import type { QuietWindow } from '../../shared/observe/quiet-time.ts';
import { isTimeout } from '../../shared/rpc/request-policy.ts';
import { callRpc, RpcRefused, type RpcCall } from '../../shared/rpc/rpc.ts';

/** Finds times when a NEAR validator has nothing to produce, for planned work. */

const height = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);
/** Both forms are documented: `[start, end]` and `{"start", "end"}`. The end is exclusive. */
const range = z.union([
  z.tuple([height, height]).transform(([start, end]) => ({ start, end })),
  z.looseObject({ start: height, end: height }),
]);
const ranges = z.array(range).max(100_000);

const methodNotFound = -32601;

/**
 * The windows of the current epoch, as far as the node knows them.
 * @throws Error if the request fails.
 */
export const fetchMaintenanceWindows = async (
  options: { url: string; account: string; ask?: RpcCall },
  signal: AbortSignal,
): Promise<QuietWindow[]> => {
  const call = options.ask ?? callRpc;
  const params = { account_id: options.account };
  try {
    return ranges.parse(await call(options.url, { method: 'maintenance_windows', params }, signal));
  } catch (error) {
    // A node may also refuse an unknown method with HTTP 400, which has no code here.
    const isOtherRefusal = error instanceof RpcRefused && error.code !== methodNotFound;
    if (isOtherRefusal || isTimeout(error)) throw error;
    // The method's name before nearcore 2.
    return ranges.parse(
      await call(options.url, { method: 'EXPERIMENTAL_maintenance_windows', params }, signal),
    );
  }
};
