import * as z from 'zod';
import { isRecord } from '../../core/config/chain-rules.ts';

/** What a node's RPC answers, in every version. */

export const digits = z
  .string()
  .regex(/^\d{1,15}$/)
  .transform(Number);

/** Forks of Tendermint 0.35, such as Sei, answer a GET without the envelope of JSON-RPC. */
export const replyOf = <Shape extends z.ZodRawShape>(shape: Shape) =>
  z.preprocess(
    (value) => (isRecord(value) && 'result' in value ? value['result'] : value),
    z.object(shape),
  );

export const syncInfo = z.object({ latest_block_height: digits, catching_up: z.boolean() });
