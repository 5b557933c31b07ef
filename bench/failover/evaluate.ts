import { countConflicts } from '../../local/fault-run.ts';

/**
 * Evaluates a record of lines: how long no node wrote, how long both did, and whether one wrote
 * after the other had taken over. Pure.
 */

export const tickMs = 100;
/** A gap of more than two and a half ticks ends a streak. */
const streakMs = 250;

/** One line of the dummy signer. */
export interface Line {
  /** In epoch milliseconds. All nodes run on one host and share its clock. */
  readonly atMs: number;
  readonly node: string;
  /** The tick for which it was written. */
  readonly height: number;
}

export interface Evaluation {
  /** The longest time without a line since the fault, or null if no node wrote again. */
  readonly downtimeMs: number | null;
  /** How long both wrote, in milliseconds. */
  readonly overlapMs: number;
  /** Lines that the old node wrote while the new one was signing. Each is a double signature. */
  readonly lateLines: number;
  /** Ticks for which both wrote. */
  readonly twice: number;
  /** The node that signs at the end, or null if none does. */
  readonly last: string | null;
  /** When the new node wrote its first line, or null if no node took over. */
  readonly tookOverMs: number | null;
}

/** Returns null for malformed text, such as the last line of a machine that lost power. */
export const parseLine = (text: string): Line | null => {
  const [, atMs, node, height] = /^(\d+) ([a-z]+) (\d+)$/.exec(text) ?? [];
  return node === undefined ? null : { atMs: Number(atMs), node, height: Number(height) };
};

interface Streak {
  readonly fromMs: number;
  readonly toMs: number;
}

const findStreaks = (lines: readonly Line[]): Streak[] => {
  const streaks: { fromMs: number; toMs: number }[] = [];
  for (const { atMs } of lines) {
    const last = streaks.at(-1);
    if (last !== undefined && atMs - last.toMs <= streakMs) last.toMs = atMs;
    else streaks.push({ fromMs: atMs, toMs: atMs });
  }
  return streaks;
};

const getOverlapMs = (streaks: readonly Streak[], others: readonly Streak[]): number =>
  streaks.reduce(
    (sum, streak) =>
      sum +
      others.reduce(
        (part, other) =>
          part +
          Math.max(0, Math.min(streak.toMs, other.toMs) - Math.max(streak.fromMs, other.fromMs)),
        0,
      ),
    0,
  );

/** The longest gap between two consecutive lines of any nodes that ends after the fault. */
const getMaxGapMs = (lines: readonly Line[], faultMs: number): number =>
  lines.reduce((maxGap, { atMs }, index) => {
    const before = lines[index - 1];
    return before === undefined || atMs < faultMs ? maxGap : Math.max(maxGap, atMs - before.atMs);
  }, 0);

/**
 * @param run.active the node that wrote until the fault.
 * @param run.endMs when the run ended. A gap that lasts until then counts as unending.
 */
export const evaluateLines = (
  unordered: readonly Line[],
  run: { readonly active: string; readonly faultMs: number; readonly endMs: number },
): Evaluation => {
  const lines = unordered.toSorted((a, b) => a.atMs - b.atMs);
  const activeLines = lines.filter(({ node }) => node === run.active);
  const otherLines = lines.filter(({ node }) => node !== run.active);
  const firstOther = otherLines[0];
  const lastOther = otherLines.at(-1);
  const late =
    firstOther && lastOther
      ? activeLines.filter(({ atMs }) => atMs > firstOther.atMs && atMs < lastOther.atMs).length
      : 0;
  const last = lines.findLast(({ atMs }) => atMs >= run.faultMs);
  const silentMs = run.endMs - (lines.at(-1)?.atMs ?? run.faultMs);
  const longestMs = getMaxGapMs(lines, run.faultMs);
  const isDown = silentMs > Math.max(longestMs, streakMs);
  return {
    downtimeMs: isDown ? null : longestMs,
    overlapMs: getOverlapMs(findStreaks(activeLines), findStreaks(otherLines)),
    lateLines: late,
    twice: countConflicts(lines.map(({ height, node }) => ({ duty: height, content: node }))),
    last: isDown ? null : (last?.node ?? null),
    tookOverMs: firstOther?.atMs ?? null,
  };
};
