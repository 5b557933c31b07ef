import type { HealthMemory } from '../../../../core/health/reading.ts';
import { lacksVote } from '../../protocol/commit.ts';
import type { SigningInfo } from '../sdk/slashing.ts';
import { readCommits } from '../vantage-rpc.ts';
import { attempt, optional } from './attempt.ts';
import type { CheckContext } from './context.ts';
import {
  appendRecent,
  appendSpan,
  decodeHistory,
  encodeHistory,
  fillWindow,
  joinSpans,
  keepNewest,
  type MissHistory,
  type WindowState,
} from './miss-history.ts';

/**
 * Counts the misses since the previous reading. The chain's counter is exact, but nets new misses
 * against those that leave the window. The probes see new misses, but can have gaps.
 */

/** How far back the history goes on a chain without a slashing window. */
const plainWindowBlocks = 1_000;
/** The commits that a first reading samples, so that a single run can report a rate. */
const sampleBlocks = 20;

export interface TrackedMisses {
  /** The whole window, as far as it is known. */
  readonly history: MissHistory;
  readonly recent: MissHistory;
  /** No earlier reading has contributed. */
  readonly isFirst: boolean;
  /** Why the current rate is unknown. */
  readonly error?: Error;
  readonly memory: HealthMemory;
}

export const forgottenMisses = { counters: undefined, misses: undefined, recent: undefined };

/** What the counters showed at a reading. */
interface Counters {
  readonly height: number;
  readonly startHeight: number;
  readonly counter: number;
  readonly probedDone: number;
  readonly probedMissed: number;
}

const decodeCounters = (text: HealthMemory[string] | undefined): Counters | null => {
  const numbers = String(text).split(' ').map(Number);
  const [height = 0, startHeight = 0, counter = 0, probedDone = 0, probedMissed = 0] = numbers;
  return height > 0 ? { height, startHeight, counter, probedDone, probedMissed } : null;
};

const encodeCounters = (at: Counters): string =>
  [at.height, at.startHeight, at.counter, at.probedDone, at.probedMissed].join(' ');

/** A validator that has regained its seat keeps the misses from before its `start_height`. */
export const getWindowState = (window: number, info: SigningInfo, height: number): WindowState => ({
  window,
  filled: Math.min(window, Math.max(info.missed, info.counted, height - info.startHeight)),
  missed: info.missed,
});

/** Null if nothing is known about these blocks. */
const countNewMisses = (
  history: MissHistory,
  before: Counters,
  now: Counters,
  state: WindowState | undefined,
): number | null => {
  const blocks = now.height - before.height;
  const probedMissed = now.probedMissed - before.probedMissed;
  const probed = now.probedDone - before.probedDone + probedMissed;
  const sampled =
    probed * 4 >= blocks && probedMissed >= 0 ? (blocks * probedMissed) / probed : null;
  if (!state) return sampled;
  const isFull = state.filled === state.window;
  const net = now.counter - before.counter;
  if (!isFull) return net;
  const kept = state.window - blocks;
  const earlier = fillWindow(history, { ...state, missed: before.counter });
  const estimate = sampled ?? now.counter - joinSpans(keepNewest(earlier, kept)).missed;
  // The probes trail the counter by a few blocks, and must not count a known miss again.
  const unexplained = now.counter - joinSpans(keepNewest(history, kept)).missed;
  return Math.max(net, Math.min(estimate, unexplained, net + before.counter));
};

const sampleCommits = async (context: CheckContext): Promise<MissHistory> => {
  const { endpoint, address, head, facts, final } = context;
  const info = optional(context.info);
  const allowed = optional(facts.window)?.allowed ?? 0;
  if (info && optional(final)?.signers.has(address) && info.missed * 20 <= allowed) return [];
  const commits = await readCommits(endpoint, Math.max(1, head - sampleBlocks), head - 1);
  // Two blocks pass before a new member votes.
  const owed = commits.filter(({ height }) => height > (info?.startHeight ?? 0) + 1);
  const missed = owed.filter((commit) => lacksVote(commit, address)).length;
  const span = { blocks: owed.length, missed: Math.min(missed, info?.missed ?? missed) };
  return owed.length > 0 ? [span] : [];
};

/** For a validator in the active set. */
export const trackMisses = async (query: CheckContext): Promise<TrackedMisses> => {
  const { facts, height } = query;
  const slashingBlocks = optional(facts.window)?.blocks;
  const window = slashingBlocks || plainWindowBlocks;
  const info = slashingBlocks ? optional(query.info) : undefined;
  const before = decodeCounters(query.memory['counters']);
  const now = {
    height,
    startHeight: info?.startHeight ?? before?.startHeight ?? -1,
    counter: info?.missed ?? before?.counter ?? 0,
    probedDone: query.duties?.vote?.done ?? 0,
    probedMissed: query.duties?.vote?.missed ?? 0,
  };
  const remember = (history: MissHistory, recent: MissHistory, at: Counters): TrackedMisses => ({
    history,
    recent,
    isFirst: query.memory['chain'] === undefined,
    memory: {
      counters: encodeCounters(at),
      misses: encodeHistory(history),
      recent: encodeHistory(recent),
    },
  });
  const restart = async (): Promise<TrackedMisses> => {
    const sample = await attempt(sampleCommits(query));
    return sample instanceof Error
      ? { ...remember([], [], now), error: sample }
      : remember(sample, sample, now);
  };
  const blocks = height - (before?.height ?? 0);
  if (before?.startHeight !== now.startHeight || Math.abs(blocks) >= window) return restart();
  const history = decodeHistory(String(query.memory['misses']));
  const recent = decodeHistory(String(query.memory['recent']));
  if (blocks <= 0) return remember(history, recent, before);
  const state = info && getWindowState(window, info, height);
  const counted = countNewMisses(history, before, now, state);
  if (counted === null) return restart();
  const span = { blocks, missed: Math.min(blocks, Math.max(0, Math.round(counted))) };
  // While the chain's counter cannot be read, the probes' count stands in for it.
  const at = info ? now : { ...now, counter: now.counter + span.missed };
  return remember(appendSpan(history, span, window), appendRecent(recent, span, window), at);
};
