import { rangeOf, type Range } from '../figures.ts';
import { plotOf } from '../plot.ts';
import type { Outcome } from './result.ts';
import type { Tool } from './tool.ts';

/** What all runs have shown: tables, the closing line, the plot. Pure. */

export interface Cell {
  readonly tool: Tool;
  readonly scenario: string;
  readonly outcomes: readonly Outcome[];
  /** Why runs gave nothing. */
  readonly failed: readonly string[];
}

export interface Made {
  readonly machine: string;
  readonly command: string;
  readonly versions: Readonly<Record<string, string>>;
  readonly settings: readonly string[];
  /** Tools that were left out, with why. */
  readonly skipped: Readonly<Record<string, string>>;
}

const seconds = (ms: number): string => (ms / 1_000).toFixed(ms < 10_000 ? 2 : 1);
const rangeText = (range: Range | null, unit: (value: number) => string): string =>
  range === null ? '—' : `${unit(range.min)} / **${unit(range.median)}** / ${unit(range.max)}`;
const plain = (value: number): string => String(value);

/** How often nobody signed again, and of the others how long nobody did. */
export const downtimeOf = ({ outcomes }: Cell): { range: Range | null; never: number } => {
  const known = outcomes.flatMap(({ downtimeMs }) => (downtimeMs === null ? [] : [downtimeMs]));
  return { range: rangeOf(known), never: outcomes.length - known.length };
};

const head = [
  'tool',
  'scenario',
  'runs',
  'downtime, s',
  'both sign, s',
  'late lines',
  'signs at the end',
];
const rowOf = (cell: Cell): string[] => {
  const { tool, scenario, outcomes, failed } = cell;
  const { range, never } = downtimeOf(cell);
  const last = [...new Set(outcomes.map((one) => one.last ?? 'nobody'))].join(', ');
  return [
    tool.label,
    scenario,
    `${outcomes.length}${failed.length > 0 ? ` (${failed.length} failed)` : ''}`,
    `${rangeText(range, seconds)}${never > 0 ? ` (${never} never)` : ''}`,
    rangeText(rangeOf(outcomes.map(({ overlapMs }) => overlapMs)), seconds),
    rangeText(rangeOf(outcomes.map(({ lateLines }) => lateLines)), plain),
    last,
  ];
};

const markdownOf = (columns: readonly string[], rows: readonly (readonly string[])[]): string =>
  [columns, columns.map(() => '---'), ...rows].map((row) => `| ${row.join(' | ')} |`).join('\n');

/** In Markdown: min / **median** / max. */
export const tableOf = (cells: readonly Cell[]): string => markdownOf(head, cells.map(rowOf));

export const lineOf = (cell: Cell, outcome: Outcome): string => {
  const { downtimeMs, overlapMs, lateLines } = outcome;
  const down = downtimeMs === null ? 'nobody signs again' : `down ${seconds(downtimeMs)} s`;
  return `${cell.tool.name.padEnd(18)} ${cell.scenario.padEnd(9)} ${down}, both ${seconds(overlapMs)} s, late lines ${lateLines}`;
};

const phases = [
  ['verdict', null, 'Assess'],
  ['Assess', 'Assess', 'TakeTerm'],
  ['TakeTerm', 'TakeTerm', 'Fence'],
  ['Fence', 'Fence', 'ReleaseKey'],
  ['release to first line', 'ReleaseKey', null],
] as const;

/** Where Baton's time goes, in milliseconds; medians over the runs that had all of it. */
export const breakdownOf = ({ outcomes }: Cell): Readonly<Record<string, number>> => {
  const found = phases.map(([name, from, to]) => {
    const lengths = outcomes.flatMap(({ steps, tookOverMs, faultMs }) => {
      const entered = (state: string): number | undefined =>
        steps.find((one) => one.name === state)?.atMs;
      const begun = from === null ? 0 : entered(from);
      const wholeMs = tookOverMs === null ? undefined : tookOverMs - faultMs;
      const ended = to === null ? wholeMs : entered(to);
      return begun === undefined || ended === undefined ? [] : [ended - begun];
    });
    return [name, Math.round(rangeOf(lengths)?.median ?? 0)] as const;
  });
  return Object.fromEntries(found);
};

const isBaton = ({ tool }: Cell): boolean =>
  tool.name.startsWith('baton') && tool.control === undefined;

export interface Summary {
  readonly crashRatioToPacemaker: number | null;
  /** Of Baton in all scenarios together. */
  readonly lateLines: number;
  readonly overlapMs: number;
  readonly controlFired: boolean | null;
  readonly medians: Readonly<Record<string, Readonly<Record<string, number | null>>>>;
  readonly failed: readonly string[];
}

