import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import type { Browser, Page } from 'playwright-core';
import { buildFleetView } from '../functions/console/fleet-view.ts';
import { renderDocument, styleSheet, renderWidget } from '../functions/console/page.ts';
import { durationMs } from '../core/safety/time.ts';
import { closeServer, listen } from '../local/loopback.ts';
import { headers } from '../cli/io/page-server.ts';
import { systemClock } from '../adapters/os/clock.ts';
import { launch } from '../test/system/browser/chromium.ts';
import { makeFleet, nowMs } from '../test/support/console.ts';

/**
 * Measures how fast the page of a thousand validators is built, sent and painted, and how fast it
 * responds to input. The paint is compared with a one-sentence page in the same run. `npm run
 * bench:console` prints the figures and then one line of JSON.
 */

const validators = 1_000;
const runs = 5;
const searchText = 'hub-77';

const snapshots = makeFleet(validators);
const view = {
  page: 'fleet',
  view: buildFleetView(snapshots, { watchAlive: true, atMs: nowMs, dryRun: false }),
} as const;
const mode = {
  kind: 'widget',
  endpoint: 'arn:aws:lambda:us-east-1:123456789012:function:baton-console',
  theme: 'light',
} as const;
const trivial =
  '<!doctype html><html lang="en"><head><meta charset="utf-8"><title>One</title></head><body><h1>One sentence.</h1></body></html>';
const client = readFileSync(
  join(import.meta.dirname, '..', 'functions', 'console', 'client.mjs'),
  'utf8',
);

const median = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor(values.length / 2)] ?? 0;
const round = (value: number): number => Math.round(value * 10) / 10;

/**
 * Records the largest paint and the response times to keys and clicks. Event Timing reports those
 * in steps of 8 ms, and none below 16 ms.
 */
const observe = `
  window.figures = { paintMs: 0, answersMs: [] };
  new PerformanceObserver((list) => { for (const one of list.getEntries()) window.figures.paintMs = one.startTime; })
    .observe({ type: 'largest-contentful-paint', buffered: true });
  new PerformanceObserver((list) => { for (const one of list.getEntries()) if (one.interactionId) window.figures.answersMs.push(one.duration); })
    .observe({ type: 'event', durationThreshold: 16, buffered: true });
`;

interface Figures {
  readonly paintMs: number;
  readonly answersMs: readonly number[];
}

const readFigures = async (page: Page): Promise<Figures> => {
  // Entries arrive after the frame that they describe.
  await page.evaluate(
    'new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))',
  );
  await systemClock.sleep(durationMs(100));
  return page.evaluate('window.figures');
};

const visit = async (
  browser: Browser,
  url: string,
  action: (page: Page) => Promise<void>,
): Promise<Figures> => {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
  try {
    const page = await context.newPage();
    await page.addInitScript(observe);
    await page.goto(url);
    // The browser reports the largest paint only until the first interaction.
    const { paintMs } = await readFigures(page);
    await action(page);
    return { ...(await readFigures(page)), paintMs };
  } finally {
    await context.close();
  }
};

const doNothing = async (): Promise<void> => undefined;
const typeSearch = async (page: Page): Promise<void> => {
  await page.getByLabel('Find').pressSequentially(searchText, { delay: 60 });
  await page.getByText('Showing 11 of 1000.').waitFor();
};
const click = async (page: Page): Promise<void> => {
  await page.locator('table.fleet tbody tr').nth(3).locator('td').nth(2).click();
};

/** The median duration of a call, after one warm-up call. */
const measureMedianMs = (action: () => unknown): number => {
  action();
  return median(
    Array.from({ length: runs }, () => {
      const startedMs = systemClock.monotonicMs();
      action();
      return systemClock.monotonicMs() - startedMs;
    }),
  );
};

const measure = async (browser: Browser, url: string) => {
  const [paints, trivialPaints, keys, clicks]: [number[], number[], number[], number[]] = [
    [],
    [],
    [],
    [],
  ];
  for (let run = 0; run < runs; run += 1) {
    trivialPaints.push((await visit(browser, `${url}/trivial`, doNothing)).paintMs);
    const typing = await visit(browser, url, typeSearch);
    paints.push(typing.paintMs);
    keys.push(Math.max(0, ...typing.answersMs));
    clicks.push(Math.max(0, ...(await visit(browser, url, click)).answersMs));
  }
  const paintMs = median(paints);
  const trivialPaintMs = median(trivialPaints);
  return {
    paintMs: round(paintMs),
    trivialPaintMs: round(trivialPaintMs),
    paintRatio: round(paintMs / trivialPaintMs),
    typingMs: median(keys),
    clickMs: median(clicks),
  };
};

const server = createServer((request, response) => {
  const bodies: Readonly<Record<string, readonly [string, string]>> = {
    '/console.css': ['text/css', styleSheet()],
    '/console.js': ['text/javascript', client],
    '/trivial': ['text/html', trivial],
  };
  const [kind, body] = bodies[request.url ?? ''] ?? ['text/html', renderDocument(view, null)];
  response.writeHead(200, { ...headers, 'content-type': `${kind}; charset=utf-8` }).end(body);
});

const browser = await launch();
try {
  const url = await listen(server);
  const inBrowser = await measure(browser, url);
  const figures = {
    validators,
    pageBytes: Buffer.byteLength(renderDocument(view, null)),
    widgetBytes: Buffer.byteLength(renderWidget(view, mode)),
    viewMs: round(
      measureMedianMs(() =>
        buildFleetView(snapshots, { watchAlive: true, atMs: nowMs, dryRun: false }),
      ),
    ),
    widgetMs: round(measureMedianMs(() => renderWidget(view, mode))),
    ...inBrowser,
  };
  for (const [name, value] of Object.entries(figures)) {
    process.stdout.write(`${name.padEnd(16)} ${value}\n`);
  }
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  await browser.close();
  await closeServer(server);
}
