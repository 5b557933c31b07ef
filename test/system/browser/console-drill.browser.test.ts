import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { runDrill } from '../../../cli/commands/drill/run.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { launch, saveScreenshot, collectPageErrors } from './chromium.ts';
import { findAllViolations } from './console-pages.ts';

/** Follows a local drill on its live page, from the first signature to the end. */

let browser: Browser;
let close = async (): Promise<void> => undefined;
beforeAll(async () => {
  browser = await launch();
});
afterAll(async () => {
  await close();
  await browser.close();
});

const limit = { timeout: 120_000 };

/** A latch that one side waits on and the other opens. */
const createLatch = (): { readonly open: () => void; readonly opened: Promise<void> } => {
  const { promise, resolve } = Promise.withResolvers<void>();
  return { open: resolve, opened: promise };
};

test('a crash is followed from healthy to SUCCEEDED', async () => {
  const page = await browser.newPage();
  const pageErrors = collectPageErrors(page);
  const healthy = createLatch();
  const approved = createLatch();
  const left = createLatch();
  const { promise: opened, resolve: open, reject } = Promise.withResolvers<string>();
  const { promise: found, resolve: find } = Promise.withResolvers<string>();
  const stay = (message: string): Promise<void> => {
    find(message);
    return left.opened;
  };
  const ask = async (): Promise<boolean> => {
    await approved.opened;
    return true;
  };
  const options = {
    chain: 'ticker',
    scenario: 'crash',
    guarded: true,
    keep: false,
    built: null,
    clock: systemClock,
    report: () => undefined,
  } as const;
  const drill = runDrill(
    { ...options, ask, web: { open, healthy: () => healthy.opened, stay } },
    (how) => {
      close = how;
    },
  );
  drill.catch(reject);
  await page.goto(await opened);
  const headline = (pattern: RegExp) =>
    page.locator('#bt-headline', { hasText: pattern }).waitFor(limit);
  await headline(/^drill signs\. Who may sign now: amber, in term 1\.$/);
  await saveScreenshot(page, 'console-drill-healthy');
  await page
    .getByRole('region', { name: 'Validators' })
    .getByRole('link', { name: 'drill', exact: true })
    .click();
  await page.getByText('Lease and guard reports').click(limit);
  await page.getByText(/^gate open, armed/).waitFor(limit);
  healthy.open();
  await headline(/^drill is down\./);
  await page
    .getByText(/Baton stops amber, then lets birch sign/)
    .first()
    .waitFor(limit);
  await saveScreenshot(page, 'console-drill-waiting');
  await page
    .getByRole('link', { name: /^drill\.t1\./ })
    .first()
    .click(limit);
  await headline(/^Waiting for approval/);
  await page.getByRole('img', { name: /^Timeline of drill\.t1\./ }).waitFor(limit);
  const before = await page.locator('.steps tbody tr').count();
  approved.open();
  await headline(/^The execution succeeded/);
  expect(await page.locator('.steps tbody tr').count()).toBeGreaterThan(before);
  for (const name of ['fence proof', 'key released', 'new signature']) {
    expect(await page.locator('.time .mt', { hasText: name }).count()).toBe(1);
  }
  // The live region announces the result to screen readers.
  await expect
    .poll(() => page.locator('#bt-news').innerText(), { timeout: 20_000 })
    .toMatch(/^The execution succeeded\. Downtime: \d+ (s|min( \d+ s)?)\.$/);
  expect(await found).toMatch(/^No double signing in \d+ blocks/);
  expect(await findAllViolations(page)).toEqual([]);
  await saveScreenshot(page, 'console-drill-succeeded');
  left.open();
  await page
    .locator('.stale', { hasText: 'The drill is over: this page stays as it was at its end.' })
    .waitFor(limit);
  expect((await drill).ok).toBe(true);
  // Navigating away aborts the page's event stream, which is not an error.
  expect(pageErrors.filter((error) => !/\/events\?.*ERR_ABORTED/.test(error))).toEqual([]);
}, 600_000);
