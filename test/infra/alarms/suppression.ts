import type { State } from './metric-state.ts';

/**
 * When a composite alarm with an actions suppressor takes its actions, following "Suppressing
 * composite alarm actions".
 */

export interface Periods {
  readonly waitSeconds: number;
  readonly extensionSeconds: number;
}

export interface Observation {
  readonly seconds: number;
  readonly composite: State;
  readonly suppressor: State;
}

export interface Suppression {
  readonly last: Observation | null;
  /** Whether there is a state change whose actions have not been taken yet. */
  readonly withheld: boolean;
  readonly waitUntil: number | null;
  readonly extensionUntil: number | null;
}

export const unsuppressed: Suppression = {
  last: null,
  withheld: false,
  waitUntil: null,
  extensionUntil: null,
};

/**
 * Advances by one observation. `act` is true if the current state's actions are taken now.
 *
 * While the suppressor is in ALARM, no action is taken and any wait period is discarded. When it
 * leaves ALARM, the extension period starts. A state change of the composite discards both periods
 * and starts a new wait period. When either period expires, the current state's actions are taken
 * if a change was withheld. AWS does not document whether a state that was already notified is
 * notified again.
 */
export const suppress = (
  before: Suppression,
  now: Observation,
  periods: Periods,
): { after: Suppression; act: boolean } => {
  const changed = before.last?.composite !== now.composite;
  const withheld = before.withheld || changed;
  if (now.suppressor === 'ALARM') {
    return { after: { last: now, withheld, waitUntil: null, extensionUntil: null }, act: false };
  }
  let { waitUntil, extensionUntil } = before;
  if (before.last?.suppressor === 'ALARM') extensionUntil = now.seconds + periods.extensionSeconds;
  else if (changed) [waitUntil, extensionUntil] = [now.seconds + periods.waitSeconds, null];
  const ranOut = [waitUntil, extensionUntil].some(
    (until) => until !== null && now.seconds >= until,
  );
  if (!ranOut) return { after: { last: now, withheld, waitUntil, extensionUntil }, act: false };
  return {
    after: { last: now, withheld: false, waitUntil: null, extensionUntil: null },
    act: withheld,
  };
};
