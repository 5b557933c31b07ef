import type { Bench } from './world.ts';

/** Ignore the first moments after a fault, which may still contain lines that were in flight. */
const settleMs = 1_500;
const maxGapMs = 300;

/**
 * True once a node has signed without a gap for `heldMs` since the fault.
 * @param options.by the node that must be signing, or null for any node.
 */
export const isSigningSteadily = (
  { record, clock }: Bench,
  options: { readonly faultMs: number; readonly heldMs: number; readonly by: string | null },
): boolean => {
  record.read();
  const nowMs = clock.epochMs();
  if (nowMs < options.faultMs + settleMs + options.heldMs) return false;
  const since = record.lines
    .filter(
      ({ atMs, node }) =>
        atMs > nowMs - options.heldMs && (options.by === null || node === options.by),
    )
    .map(({ atMs }) => atMs);
  const times = [nowMs - options.heldMs, ...since.toSorted((a, b) => a - b), nowMs];
  return times.every((atMs, index) => index === 0 || atMs - (times[index - 1] ?? 0) <= maxGapMs);
};
