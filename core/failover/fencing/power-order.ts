import * as z from 'zod';
import type { PowerConfig } from '../../config/power.ts';
import { validatorId } from '../../safety/ids.ts';
import { isEnded } from '../../safety/lease.ts';
import { formatUtc } from '../../safety/time.ts';
import type { Neighbour } from './neighbours.ts';

/**
 * No switch can take an order back, so a machine that may yet lose its power takes no key. Each order
 * is recorded before it is sent. These rules protect uptime, and no proof depends on them.
 */

/**
 * How long an order may take. One published trial at OVH took 143 s to stop, and 207 s to start. A
 * webhook may call such a provider.
 */
export const orderTimesMs: Readonly<Record<PowerConfig['kind'], number>> = {
  ec2: 180_000,
  redfish: 180_000,
  webhook: 300_000,
  ovh: 300_000,
  latitude: 180_000,
  'hetzner-robot': 180_000,
};
const longestOrderMs = Math.max(...Object.values(orderTimesMs));
/** An "off" that first appears this long after an order's time is not its doing. */
export const maxEffectMs = 3_600_000;
/** A release follows its proof within this time, unless it fails. */
const releaseMs = 10_000;

/** A validator's key on the machine, and the guard process that has it. */
const tenure = z.object({
  validator: validatorId,
  releasedTerm: z.number(),
  writer: z.string().optional(),
});
export type Tenure = z.infer<typeof tenure>;

/** The latest order that can interrupt a node's power. */
export const powerOrder = z.object({
  /** Changes with every write. */
  revision: z.string(),
  validator: validatorId,
  /**
   * `start`: OVH starts a server with a hard reboot, and Hetzner with a button that toggles.
   * `unknown`: it replaces a malformed record.
   */
  purpose: z.enum(['fence', 'test', 'start', 'unknown']),
  /** When it was first and last sent. */
  firstMs: z.number(),
  lastMs: z.number(),
  /** Until then the machine takes no key. */
  dueMs: z.number(),
  /** The holders that it was meant to stop. */
  tenures: z.array(tenure),
  /** The machine was on, and no fence command had failed there. */
  mayRestart: z.boolean(),
  /** `done`: the machine has been shown as off. `closed`: nothing more is expected of the order. */
  status: z.enum(['sent', 'done', 'closed']),
});
export type PowerOrder = z.infer<typeof powerOrder>;

/** `command`: a fence command that SSM may still deliver. */
export type PendingOrder =
  | Pick<PowerOrder, 'purpose' | 'validator' | 'dueMs'>
  | { readonly purpose: 'command'; readonly dueMs: number }
  | { readonly purpose: 'malformed'; readonly item: string };

/** The orders that are under way, by node id. */
export type PendingOrders = Readonly<Record<string, PendingOrder | undefined>>;

export type ShownPower = 'on' | 'stopping' | 'off' | 'unknown';

/** An instance's states before and after a stop order, or `unknown`. They are never stale. */
export interface Ec2StopResponse {
  readonly previous: string;
  readonly current: string;
  /** The SDK sent the order more than once, and this is the response to the last. */
  readonly wasRetried?: boolean;
}

export const isUnderWay = (order: PowerOrder | undefined, nowMs: number): boolean =>
  order !== undefined && order.status !== 'closed' && nowMs < order.dueMs;

export const hasExpired = (order: PowerOrder, kind: PowerConfig['kind'], nowMs: number): boolean =>
  nowMs >= order.lastMs + orderTimesMs[kind] + maxEffectMs;

const purposes = {
  fence: 'a failover',
  test: 'a fence test',
  start: 'a power-on',
} as const;

/** Why this node takes no key for now, or null. */
export const explainPendingOrder = (
  orders: PendingOrders | undefined,
  node: string,
): string | null => {
  const order = orders?.[node];
  if (!order) return null;
  if (order.purpose === 'malformed') {
    return `an order may still stop it, because the table's item ${order.item} is malformed (delete that item if Baton has not replaced it in ${longestOrderMs / 60_000} minutes)`;
  }
  if (order.purpose === 'unknown') {
    return `its machine may lose its power until ${formatUtc(order.dueMs)}, because the record of its last order was malformed`;
  }
  if (order.purpose === 'command') {
    return `a fence command may still stop it, until it has rejoined or until ${formatUtc(order.dueMs)}`;
  }
  const sender = `${purposes[order.purpose]} of ${order.validator}`;
  return `its machine may lose its power until ${formatUtc(order.dueMs)}, because the order for ${sender} is still under way`;
};

