import * as z from 'zod';
import { pauseRecord } from '../../../core/failover/limits/pause.ts';
import { validatorId } from '../../../core/safety/ids.ts';

/** What other commands ask of a running watch, as JSON over HTTP on the socket of its state file. */

export const watchRequest = z.discriminatedUnion('action', [
  z.object({ action: z.literal('describe') }),
  z.object({ action: z.literal('reload') }),
  z.object({ action: z.literal('pause'), validators: z.array(validatorId), pause: pauseRecord }),
  z.object({ action: z.literal('resume'), validators: z.array(validatorId) }),
]);
export type WatchRequest = z.infer<typeof watchRequest>;

export const watchReply = z.object({
  /** The absolute path of its validators.yaml, or null if it was started with --rpc alone. */
  file: z.string().nullable(),
  validators: z.array(z.object({ id: validatorId, pause: pauseRecord.nullable() })),
  /** Why a reload was refused, or why a change will not survive a restart. */
  problem: z.string().nullable(),
});
export type WatchReply = z.infer<typeof watchReply>;