export const summaryOf = (cells: readonly Cell[]): Summary => {
  const crash = (name: string): number | null => {
    const cell = cells.find(({ tool, scenario }) => tool.name === name && scenario === 'crash');
    return cell ? (downtimeOf(cell).range?.median ?? null) : null;
  };
  const isTuned = crash('baton') !== null;
  const ours = crash(isTuned ? 'baton' : 'baton-default');
  const theirs = crash(isTuned ? 'pacemaker' : 'pacemaker-default');
  const batons = cells.filter(isBaton).flatMap(({ outcomes }) => outcomes);
  const controls = cells.filter(({ tool }) => tool.control === true);
  const medians: Record<string, Record<string, number | null>> = {};
  for (const cell of cells) {
    (medians[cell.tool.name] ??= {})[cell.scenario] = downtimeOf(cell).range?.median ?? null;
  }
  return {
    crashRatioToPacemaker:
      ours === null || theirs === null ? null : Math.round((ours / theirs) * 1_000) / 1_000,
    lateLines: batons.reduce((sum, { lateLines }) => sum + lateLines, 0),
    overlapMs: batons.reduce((sum, { overlapMs }) => sum + overlapMs, 0),
    controlFired:
      controls.length === 0
        ? null
        : controls.every(({ outcomes }) => outcomes.some(({ lateLines }) => lateLines > 0)),
    medians,
    failed: cells
      .filter(({ failed }) => failed.length > 0)
      .map(({ tool, scenario }) => `${tool.name} ${scenario}`),
  };
};

const captionOf = ({ machine }: Made): string => `${machine}. Lines: least to most.`;

export const svgOf = (cells: readonly Cell[], made: Made): string =>
  plotOf({
    title: 'A whole machine is lost: how long nobody signs',
    unit: 's',
    caption: captionOf(made),
    bars: cells
      .filter(({ scenario, tool }) => scenario === 'crash' && tool.control === undefined)
      .map((cell) => {
        const { range } = downtimeOf(cell);
        const late = cells
          .filter(({ tool }) => tool.name === cell.tool.name)
          .some(({ outcomes }) => outcomes.some(({ lateLines }) => lateLines > 0));
        const inSeconds =
          range === null
            ? null
            : { min: range.min / 1_000, median: range.median / 1_000, max: range.max / 1_000 };
        return {
          label: cell.tool.label,
          ours: isBaton(cell),
          range: inSeconds,
          note: late ? 'signs twice' : '',
        };
      }),
  });

/** The command prints each tool's settings. */
const madeText = ({ command, machine, versions, skipped }: Made): string => {
  const named = Object.entries(versions).map(([name, version]) => `${name} ${version}`);
  const left = Object.entries(skipped).map(([name, why]) => ` ${name} was left out: ${why}.`);
  return `*\`${command}\`, ${machine}. With ${named.join(', ')}.${left.join('')}*`;
};

/** One row for each tool, one column for each scenario. */
const gridOf = (cells: readonly Cell[]): string => {
  const scenarios = [...new Set(cells.map(({ scenario }) => scenario))];
  const textOf = (cell: Cell | undefined): string => {
    const downtime = cell && downtimeOf(cell).range;
    if (!cell || !downtime) return '—';
    const late = rangeOf(cell.outcomes.map(({ lateLines }) => lateLines))?.max ?? 0;
    return `${seconds(downtime.median)}${late > 0 ? `, up to ${late} late` : ''}`;
  };
  const rows = [...Map.groupBy(cells, ({ tool }) => tool.label)].map(([label, own]) => [
    label,
    ...scenarios.map((name) => textOf(own.find(({ scenario }) => scenario === name))),
  ]);
  return markdownOf(['tool', ...scenarios], rows);
};

/** A machine, or the signer, is gone, or is to move. */
const fastPage = (cells: readonly Cell[], made: Made): string => `## With tuned timing

Here Baton and Pacemaker probe four times a second. A cell shows the median downtime in seconds.
[The method](../bench/README.md) explains the scenarios and late lines.

${gridOf(cells)}

${madeText(made)}
`;

const timesTable = (cells: readonly Cell[]): string => {
  const names = phases.map(([name]) => name);
  const rows = cells
    .filter((cell) => isBaton(cell) && cell.scenario !== 'cut-both')
    .map((cell) => [
      cell.tool.label,
      cell.scenario,
      ...Object.values(breakdownOf(cell)).map(seconds),
    ]);
  return markdownOf(['tool', 'scenario', ...names], rows);
};

export const defaultsPage = (cells: readonly Cell[], made: Made): string => `## At default settings

![Downtime when a whole machine is lost](img/failover.svg)

In \`crash\` a machine loses its power. In \`dies\` the signer's process cannot start again. In \`cut-both\` no packet passes.
Figures are least / **median** / most.

${tableOf(cells)}

Baton's time by step, as medians in seconds:

${timesTable(cells)}

${madeText(made)}
`;

/** A machine stands still or hears nobody, and comes back. */
const slowPage = (cells: readonly Cell[], made: Made): string => `## A machine that comes back

The signer goes on when its machine does, so a tool that only waits signs twice. A cell shows the median downtime in seconds, and late lines.
Several runs share the machine, so these times are rough.

${gridOf(cells)}

${madeText(made)}
`;

/** The parts of docs/performance.md that are this bench's, of what has run. */
export const partsOf = (
  cells: readonly Cell[],
  made: Made,
  isSlow: (scenario: string) => boolean,
): Readonly<Record<string, string>> => {
  const slow = cells.filter(({ scenario }) => isSlow(scenario));
  const fast = cells.filter(({ scenario }) => !isSlow(scenario));
  return {
    ...(fast.length === 0 ? {} : { failover: fastPage(fast, made) }),
    ...(slow.length === 0 ? {} : { 'failover-back': slowPage(slow, made) }),
  };
};
