import { stripVTControlCharacters } from 'node:util';
import { describe, expect, test } from 'vitest';
import { validatorId } from '../../../core/safety/ids.ts';
import { summarizeHealth, type HealthSummary } from '../../../core/health/summary.ts';
import { formatTable } from './reporter.ts';
import { renderFrame } from './screen.ts';
import { detectStyle, measure, plainStyle } from '../../io/style.ts';
import { renderTable } from './table.ts';
import { linesWith } from '../../../test/support/cli/messages.ts';
import { makeWatched, watchedAtMs, watchedStates } from '../../../test/support/watched.ts';

const nowMs = Date.UTC(2026, 0, 1, 12);

const makeSummary = (id: string, change: Partial<HealthSummary> = {}): HealthSummary => ({
  validator: validatorId.parse(id),
  chain: 'cometbft cosmoshub-4',
  level: 'ok',
  verdict: 'healthy',
  details: 'Its signatures land on the chain.',
  probedAtMs: nowMs,
  head: 24_000_000,
  vantages: { public: true },
  status: 'active',
  summary: 'missed 12 of 10,000; rank 31 of 180',
  readAtMs: nowMs,
  checks: [],
  conditions: [],
  recent: '+'.repeat(60),
  duties: {},
  gauges: {},
  wouldHaveFailedOver: [],
  ...change,
});

const makeFailing = (id: string, message = 'It has stopped signing.'): HealthSummary =>
  makeSummary(id, {
    level: 'critical',
    verdict: 'failing',
    recent: `${'+'.repeat(56)}xxxx`,
    conditions: [
      {
        type: 'NotSigning',
        title: 'not signing',
        severity: 'critical',
        message,
        action: 'Check the node.',
        sinceMs: nowMs - 90_000,
        muted: false,
      },
    ],
    wouldHaveFailedOver: [{ atMs: nowMs - 90_000, head: 23_999_985, endedMs: null }],
  });

const render = (summaries: HealthSummary[], columns: number, rows: number): string[] =>
  renderTable(summaries, { columns, rows, style: plainStyle, nowMs });

test('shows the worst validator first, and what to do about it', () => {
  expect(render([makeSummary('hub-1'), makeFailing('hub-2')], 80, 24).join('\n')).toMatchSnapshot();
});

test('counts the validators that do not fit, and never hides the worst', () => {
  const fleet = Array.from({ length: 999 }, (_, index) => makeSummary(`hub-${index}`));
  const lines = render([...fleet, makeFailing('last')], 100, 24);
  expect(lines[3]).toMatch(/^last +critical +failing .*xxxx/);
  expect(linesWith(lines, /^(?!hub-)./)).toMatchSnapshot();
});

test('validators with the same finding share it', () => {
  const blind = { level: 'unknown', verdict: 'unobservable', details: 'public: HTTP 429' } as const;
  const fleet = ['a', 'b', 'c', 'd', 'e'].map((id) => makeSummary(id, blind));
  expect(render(fleet, 80, Infinity).slice(-2)).toMatchSnapshot();
});

test('validators that failed together share the failover that Baton would have started', () => {
  expect(
    linesWith(render([makeFailing('a'), makeFailing('b')], 80, Infinity), 'a, b:'),
  ).toMatchSnapshot();
});

test('a printed table explains its symbols once a duty has been missed', () => {
  const legend = formatTable([makeFailing('a')], nowMs).at(-1);
  expect(legend).toMatchSnapshot();
  expect(formatTable([makeSummary('a')], nowMs)).not.toContain(legend);
});

test('a live table names the checks that could not run, and a printed one lists all', () => {
  const fleet = [summarizeHealth(makeWatched('hub', watchedStates.limited), watchedAtMs)];
  expect(render(fleet, 80, 24).join()).toMatch(/unknown +healthy +active +2\/3.*penalty.*HTTP 403/);
  expect(render(fleet, 80, Infinity).join('\n')).toMatchSnapshot();
});

test('the summary of a failing validator shows its age', () => {
  const fleet = [makeFailing('a'), makeSummary('b')].map((health) => ({
    ...health,
    readAtMs: nowMs - 47_000,
  }));
  expect(render(fleet, 160, 24).filter((line) => line.includes('47 s'))).toEqual([
    expect.stringMatching(/^a /),
  ]);
});

describe('a frame', () => {
  const forged = '\u001B[2J\u001B]0;title\u0007\r\nok \u202E検証者🚀 ';
  const fleet = [
    makeFailing('a-validator-with-a-name-of-forty-letters', forged.repeat(20)),
    ...Array.from({ length: 30 }, (_, index) => makeFailing(`down-${index}`, `Cause ${index}.`)),
    makeSummary('other', { chain: `near ${forged}`, summary: forged.repeat(9) }),
  ];
  const events = [{ event: 'warning', atMs: nowMs, message: forged.repeat(9) }] as const;

  test.each([1, 2, 32])('of %i validators fits every terminal, and text stays text', (count) => {
    const summaries = [...fleet.slice(0, count - 1), ...fleet.slice(-1)];
    for (const columns of [1, 10, 20, 40, 60, 80, 120, 250]) {
      for (const rows of [1, 3, 8, 24, 100]) {
        const style = { color: true, unicode: columns !== 60 };
        const frame = { summaries, events, footer: 'Ctrl-C stops.', lastRoundMs: nowMs };
        const lines = renderFrame(frame, { columns, rows, style, nowMs });
        const widest = Math.max(...lines.map((line) => measure(stripVTControlCharacters(line))));
        expect(lines.length).toBeLessThanOrEqual(rows);
        expect(widest).toBeLessThanOrEqual(Math.max(columns, 21));
        const rest = lines
          .join('')
          .split('\u001B')
          .join('ESC')
          .replaceAll(/ESC\[\d+m/g, '');
        expect(rest).not.toMatch(/ESC|[\p{Cc}\p{Cf}]/u);
      }
    }
  });
});

test.each([
  [{ LANG: 'en_US.UTF-8' }, { color: true, unicode: true }],
  [{ LANG: 'en_US.UTF-8', LC_ALL: 'C', NO_COLOR: '1' }, plainStyle],
  [{ NO_COLOR: '' }, { color: true, unicode: false }],
])('the style for %j', (env, style) => {
  expect(detectStyle(env)).toEqual(style);
});
