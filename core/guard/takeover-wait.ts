import type { NodeReport } from '../safety/report.ts';
import { durationMs, type DurationMs } from '../safety/time.ts';

/**
 * How a guard that may not write its node's report yet (sole-writer.ts) shows that it is alive. It
 * leaves the previous guard's report as it is, and only rewrites `rival`. No proof depends on this.
 *
 * The nodes' IAM policy and the first release both reject a new attribute, so the fields are packed
 * into the 32 hex digits of `rival`:
 *
 *     prefix (8) | start of the guard's id (12) | beat (4) | remainingMs (8)
 */
export interface TakeoverWait {
  /** Changes with every write. Two reads with different values show that the guard is alive. */
  readonly beat: number;
  /**
   * How much longer the guard had to wait when it wrote this. It can relinquish only after that.
   * Null if waiting does not help: the previous guard has not provably ended.
   */
  readonly remainingMs: DurationMs | null;
}

/** How often a waiting guard rewrites `rival`. */
export const waitSignalMs = durationMs(1_000);

const prefix = '00000000';
const indefinitely = 'ffffffff';
const pattern = /^0{8}[a-f0-9]{12}([a-f0-9]{4})([a-f0-9]{8})$/;

const toHex = (value: number, digits: number): string => value.toString(16).padStart(digits, '0');

export const encodeTakeoverWait = (writer: string, { beat, remainingMs }: TakeoverWait): string => {
  const remaining = remainingMs === null ? indefinitely : toHex(Math.ceil(remainingMs), 8);
  return `${prefix}${writer.slice(0, 12)}${toHex(beat % 0x1_0000, 4)}${remaining}`;
};

/** Null if no guard has waited for this report. The guard may have died since it wrote the signal. */
export const getTakeoverWait = (
  report: Pick<NodeReport, 'rival'> | undefined,
): TakeoverWait | null => {
  const [, beat, remaining] = pattern.exec(report?.rival ?? '') ?? [];
  if (remaining === undefined) return null;
  return {
    beat: Number.parseInt(String(beat), 16),
    remainingMs: remaining === indefinitely ? null : durationMs(Number.parseInt(remaining, 16)),
  };
};
