import type { ValidatorSnapshot } from './snapshot.ts';
import { type ValidatorStatus, statusOf } from './status.ts';

/** undefined */

export interface FleetView {
  readonly atMs: number;
  /** Whether the watch was seen to take a round; null when it was not watched long enough. */
  readonly watchAlive: boolean | null;
  /** Watchers that take no round while others do, which look at their validators too. */
  readonly silentWatchers: readonly string[];
  readonly dryRun: boolean;
  readonly rows: readonly ValidatorStatus[];
  /** Who signs, who could not fail over, and what waits, in one line of words. */
  readonly headline: string;
}

/** Its signatures land, and somebody may make them. */
export const isSigning = ({ health, phase }: ValidatorStatus): boolean =>
  health === 'healthy' && (phase === 'HELD' || phase === 'RELEASED');

const counted = (
  rows: readonly ValidatorStatus[],
  words: readonly (readonly [word: string, is: (row: ValidatorStatus) => boolean])[],
): string[] =>
  words.flatMap(([word, is]) => {
    const count = rows.filter(is).length;
    return count === 0 ? [] : [`${count} ${word}`];
  });

const waitingSentence = (waiting: number, rows: readonly ValidatorStatus[]): string => {
  if (waiting === 0) return 'Nothing waits for you.';
  return rows.length === 1
    ? 'It waits for you.'
    : `${waiting} ${waiting === 1 ? 'waits' : 'wait'} for you.`;
};

const headlineOf = (rows: readonly ValidatorStatus[]): string => {
  if (rows.length === 0) return 'No validator is configured.';
  const signing = rows.filter(isSigning).length;
  const all = rows.length === 1 ? `${rows[0]?.validator} signs.` : `All ${rows.length} sign.`;
  const others = counted(
    rows.filter((row) => !isSigning(row)),
    [
      ['failing', ({ health }) => health === 'failing'],
      ['suspect', ({ health }) => health === 'suspect'],
      ['on a chain that stands still', ({ health }) => health === 'halted'],
      ['unobservable', ({ health }) => health === 'unobservable'],
      ['unknown', ({ health }) => health === 'unknown'],
      ['changing hands', ({ health }) => health === 'healthy'],
    ],
  );
  const some =
    rows.length === 1
      ? `${rows[0]?.validator} is ${rows[0]?.health === 'healthy' ? 'changing hands' : rows[0]?.health}.`
      : `${signing} of ${rows.length} sign; ${others.join(', ')}.`;
  const stuck = counted(rows, [
    ['could not fail over now', ({ couldMove: { answer } }) => answer === 'no'],
    ['could perhaps: not known', ({ couldMove: { answer } }) => answer === 'unknown'],
  ]);
  const moves =
    rows.length > 1
      ? [stuck.join(', ')]
      : rows.flatMap(({ couldMove: { answer } }) =>
          answer === 'yes'
            ? []
            : [
                answer === 'no'
                  ? 'It could not fail over now'
                  : 'Nobody knows whether it could fail over',
              ],
        );
  const waiting = rows.filter(({ waits }) => waits !== null).length;
  const ready =
    stuck.length === 0
      ? [rows.length === 1 ? 'It could fail over now.' : 'Each could fail over now.']
      : moves.map((one) => `${one}.`);
  const waits = waitingSentence(waiting, rows);
  return [signing === rows.length ? all : some, ...ready, waits].join(' ');
};

/** @param of.atMs when it was read, by the clock of the reader. */
export const fleetView = (
  seen: readonly ValidatorSnapshot[],
  of: {
    readonly watchAlive: boolean | null;
    readonly silentWatchers?: readonly string[];
    readonly atMs: number;
    readonly dryRun: boolean;
  },
): FleetView => {
  const rows = seen.map((one) => statusOf(one, of));
  // It holds for every one of them.
  const frozen = seen.find((one) => one.frozen !== null)?.frozen?.sentence;
  const headline = [...(frozen === undefined ? [] : [frozen]), headlineOf(rows)].join(' ');
  return {
    atMs: of.atMs,
    watchAlive: of.watchAlive,
    silentWatchers: of.silentWatchers ?? [],
    dryRun: of.dryRun,
    rows,
    headline,
  };
};