/** The worst that a malformed record can mean: the slowest switch has just got an order. */
export const assumeOrder = (
  { revision, validator }: Pick<PowerOrder, 'revision' | 'validator'>,
  nowMs: number,
): PowerOrder => ({
  revision,
  validator,
  purpose: 'unknown',
  firstMs: nowMs,
  lastMs: nowMs,
  dueMs: nowMs + longestOrderMs,
  tenures: [],
  mayRestart: false,
  status: 'sent',
});

export type NewOrder = Omit<PowerOrder, 'firstMs' | 'lastMs' | 'dueMs' | 'status'>;

/** The record for an order that is about to be sent. It may repeat the previous one. */
export const addOrder = (
  previous: PowerOrder | undefined,
  order: NewOrder,
  { kind, nowMs }: { readonly kind: PowerConfig['kind']; readonly nowMs: number },
): PowerOrder => {
  const repeated = isUnderWay(previous, nowMs) && previous?.status === 'sent' ? previous : null;
  return {
    ...order,
    firstMs: repeated?.firstMs ?? nowMs,
    lastMs: nowMs,
    dueMs: nowMs + orderTimesMs[kind],
    mayRestart: order.mayRestart || (repeated?.mayRestart ?? false),
    status: order.purpose === 'start' ? 'done' : 'sent',
  };
};

/**
 * The machine is known to be off. EC2 ignores a repeated order, but another switch may have queued
 * it, and then takes as long for the last one as for the first.
 */
export const onPoweredOff = (
  order: PowerOrder,
  kind: PowerConfig['kind'],
  nowMs: number,
): PowerOrder => {
  if (order.status === 'closed' || order.purpose === 'start') return order;
  const repeatsMs = kind === 'ec2' ? 0 : order.lastMs - order.firstMs;
  return { ...order, status: 'done', dueMs: Math.min(order.dueMs, nowMs + repeatsMs) };
};

/** @param reading.mayBeStale the "off" may be that of an earlier cut, so the order keeps its time. */
export const onPowerShown = (
  order: PowerOrder,
  reading: {
    readonly kind: PowerConfig['kind'];
    readonly shown: ShownPower;
    readonly mayBeStale: boolean;
  },
  nowMs: number,
): PowerOrder => {
  const { kind, shown } = reading;
  if (hasExpired(order, kind, nowMs)) return { ...order, status: 'closed' };
  if (shown === 'stopping') return { ...order, dueMs: nowMs + orderTimesMs[kind] };
  if (shown === 'unknown') return order;
  let next = order;
  if (shown === 'off') {
    next = reading.mayBeStale ? { ...order, status: 'done' } : onPoweredOff(order, kind, nowMs);
  }
  // EC2 queues no order.
  const mayComeLate = next.status === 'sent' && kind !== 'ec2';
  return mayComeLate || isUnderWay(next, nowMs) ? next : { ...next, status: 'closed' };
};

type User = Pick<Neighbour, 'node' | 'lease' | 'report'>;

export const listTenures = (users: readonly User[]): Tenure[] =>
  users.flatMap(({ node, lease, report }) =>
    lease?.holder === node && !isEnded(lease)
      ? [{ validator: lease.validator, releasedTerm: lease.releasedTerm, writer: report?.writer }]
      : [],
  );

/** It got its key, or resumed its term after a restart, since these tenures were listed. */
export const isNewHolder = (user: User, tenures: readonly Tenure[]): boolean => {
  const [current] = listTenures([user]);
  if (!current || user.lease?.phase === 'FENCED') return false;
  const listed = tenures.find(({ validator }) => validator === current.validator);
  return listed?.releasedTerm !== current.releasedTerm || listed.writer !== current.writer;
};

/** Its release to this machine may have read that no order is under way. */
export const isArriving = ({ node, lease }: User, nowMs: number): boolean =>
  lease?.phase === 'FENCED' &&
  lease.candidate === node &&
  lease.holder !== node &&
  nowMs - (lease.evidence?.atMs ?? 0) < releaseMs;
