import { dutySymbols } from '../../../core/health/record.ts';
import { toPrintableJson } from '../../../core/safety/text.ts';
import type { Clock } from '../../../core/safety/time.ts';
import type { HealthSummary } from '../../../core/health/summary.ts';
import type { WatchEvent } from './json.ts';
import { formatEvent } from './changes.ts';
import { getTerminalSize, Screen, type Frame } from './screen.ts';
import { detectStyle, plainStyle } from '../../io/style.ts';
import { renderLegend, renderTable } from './table.ts';

/** Where a running watch writes: a live table at a terminal, and a line for each event elsewhere. */

export interface Reporter {
  readonly isLive: boolean;
  report(events: readonly WatchEvent[], frame?: Partial<Omit<Frame, 'events'>>): void;
  close(): void;
}

export const isTerminal = (): boolean => process.stdout.isTTY && process.env['TERM'] !== 'dumb';

const pipeColumns = 160;

/** The whole table, for output that scrolls. The legend follows once a duty has been missed. */
export const formatTable = (summaries: readonly HealthSummary[], nowMs: number): string[] => {
  const columns = isTerminal() ? getTerminalSize().columns : pipeColumns;
  const style = isTerminal() ? detectStyle(process.env) : plainStyle;
  const table = renderTable(summaries, { columns, rows: Infinity, style, nowMs });
  const hasMisses = summaries.some(({ recent }) => recent.replaceAll(dutySymbols.done, '') !== '');
  return hasMisses ? [...table, '', renderLegend(style)] : table;
};

export const openReporter = (
  { clock, json }: { readonly clock: Clock; readonly json: boolean },
  frame: Omit<Frame, 'events'>,
): Reporter => {
  if (json || !isTerminal()) {
    const format = json ? toPrintableJson : formatEvent;
    return {
      isLive: false,
      report: (events) => {
        if (events.length > 0) process.stdout.write(events.map((e) => `${format(e)}\n`).join(''));
      },
      close: () => undefined,
    };
  }
  const screen = new Screen(clock, detectStyle(process.env), frame);
  return {
    isLive: true,
    report: (events, change = {}) => screen.update(change, events),
    close: () => screen.close(),
  };
};
