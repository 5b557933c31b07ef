import { formatUtc, type Clock } from '../../../core/safety/time.ts';
import type { HealthSummary } from '../../../core/health/summary.ts';
import type { WatchEvent } from './json.ts';
import { clip, paint, wrap, type Style } from '../../io/style.ts';
import type { PausesByValidator } from './pauses.ts';
import { renderLegend, renderTable, type Layout } from './table.ts';

/**
 * The live table, on the terminal's alternate screen. It never reads the keyboard or changes the
 * terminal's mode, so Ctrl-C works as usual and even SIGKILL leaves a usable shell.
 */

// Lines do not wrap, in case the terminal finds a character wider than we do.
const enter = '\u001B[?1049h\u001B[?25l\u001B[?7l';
const leave = '\u001B[?7h\u001B[?25h\u001B[?1049l';
const home = '\u001B[H';
const clearLine = '\u001B[2K';
const clearBelow = '\u001B[J';

const maxChanges = 8;
const maxNotes = 3;
const legendWidth = 47;

export interface Frame {
  readonly summaries: readonly HealthSummary[];
  readonly pauses?: PausesByValidator;
  /** Where space is short, the last ones are shown. */
  readonly events: readonly WatchEvent[];
  readonly footer: string;
  readonly lastRoundMs: number | null;
}

const formatTime = (atMs: number): string => formatUtc(atMs).slice(11);

const isWarning = ({ event }: WatchEvent): boolean =>
  event === 'warning' || event === 'reload-failed';
const isReload = ({ event }: WatchEvent): boolean =>
  event === 'reloaded' || event === 'reload-failed';
const isNote = (event: WatchEvent): boolean =>
  event.event === 'note' || isWarning(event) || isReload(event);

const renderEvent = (event: WatchEvent, { columns, style }: Layout): string[] => {
  const name = 'validator' in event ? `${event.validator}: ` : '';
  const line = `${formatTime(event.atMs)} ${name}${event.message}`;
  // The table shows nothing else about these, so they are not cut off.
  if (isWarning(event) || (event.event === 'delivery' && !event.delivered)) {
    return wrap(line, columns, style).map((part) => paint(part, 'yellow', style));
  }
  if (isNote(event)) return wrap(line, columns, style);
  return [paint(clip(line, columns, style), 'dim', style)];
};

export const renderFrame = (frame: Frame, layout: Layout): string[] => {
  const { columns, rows, style } = layout;
  const { summaries, pauses, events, lastRoundMs } = frame;
  const updated = lastRoundMs === null ? '' : `Updated ${formatTime(lastRoundMs)}. `;
  const footer = [
    '',
    ...(columns >= legendWidth && rows >= 16 ? [renderLegend(style)] : []),
    ...wrap(`${updated}${frame.footer}`, columns, style).map((line) => paint(line, 'dim', style)),
  ];
  if (rows < 2 * footer.length + 4) return renderTable(summaries, layout, pauses);
  const log = events.flatMap((event) => renderEvent(event, layout));
  const reserved = Math.min(log.length, Math.floor(rows / 6));
  const table = renderTable(
    summaries,
    {
      ...layout,
      rows: rows - footer.length - (reserved > 0 ? reserved + 1 : 0),
    },
    pauses,
  );
  const room = rows - table.length - footer.length - 1;
  const shown = room > 0 ? log.slice(-room) : [];
  return [...table, ...(shown.length > 0 ? ['', ...shown] : []), ...footer];
};

/** A pseudo-terminal without a size reports 0. */
export const getTerminalSize = (): Pick<Layout, 'columns' | 'rows'> => ({
  columns: process.stdout.columns || 80,
  rows: process.stdout.rows || 24,
});

export class Screen {
  readonly #clock: Clock;
  readonly #style: Style;
  #frame: Frame;
  #drawn = '';
  #isOpen = false;

  constructor(clock: Clock, style: Style, frame: Omit<Frame, 'events'>) {
    this.#clock = clock;
    this.#style = style;
    this.#frame = { ...frame, events: [] };
    process.stdout.on('resize', this.#redraw);
    process.on('exit', this.#leave).on('SIGTSTP', this.#suspend).on('SIGCONT', this.#enter);
    this.#enter();
  }

  /** Draws only if the picture has changed. */
  update(change: Partial<Omit<Frame, 'events'>>, added: readonly WatchEvent[] = []): void {
    const kept = this.#frame.events.filter((event) => !isReload(event) || !added.some(isReload));
    // Notes and warnings stay, because a fleet's changes would push them out at once.
    const all = [...kept, ...added];
    const events = [
      ...all.filter((event) => !isNote(event)).slice(-maxChanges),
      ...all.filter(isNote).slice(-maxNotes),
    ];
    this.#frame = { ...this.#frame, ...change, events };
    if (!this.#isOpen) return;
    const layout = { ...getTerminalSize(), style: this.#style, nowMs: this.#clock.epochMs() };
    const lines = renderFrame(this.#frame, layout).map((line) => `${clearLine}${line}`);
    // On a full screen, a final line break would scroll.
    const text = `${home}${lines.join('\n')}${lines.length < layout.rows ? `\n${clearBelow}` : ''}`;
    if (text !== this.#drawn) process.stdout.write(text);
    this.#drawn = text;
  }

  close(): void {
    process.stdout.off('resize', this.#redraw);
    process.off('exit', this.#leave).off('SIGTSTP', this.#suspend).off('SIGCONT', this.#enter);
    this.#leave();
  }

  readonly #redraw = (): void => {
    this.#drawn = '';
    this.update({});
  };

  readonly #enter = (): void => {
    if (!this.#isOpen) process.stdout.write(enter);
    this.#isOpen = true;
    this.#redraw();
  };

  readonly #leave = (): void => {
    if (this.#isOpen) process.stdout.write(leave);
    this.#isOpen = false;
  };

  readonly #suspend = (): void => {
    this.#leave();
    process.kill(process.pid, 'SIGSTOP');
  };
}
