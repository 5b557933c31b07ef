import type { Range } from '../figures.ts';
import { plotOf } from '../plot.ts';

/** The figures of bench/watch as text for docs/performance.md and as a plot. */

export interface Row {
  readonly validators: number;
  readonly shards: number;
  /** Of the slowest watcher of each round. */
  readonly roundMs: Range;
  readonly peakRssMb: number;
  /** Until the slowest watcher knows which are its own. */
  readonly sharedMs: number;
  /** Of the watcher that looks at most. */
  readonly looked: number;
  /** Of one round of all watchers, on average. */
  readonly requests: number;
  readonly connections: number;
  readonly lockStepMs: number | null;
  readonly lockStepRequests: number | null;
  /** Verdicts of the last round. */
  readonly states: Readonly<Record<string, number>>;
}

/**
 * Growth from row to row: the slope between them where both axes are logarithmic. 1 is as many
 * times longer as there are more validators.
 */
export const slopes = (rows: readonly Row[]): (number | null)[] =>
  rows.map((row, index) => {
    const before = rows[index - 1];
    if (!before || before.validators === row.validators) return null;
    return (
      Math.log(row.roundMs.median / before.roundMs.median) /
      Math.log(row.validators / before.validators)
    );
  });

const whole = (value: number): string => Math.round(value).toLocaleString('en-US');
const short = (value: number): string => (value >= 10 ? whole(value) : value.toFixed(1));

export const tableOf = (rows: readonly Row[]): string => {
  const growth = slopes(rows);
  return [
    `| ${[
      ...[
        'validators',
        'watchers',
        'one round, ms (min / median / max)',
        'growth',
        'peak memory of a watcher',
        'requests',
        'connections opened',
      ],
      ...['asked once instead of', 'in lock-step, ms', 'ratio'],
    ].join(' | ')} |`,
    '|---|---|---|---|---|---|---|---|---|---|',
    ...rows.map((row, index) => {
      const { min, median, max } = row.roundMs;
      const slope = growth[index];
      const lockStep =
        row.lockStepMs === null
          ? ['–', '–']
          : [whole(row.lockStepMs), `${short(row.lockStepMs / median)} ×`];
      return `| ${[
        ...[
          whole(row.validators),
          String(row.shards),
          `${whole(min)} / ${whole(median)} / ${whole(max)}`,
        ],
        ...[
          typeof slope === 'number' ? slope.toFixed(2) : '–',
          `${row.peakRssMb} MB`,
          whole(row.requests),
          short(row.connections),
        ],
        ...[
          row.lockStepRequests === null
            ? '–'
            : `${short(row.lockStepRequests / row.requests)} times`,
          ...lockStep,
        ],
      ].join(' | ')} |`;
    }),
  ].join('\n');
};

export const plot = (rows: readonly Row[], caption: string): string =>
  plotOf({
    title: 'One round of the watch',
    unit: 'ms',
    caption,
    bars: rows.flatMap((row) => [
      {
        label: `${whole(row.validators)} validators, ${row.shards} watcher${row.shards === 1 ? '' : 's'}`,
        ours: true,
        range: row.roundMs,
        note: '',
      },
      {
        label: 'the same, each asking for itself',
        ours: false,
        range:
          row.lockStepMs === null
            ? null
            : { min: row.lockStepMs, median: row.lockStepMs, max: row.lockStepMs },
        note: row.lockStepMs === null ? 'not measured' : '',
      },
    ]),
  });

export const partOf = (
  rows: readonly Row[],
  of: { readonly caption: string; readonly heapMb: number; readonly perChain: number },
): string =>
  [
    '## The watch',
    `One round probes every validator from two vantages. Each CometBFT chain has ${of.perChain} validators and a block a second.`,
    `The watcher has one core and a heap of ${of.heapMb} MB. *Lock-step* is the same round without shared requests.`,
    '*Growth* is the slope from the row before, on logarithmic axes. The number of different chains and vantages bounds the time.',
    '',
    tableOf(rows),
    '',
    '![One round of the watch](img/watch.svg)',
    '',
    `*${of.caption}*`,
  ].join('\n');
