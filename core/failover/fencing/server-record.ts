import * as z from 'zod';
import { nodeId, term, validatorId } from '../../safety/ids.ts';
import type { CutGuard } from '../../safety/power-proof.ts';
import { powerErrorCodes } from './power-errors.ts';
import { maxEffectMs } from './power-order.ts';

/**
 * The one item through which every function and validator uses a rented server's switch. A second
 * order may start the server again, and providers limit their requests, so each order and each read
 * is claimed here before it is sent. Wall clocks only decide when that happens.
 */

const powerState = z.enum(['on', 'off']);
export type PowerState = z.infer<typeof powerState>;

const order = z.object({
  id: z.string(),
  target: powerState,
  /** Until then its effect may still appear, even if no response came. */
  dueMs: z.number(),
  /** What was read before the server was seen on. */
  guards: z.array(
    z.object({
      validator: validatorId,
      node: nodeId,
      term: term.optional(),
      writer: z.string().optional(),
    }),
  ),
  /** `done`: the server has shown the target state. `overruled`: it showed life after that. */
  status: z.enum(['sent', 'done', 'overruled']),
});
export type ServerOrder = z.infer<typeof order>;

export const serverRecord = z.object({
  /** The latest read. It has neither `state` nor `error` while it is in flight. */
  read: z.object({
    id: z.string(),
    state: powerState.optional(),
    error: z.object({ code: z.enum(powerErrorCodes), message: z.string() }).optional(),
  }),
  nextReadMs: z.number(),
  order: order.optional(),
});
export type ServerRecord = z.infer<typeof serverRecord>;

/** States can be stale, so a contrary one ends an order only after the provider's time. */
export const updateOrder = (
  current: ServerOrder | undefined,
  state: PowerState | undefined,
  nowMs: number,
): ServerOrder | undefined => {
  if (current === undefined || state === undefined) return current;
  if (state !== current.target) {
    if (nowMs >= current.dueMs) return undefined;
    // The provider has caught up. A later "off" still proves nothing, but allows a power-on.
    return current.status === 'overruled' ? { ...current, status: 'done', guards: [] } : current;
  }
  if (current.status !== 'sent') return current;
  return nowMs < current.dueMs + maxEffectMs ? { ...current, status: 'done' } : undefined;
};

/** The server must show the opposite state, and no order may be under way. */
export const mayOrder = ({ read, order: last }: ServerRecord, target: PowerState): boolean =>
  read.state !== undefined && read.state !== target && last?.target !== target;

/** The guards for which an "off" counts. */
export const listCutGuards = (record: ServerRecord | undefined): readonly CutGuard[] =>
  record?.order?.target === 'off' && record.order.status !== 'overruled' ? record.order.guards : [];
