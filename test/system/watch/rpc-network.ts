import { createHash } from 'node:crypto';
import { base58 } from '../../../chains/shared/keys/base58.ts';
import type { NetworkRequest } from './network.ts';

/** What the simulated Solana and NEAR networks share. */

export const minutes = (count: number): number => count * 60_000;
export const hours = (count: number): number => count * 3_600_000;

export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

export const during = (fromMs: number, lengthMs: number): Period => ({
  fromMs,
  untilMs: fromMs + lengthMs,
});

export const isWithin = ({ fromMs, untilMs }: Period, atMs: number): boolean =>
  atMs >= fromMs && atMs < untilMs;

/** A number from 0 to 1 that depends only on the two integers. */
export const draw = (stream: number, index: number): number => {
  let bits = Math.imul(stream + 1, 0x9e3779b1) ^ Math.imul(index + 1, 0x85ebca77);
  bits = Math.imul(bits ^ (bits >>> 16), 0x7feb352d);
  bits = Math.imul(bits ^ (bits >>> 15), 0x846ca68b);
  return ((bits ^ (bits >>> 16)) >>> 0) / 2 ** 32;
};

export const toAddress = (name: string): string =>
  base58(createHash('sha256').update(name).digest());

/** Converts between time and the number of blocks since the day began. */
export const createBlockClock = (
  blockMs: number,
  halt: Period = during(Infinity, 0),
): { toBlocks(atMs: number): number; toTime(blocks: number): number } => {
  const haltMs = Number.isFinite(halt.fromMs) ? halt.untilMs - halt.fromMs : 0;
  return {
    toBlocks: (atMs) =>
      Math.floor((atMs - Math.min(haltMs, Math.max(0, atMs - halt.fromMs))) / blockMs),
    toTime: (blocks) => blocks * blockMs + (blocks * blockMs > halt.fromMs ? haltMs : 0),
  };
};

/** @param getResult returns JSON, or undefined for an unknown method. */
export const respondToRpc = (
  { body }: NetworkRequest,
  getResult: (method: string, params: unknown) => string | undefined,
  unknownMethodStatus = 200,
): { status: number; text: string } => {
  if (body === undefined) return { status: 405, text: '' };
  const { id, method, params } = body as { id: unknown; method: string; params: unknown };
  const result = getResult(method, params);
  const start = `{"jsonrpc":"2.0","id":${JSON.stringify(id)}`;
  return result === undefined
    ? {
        status: unknownMethodStatus,
        text: `${start},"error":{"code":-32601,"message":"Method not found"}}`,
      }
    : { status: 200, text: `${start},"result":${result}}` };
};
