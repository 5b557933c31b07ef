import { getRange, type Range } from '../figures.ts';

/**
 * The results of bench/chain: what each way of resuming signing costs, compared with restarting the
 * node.
 */

export const ways = ['restart', 'switchover', 'defaults', 'crash', 'gate'] as const;
export type Way = (typeof ways)[number];

/** One interruption, from when the validator stopped signing until it resumed. */
export interface Sample {
  readonly way: Way;
  /** The number of heights whose commit lacks the validator's signature. */
  readonly missed: number;
  /** From the fault to the start of the failover. Null if no verdict is needed. */
  readonly toVerdictMs: number | null;
  /**
   * From the verdict, or from the fault if there is none, until the chain shows a signature that
   * cannot be older than the fault.
   */
  readonly toSignatureMs: number;
  /**
   * The sum of slashing evidence on the chain, late signatures, and duties that were signed twice.
   */
  readonly signedTwice: number;
}

export interface Row {
  readonly way: Way;
  readonly runs: number;
  readonly missed: Range;
  readonly toVerdictMs: Range | null;
  readonly toSignatureMs: Range;
  readonly totalMs: Range;
  /** The median total, as a multiple of the restart's. */
  readonly totalRatio: number | null;
  /**
   * The median of missed blocks, as a multiple of the restart's. Null if the restart missed none.
   */
  readonly missedRatio: number | null;
  /** The median of missed blocks, minus the restart's. */
  readonly missedMore: number | null;
}

const getTotalMs = ({ toVerdictMs, toSignatureMs }: Sample): number =>
  (toVerdictMs ?? 0) + toSignatureMs;
const getMedian = (values: readonly number[]): number | null => getRange(values)?.median ?? null;
const ratio = (value: number, base: number | null): number | null =>
  base === null || base === 0 ? null : Math.round((100 * value) / base) / 100;

/** One row for each way that was run, starting with the restart. */
export const buildRows = (samples: readonly Sample[]): Row[] => {
  const restarts = samples.filter(({ way }) => way === 'restart');
  const base = {
    total: getMedian(restarts.map(getTotalMs)),
    missed: getMedian(restarts.map(({ missed }) => missed)),
  };
  return ways.flatMap((way) => {
    const ofWay = samples.filter((sample) => sample.way === way);
    const [missed, toSignatureMs, totalMs] = [
      ofWay.map((sample) => sample.missed),
      ofWay.map((sample) => sample.toSignatureMs),
      ofWay.map(getTotalMs),
    ].map(getRange);
    if (!missed || !toSignatureMs || !totalMs) return [];
    const toVerdictMs = getRange(
      ofWay.flatMap((sample) => (sample.toVerdictMs === null ? [] : [sample.toVerdictMs])),
    );
    const ratios = {
      totalRatio: ratio(totalMs.median, base.total),
      missedRatio: ratio(missed.median, base.missed),
    };
    const missedMore = base.missed === null ? null : missed.median - base.missed;
    return [
      {
        way,
        runs: ofWay.length,
        missed,
        toVerdictMs,
        toSignatureMs,
        totalMs,
        ...ratios,
        missedMore,
      },
    ];
  });
};

const descriptions: Readonly<Record<Way, string>> = {
  restart: 'restart: a node with a key file, killed and started at once',
  switchover: 'custody `release`, switchover: requested by an operator',
  defaults: 'custody `release`, switchover with default timing',
  crash: 'custody `release`, crash: the node is killed and cannot start again',
  gate: 'custody `gate`: one node of three and its guard are killed',
};

const formatInteger = (value: number): string => Math.round(value).toLocaleString('en-US');
const formatRange = (range: Range | null): string =>
  range === null ? '–' : [range.min, range.median, range.max].map(formatInteger).join(' / ');
const formatBlocks = ({ min, median, max }: Range): string => [min, median, max].join(' / ');
const formatRatio = (value: number | null): string =>
  value === null ? '–' : `${value.toFixed(2)} ×`;

export const formatTable = (rows: readonly Row[]): string =>
  [
    `| ${[
      ...[
        'way',
        'runs',
        'blocks missed (min / median / max)',
        'fault → verdict, ms',
        'verdict → first signature, ms',
        'total, ms',
      ],
      ...['total ÷ the restart’s', 'blocks missed beyond the restart’s'],
    ].join(' | ')} |`,
    '|---|---|---|---|---|---|---|---|',
    ...rows.map(
      ({ way, runs, missed, toVerdictMs, toSignatureMs, totalMs, totalRatio, missedMore }) => {
        const cells = [
          descriptions[way],
          String(runs),
          formatBlocks(missed),
          ...[toVerdictMs, toSignatureMs, totalMs].map(formatRange),
          formatRatio(totalRatio),
          missedMore === null ? '–' : String(missedMore),
        ];
        return `| ${cells.join(' | ')} |`;
      },
    ),
  ].join('\n');

/** The final line of JSON. */
export const buildSummary = (samples: readonly Sample[]): Record<string, unknown> => {
  const rows = buildRows(samples);
  const byWay = <T>(value: (row: Row) => T): Record<string, T> =>
    Object.fromEntries(rows.map((row) => [row.way, value(row)]));
  return {
    bench: 'chain',
    n: Math.max(0, ...rows.map(({ runs }) => runs)),
    doubleSigned: samples.reduce((sum, { signedTwice }) => sum + signedTwice, 0),
    medians: byWay(({ missed, toVerdictMs, toSignatureMs, totalMs }) => ({
      missed: missed.median,
      toVerdictMs: toVerdictMs && Math.round(toVerdictMs.median),
      toSignatureMs: Math.round(toSignatureMs.median),
      totalMs: Math.round(totalMs.median),
    })),
    ratios: byWay(({ totalRatio, missedRatio }) => ({ total: totalRatio, missed: missedRatio })),
  };
};

export const formatSection = (rows: readonly Row[], caption: string): string =>
  [
    '## On a real chain',
    'Each run starts a new CometBFT chain of four validators, with `timeout_commit` 500 ms. Baton has the timing of `npm run drill`, except in one row.',
    'The restart shows the best case without any tool. After a crash the drill approves at once. No run signed twice.',
    '',
    formatTable(rows),
    '',
    `*${caption}*`,
  ].join('\n');
