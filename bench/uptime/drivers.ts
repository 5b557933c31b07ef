import { exitCodes } from '../../cli/io/exit-codes.ts';
import { listEvents, type ClientEvent } from '../../test/safety/sim/drivers/events.ts';
import { models, type DriverName } from '../../test/safety/sim/drivers/models.ts';
import { planEvent } from '../../test/safety/sim/drivers/plan.ts';
import { simulateDriver, type DriverOutcome } from '../../test/safety/sim/drivers/simulate.ts';
import { writeSection } from '../page.ts';
import { toMatcher } from './catalogue.ts';
import { findReason, reasons } from './driver-reasons.ts';
import { toleranceSeconds, toTable } from './report.ts';

/**
 * `--driver`: what the guard adds to ordinary events on the other chains. Nobody approves a
 * failover, because a warm standby would hide what the guard does to the holder.
 */

export interface DriverJob {
  readonly driver: DriverName;
  readonly event: ClientEvent;
}

interface DriverRow extends DriverJob {
  readonly seed: number;
  readonly plain: DriverOutcome;
  readonly baton: DriverOutcome;
}

export const selectJobs = (drivers: readonly DriverName[], patterns: string): DriverJob[] => {
  const jobs = drivers.flatMap((driver) =>
    listEvents(models[driver]).map((event) => ({ driver, event })),
  );
  const matches = toMatcher(
    patterns,
    jobs.map(({ event }) => event.id),
  );
  return jobs.filter(({ event }) => matches(event.id));
};

const has = ({ findings }: DriverOutcome, code: string): boolean =>
  findings.some((finding) => finding.code === code);

/** On Ethereum, the smallest delay can cost a whole slot. */
const isWorse = ({ driver, plain, baton }: DriverRow): boolean =>
  baton.missedMs - plain.missedMs > Math.max(toleranceSeconds * 1_000, models[driver].dutyMs);

const formatSeconds = (runs: readonly DriverOutcome[]): string => {
  if (runs.some((run) => has(run, 'SignedTwice'))) return 'signs twice';
  if (runs.some((run) => has(run, 'NobodySigns'))) return 'never';
  return String(Math.round(Math.max(...runs.map(({ missedMs }) => missedMs)) / 1_000));
};

const formatLine = (id: string, cells: readonly unknown[], notes: readonly string[] = []): string =>
  `${id.padEnd(48)}${cells.map((cell) => String(cell).padStart(12)).join('')}  ${notes.join(' | ')}`;

const getId = ({ driver, event }: DriverJob): string => `${driver} ${event.id}`;

const formatRow = (row: DriverRow): string => {
  const { seed, plain, baton } = row;
  const cells = [seed, formatSeconds([plain]), formatSeconds([baton]), baton.starts];
  return formatLine(getId(row), cells, [
    ...(isWorse(row) ? [`worse: ${findReason(row)?.text ?? 'NOT EXPLAINED'}`] : []),
    ...baton.findings.map(({ code, detail }) => `${code}: ${detail}`),
  ]);
};

const formatSection = (rows: readonly DriverRow[], caption: string): string => {
  const drivers = [...new Set(rows.map(({ driver }) => driver))];
  const used = reasons.filter((one) => rows.some((row) => isWorse(row) && findReason(row) === one));
  const formatCell = (runs: readonly DriverRow[]): string => {
    if (runs.length === 0) return '–';
    const worse = runs.find(isWorse);
    const note = worse ? ` (${used.findIndex((one) => one === findReason(worse)) + 1})` : '';
    const plain = runs.map((run) => run.plain);
    const baton = runs.map((run) => run.baton);
    return `${formatSeconds(plain)} / ${formatSeconds(baton)}${note}`;
  };
  const lines = [...Map.groupBy(rows, ({ event }) => event.title)].map(([title, runs]) => [
    title,
    ...drivers.map((name) => formatCell(runs.filter(({ driver }) => driver === name))),
  ]);
  return [
    toTable(['Seconds without / with Baton', ...drivers], lines),
    used.map(({ text }, index) => `${index + 1}. ${text}`).join('\n'),
    `*${caption}*`,
  ].join('\n\n');
};

export const measureDrivers = async (
  jobs: readonly DriverJob[],
  options: { seed: number; runs: number; log: boolean; write: boolean; caption: string },
): Promise<number> => {
  const rows: DriverRow[] = [];
  console.log(formatLine('Seconds of missed duties', ['seed', 'no Baton', 'Baton', 'starts']));
  for (const job of jobs) {
    for (let { seed } = options; seed < options.seed + options.runs; seed += 1) {
      const run = (setup: 'plain' | 'unanswered'): Promise<DriverOutcome> =>
        simulateDriver(planEvent(models[job.driver], job.event, { seed, setup }));
      const row = { ...job, seed, plain: await run('plain'), baton: await run('unanswered') };
      if (options.log) console.log([...row.plain.lines, ...row.baton.lines].join('\n'));
      console.log(formatRow(row).trimEnd());
      rows.push(row);
    }
  }
  const listIds = (matches: (row: DriverRow) => boolean): string[] => [
    ...new Set(rows.filter(matches).map(getId)),
  ];
  const unexplained = listIds((row) => isWorse(row) && !findReason(row));
  const failed = listIds(({ baton }) => baton.findings.length > 0);
  const unsafe = listIds(({ baton }) => has(baton, 'SignedTwice') || has(baton, 'Unsafe'));
  const worse = listIds(isWorse).length;
  console.log(JSON.stringify({ events: jobs.length, worse, unexplained, failed, unsafe }));
  if (unsafe.length > 0) return exitCodes.signedTwice;
  if (unexplained.length + failed.length > 0) return exitCodes.unexpected;
  if (options.write) writeSection('uptime-drivers', formatSection(rows, options.caption));
  return exitCodes.done;
};
