import * as z from 'zod';
import { isRecord } from '../../../core/config/chain-rules.ts';

/** Schemas for the RPC responses of every CometBFT version. */

export const digits = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number);

/** Forks of Tendermint 0.35, such as Sei, respond to a GET without the JSON-RPC envelope. */
export const rpcReply = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.preprocess(
    (value) => (isRecord(value) && 'result' in value ? value['result'] : value),
    z.object(shape),
  );

export const syncInfo = z.object({ latest_block_height: digits, catching_up: z.boolean() });

/** An RFC 3339 time in epoch milliseconds, or null. No verdict depends on it. */
export const timeMs = z
  .string()
  .max(40)
  .transform(Date.parse)
  .pipe(z.number())
  .nullable()
  .catch(null);
