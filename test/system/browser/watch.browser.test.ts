import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { startServer, type WatchServer } from '../../../cli/commands/watch/server.ts';
import type { ValidatorHealth } from '../../../core/health/summary.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { freePort } from '../../../local/loopback.ts';
import {
  makeEveryState,
  makeWatched,
  makeWatchView,
  watchedAtMs,
  watchedStates,
} from '../../support/watched.ts';
import { collectPageErrors, launch, saveScreenshot } from './chromium.ts';
import { findAllViolations, measureOverflow, type Appearance } from './console-pages.ts';

/** The pages of `baton watch --listen`, from its real server. */

let browser: Browser;
beforeAll(async () => {
  browser = await launch();
});
afterAll(() => browser.close());

const openWatcher = async (
  validators: readonly ValidatorHealth[],
  { theme = 'light', width = 1280 }: Appearance = {},
) => {
  const state = { validators, nowMs: watchedAtMs + 4_000 };
  const listen = { host: '127.0.0.1', port: await freePort() };
  const start = async (): Promise<WatchServer> => {
    const server = await startServer({
      listen,
      clock: { ...systemClock, epochMs: () => epochMs(state.nowMs) },
      getView: () => makeWatchView(state.validators),
    });
    onTestFinished(() => server.close());
    return server;
  };
  const server = await start();
  const context = await browser.newContext({
    viewport: { width, height: 800 },
    colorScheme: theme,
    baseURL: server.url,
  });
  onTestFinished(() => context.close());
  const page = await context.newPage();
  return { page, pageErrors: collectPageErrors(page), state, server, start };
};

const makeLargeFleet = (): ValidatorHealth[] =>
  Array.from({ length: 1_000 }, (_, index) =>
    makeWatched(`hub-${index}`, index % 50 === 7 ? watchedStates.slipping : {}),
  );

describe.each([
  { theme: 'light', width: 360 },
  { theme: 'dark', width: 1280 },
] as const)('in $theme at $width px', (appearance) => {
  test.each(['', ...Object.keys(watchedStates), 'nobody'])('page %j is accessible', async (id) => {
    const { page, pageErrors } = await openWatcher(makeEveryState(), appearance);
    await page.goto(id === '' ? '/' : `/validator/${id}`);
    await saveScreenshot(page, `watch-${id || 'fleet'}-${appearance.theme}-${appearance.width}`);
    expect(await measureOverflow(page)).toBeLessThanOrEqual(0);
    expect(await findAllViolations(page)).toEqual([]);
    expect(pageErrors).toEqual(id === 'nobody' ? [expect.stringContaining('404')] : []);
  });
});

test('a phone shows the worst validators without scrolling', async () => {
  const { page } = await openWatcher(makeEveryState(), { width: 360 });
  await page.goto('/');
  expect((await page.locator('tbody tr').nth(2).boundingBox())?.y).toBeLessThan(640);
});

test('a live update is announced, and keeps the filter, the focus and the other rows', async () => {
  const healthy = ['hub-1', 'hub-2', 'osmo-1'].map((id) => makeWatched(id));
  const { page, pageErrors, state } = await openWatcher(healthy);
  await page.goto('/');
  expect(await page.locator('h1').innerText()).toContain('All 3 validators are ok.');
  await page.getByLabel('Sort by').selectOption('name');
  await page.getByLabel('Find').fill('hub-');
  const field = await page.getByLabel('Find').elementHandle();

  state.validators = healthy.with(1, makeWatched('hub-2', watchedStates.down));
  await expect
    .poll(() => page.locator('#bt-news').textContent())
    .toBe('3 validators: 1 critical, 2 ok.');
  expect(await page.locator('.card h3').innerText()).toContain('hub-2: not signing');
  expect(await page.locator('tbody tr:visible a').allInnerTexts()).toEqual(['hub-1', 'hub-2']);
  expect(await page.getByRole('img', { name: '21 done, 9 missed' }).count()).toBe(1);
  const hasFocus = (element: { matches(selector: string): boolean }) => element.matches(':focus');
  expect(await field.evaluate(hasFocus)).toBe(true);
  expect(await findAllViolations(page)).toEqual([]);
  expect(pageErrors).toEqual([]);
});

test('the page shows that the watcher has stalled, has stopped, and is back', async () => {
  const { page, state, server, start } = await openWatcher([makeWatched('hub-1')]);
  await page.goto('/validator/hub-1');
  const headline = (): Promise<string> => page.locator('#bt-headline').innerText();
  state.nowMs += 600_000;
  await expect.poll(headline).toBe('The watcher has stopped probing.');
  await server.close();
  await expect.poll(() => page.locator('.stale').innerText()).toContain('The watcher has stopped.');
  await saveScreenshot(page, 'watch-stopped');
  expect(await findAllViolations(page)).toEqual([]);

  state.nowMs = watchedAtMs;
  await start();
  await expect.poll(headline).toBe('hub-1 is healthy.');
  expect(await page.locator('.stale').count()).toBe(0);
});

test('the page shows that a watcher which gave no notice is gone', async () => {
  const { page } = await openWatcher([makeWatched('hub-1')]);
  await page.clock.install();
  // A frozen process, or a lost network: the request is never answered.
  await page.route('**/events?*', () => undefined);
  await page.goto('/');
  await page.clock.runFor(31_000);
  expect(await page.locator('.stale').innerText()).toBe(
    '! Not updating: Baton does not respond. This page is as of 2026-11-25 12:00:04 UTC.',
  );
});

test('a thousand validators can be searched on a phone, and are updated', async () => {
  const { page, pageErrors, state } = await openWatcher(makeLargeFleet(), { width: 360 });
  await page.goto('/');
  await page.screenshot({ path: '.cache/ci/screens/watch-fleet-1000.png' });
  expect(await measureOverflow(page)).toBeLessThanOrEqual(0);
  expect(await page.locator('.card').count()).toBe(2);
  const count = (): Promise<string> => page.locator('#bt-count').innerText();
  await page.getByLabel('Show').selectOption('attention');
  await expect.poll(count).toBe('Showing 20 of 1000.');
  state.validators = state.validators.with(999, makeWatched('hub-999', watchedStates.jailed));
  await expect.poll(count, { timeout: 60_000 }).toBe('Showing 21 of 1000.');
  await page.getByLabel('Find').fill('jailed');
  await expect.poll(count).toBe('Showing 1 of 1000.');
  await page.locator('tbody tr:not([hidden]) a').click();
  expect(await page.locator('#bt-headline').innerText()).toBe('hub-999: jailed.');
  expect(pageErrors.filter((error) => !error.includes('/events'))).toEqual([]);
});
