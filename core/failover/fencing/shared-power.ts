import * as z from 'zod';
import { hashJson } from '../../canonical.ts';
import { getServerId, isProviderPower, type PowerConfig } from '../../config/power.ts';
import { executionName, nodeId, term, validatorId, type NodeId } from '../../safety/ids.ts';
import {
  findOrderedTerm,
  offStates,
  type OrderedTerm,
  type PowerReading,
} from '../../safety/power-proof.ts';
import type { Neighbour } from './neighbours.ts';

/**
 * The validators of a shared machine take turns at its power switch, because controllers are slow
 * and limit their requests. One order then serves all that are being fenced. Wall clocks only decide
 * when an order is sent: whether it counts for a term depends on `terms` alone.
 */

/** The latest order to one switch. Every write is conditional on `version`. */
export const sharedPower = z.object({
  version: z.number().int().min(1),
  /** The execution that sends the power-off order. */
  sender: executionName,
  atMs: z.number(),
  isAccepted: z.boolean(),
  terms: z.array(z.object({ validator: validatorId, node: nodeId, term, wasOn: z.boolean() })),
  /** Set once a validator has begun to power the machine on again. */
  start: z.object({ validator: validatorId, atMs: z.number(), isDone: z.boolean() }).optional(),
});
export type SharedPower = z.infer<typeof sharedPower>;

/** Equal only for nodes whose orders go to the same switch and name the same machine. */
export const getSwitchKey = (node: NodeId, power: PowerConfig): string => {
  if (power.kind === 'ec2') return node;
  if (isProviderPower(power)) return getServerId(power);
  const target = power.kind === 'redfish' ? [power.system, power.uuid] : [node];
  return hashJson([power.kind, new URL(power.url).href, ...target]).slice(0, 32);
};

/** How long the first fence waits for the others to take their terms, which needs a new block. */
const gatherMs = 5_000;
/** Longer than one request to a controller may take. */
const sendMs = 8_000;
/** A machine that still runs after this time gets another order. */
const repeatMs = 15_000;
/** The same while its switch shows that it is stopping. */
export const maxOrderAgeMs = 60_000;
/** A server may take minutes to boot. */
const bootMs = 300_000;

/** Its verdict shows missed duties, and Watch may start its failover from this machine. */
export const isFenceExpected = ({ config, node, lease, verdict }: Neighbour): boolean =>
  lease?.phase === 'HELD' &&
  lease.holder === node &&
  config.policy.mode !== 'watch' &&
  (verdict === 'failing' || verdict === 'suspect');

/** A fence that has waited this long for its turn sends its own order. */
export const isOverdue = (dueForMs: number): boolean => dueForMs >= gatherMs + sendMs;

/** Returns why the order is not sent yet, or null if it is this execution's turn. */
export const findReasonToWait = (input: {
  readonly stored: SharedPower | undefined;
  readonly execution: string;
  readonly neighbours: readonly Neighbour[];
  /** If false, the validators that need an approval are not about to follow. */
  readonly isApproved: boolean;
  /** For how long this execution has been allowed to cut the power. */
  readonly dueForMs: number;
  readonly nowMs: number;
}): string | null => {
  const { stored, dueForMs } = input;
  if (isOverdue(dueForMs)) return null;
  const isSending = stored?.isAccepted === false && input.nowMs - stored.atMs < sendMs;
  if (isSending && stored.sender !== input.execution) return `${stored.sender} sends the order`;
  const expected = input.neighbours
    .filter(isFenceExpected)
    .filter(({ config }) => input.isApproved || config.policy.mode === 'auto');
  return dueForMs < gatherMs && expected.length > 0
    ? `one order will also serve ${expected.map(({ config }) => config.id).join(', ')}`
    : null;
};

/**
 * The terms that have an order once this one is accepted.
 * @param order.neighbours as they were read before the order was sent.
 */
export const listOrderedTerms = (
  earlier: readonly OrderedTerm[],
  order: {
    readonly neighbours: readonly Pick<Neighbour, 'node' | 'lease'>[];
    readonly wasOn: boolean;
  },
): OrderedTerm[] =>
  order.neighbours.flatMap(({ node, lease }) => {
    if (lease?.phase !== 'FENCING' || lease.holder !== node) return [];
    const fenced = { validator: lease.validator, node, term: lease.term };
    return [{ ...fenced, wasOn: order.wasOn || findOrderedTerm(earlier, fenced)?.wasOn === true }];
  });

export const showsStopping = (reading: PowerReading): boolean =>
  reading.kind === 'ec2' && [reading.instance.state, reading.stopResponse].includes('stopping');

const showsOff = (reading: PowerReading): boolean => {
  if (reading.kind === 'ec2') return ['stopped', 'terminated'].includes(reading.instance.state);
  if (reading.kind === 'redfish') return reading.state === offStates.redfish;
  return reading.kind === 'webhook' && reading.received.state === offStates.webhook;
};

/**
 * Whether a fence without a proof needs another order. A term that was taken after the last order
 * needs one in any case, but first lets that order finish.
 */
export const needsAnotherOrder = (input: {
  readonly reading: PowerReading;
  readonly hasOrder: boolean;
  readonly orderAgeMs: number;
}): boolean =>
  (!input.hasOrder && showsOff(input.reading)) ||
  input.orderAgeMs >= (showsStopping(input.reading) ? maxOrderAgeMs : repeatMs);

/** True if Baton has just powered the machine on, so that its guards are about to return. */
export const isBooting = (stored: SharedPower | undefined, nowMs: number): boolean =>
  stored?.start?.isDone === true && nowMs - stored.start.atMs < bootMs;
