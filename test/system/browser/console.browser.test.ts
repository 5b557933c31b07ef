import type { Browser } from 'playwright-core';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { renderWidget } from '../../../functions/console/page.ts';
import { makeFleet, nowMs, makeSnapshot, states } from '../../support/console.ts';
import { birch, makeConfig } from '../../support/core.ts';
import { makeEveryState } from '../../support/watched.ts';
import { launch, saveScreenshot } from './chromium.ts';
import {
  findAllViolations,
  origin,
  measureOverflow,
  openLivePage,
  openTab,
  buildPage,
  type Appearance,
} from './console-pages.ts';

let browser: Browser;
beforeAll(async () => {
  browser = await launch();
});
afterAll(() => browser.close());

/** Each colour scheme and each width once, because they are independent. */
const appearances = [
  { theme: 'light', width: 360 },
  { theme: 'dark', width: 1280 },
] as const;
const everyState = Object.entries(states).map(([state, make]) => make(state));
/** Both prefer birch and sign on amber. For hub-2, birch is drained. */
const away = [{}, { [birch]: 'drained' as const }].map((drains, index) => {
  const config = makeConfig({ id: `hub-${index + 1}` });
  const nodes = config.nodes.map((node, priority) => ({ ...node, priority }));
  return makeSnapshot({ validator: config.id, config: { ...config, nodes }, drains });
});

const withDuties = makeEveryState(nowMs - 40_000).map(({ config: { id }, record }) =>
  makeSnapshot({
    validator: id,
    config: makeConfig({ id }),
    verdict: record.probe?.state ?? null,
    dutyHealth: { record, savedMs: nowMs - 40_000, chain: '' },
  }),
);

test('every cell of the fleet is under its own heading', async () => {
  const { page, context } = await openTab(browser, withDuties);
  await page.goto(origin);
  const edges = await page.evaluate<string[]>(
    '[...document.querySelectorAll(".fleet tr")].map((row) => [...row.cells].map((cell) => cell.getBoundingClientRect().x).join())',
  );
  expect([edges.length, new Set(edges).size]).toEqual([withDuties.length + 1, 1]);
  await context.close();
});

describe.each(appearances)('in $theme at $width px', (appearance: Appearance) => {
  const name = (pageName: string): string =>
    `console-${pageName}-${appearance.theme}-${appearance.width}`;
  test.each([
    ['fleet-1', makeFleet(1), '/'],
    ['fleet-12', makeFleet(12), '/'],
    ['fleet-states', everyState, '/'],
    ['fleet-duties', withDuties, '/'],
    ['fleet-drains', away, '/'],
    ['validator-drained', away, '/validator/hub-2'],
    ['failover-running', [], '/failover/hub-1.t1.9c2e'],
    ['failover-ended', [], '/failover/hub-1.t1.old'],
    ['trouble', [], '/validator/nobody'],
    ...['healthy', 'attestation', 'paused', 'unknown', 'broken'].map(
      (state) => [`validator-${state}`, everyState, `/validator/${state}`] as const,
    ),
  ] as const)('%s renders correctly', async (pageName, snapshots, path) => {
    const { page, pageErrors, context } = await openTab(browser, snapshots, appearance);
    await page.goto(origin + path);
    await saveScreenshot(page, name(pageName));
    expect(await measureOverflow(page)).toBeLessThanOrEqual(0);
    expect(await findAllViolations(page)).toEqual([]);
    expect(pageErrors).toEqual([]);
    await context.close();
  });
  test('a thousand validators render correctly', async () => {
    const { page, pageErrors, context } = await openTab(browser, makeFleet(1_000), appearance);
    await page.goto(origin);
    await page.screenshot({ path: `.cache/ci/screens/${name('fleet-1000')}.png` });
    expect(await page.locator('table.fleet tbody tr').count()).toBe(1_000);
    expect(await measureOverflow(page)).toBeLessThanOrEqual(0);
    expect(pageErrors).toEqual([]);
    await context.close();
  });
});

test('a thousand validators have no accessibility violation', async () => {
  const { page, context } = await openTab(browser, makeFleet(1_000));
  await page.goto(origin);
  // The colours are the same as for the twelve validators checked above.
  expect(await findAllViolations(page, { 'color-contrast': { enabled: false } })).toEqual([]);
  await context.close();
});

describe('waiting, failing and unknown states', () => {
  test('are shown as text on the fleet page', async () => {
    const { page, context } = await openTab(browser, everyState);
    await page.goto(origin);
    const health = (validator: string) =>
      page
        .locator('table.fleet tbody tr', {
          has: page.getByRole('link', { name: validator, exact: true }),
        })
        .locator('td')
        .nth(0);
    for (const state of ['healthy', 'suspect', 'failing', 'halted', 'unobservable', 'unknown']) {
      expect(await health(state).innerText()).toContain(state);
    }
    expect(await health('paused').innerText()).toContain('paused');
    await context.close();
  });
});

describe('by keyboard', () => {
  test('Tab moves past the header to the next action, and on to a validator', async () => {
    const { page, context } = await openTab(browser, makeFleet(12));
    await page.goto(origin);
    const focused = () =>
      page.evaluate(
        'document.activeElement.getAttribute("name") ?? document.activeElement.textContent.trim()',
      );
    const walk: unknown[] = [];
    for (let step = 0; step < 5; step += 1) {
      await page.keyboard.press('Tab');
      walk.push(await focused());
    }
    expect(walk).toEqual(['Skip to content', 'hub-10', 'Copy', 'Copy', 'Runbook ApprovalWaiting']);
    expect(await page.evaluate('getComputedStyle(document.activeElement).outlineStyle')).toBe(
      'solid',
    );
    await page.getByLabel('Find').focus();
    for (const next of ['show', 'sort', 'hub-10']) {
      await page.keyboard.press('Tab');
      expect(await focused()).toBe(next);
    }
    await page.keyboard.press('Enter');
    await page.waitForURL(`${origin}/validator/hub-10`);
    expect(await page.getByRole('heading', { level: 1 }).innerText()).toContain('hub-10 is down.');
    await page.goBack();
    expect(await page.getByRole('heading', { level: 1 }).innerText()).toContain(
      '5 of 12 validators are down',
    );
    await context.close();
  });
  test.each([
    ['healthy', 'approval'],
    ['approval', 'healthy'],
    ['never', 'dead'],
    ['broken', 'fencing'],
  ])('a live update from %s to %s keeps the focus on its fold', async (from, to) => {
    const after = states[to]('hub-1');
    const { page, pageErrors, context } = await openTab(browser, [after]);
    await page.goto(`${origin}/validator/hub-1`);
    const wanted = await page.locator('main').innerHTML();
    const update = await openLivePage(page, states[from]('hub-1'));
    await page.getByText('Lease and guard reports').focus();
    update(after);
    await expect.poll(() => page.locator('main').innerHTML(), { timeout: 10_000 }).toBe(wanted);
    expect(await page.evaluate('document.activeElement.textContent')).toBe(
      'Lease and guard reports',
    );
    expect(pageErrors).toEqual([]);
    await context.close();
  });
  test('the first tab stop skips the header', async () => {
    const { page, context } = await openTab(browser, makeFleet(12));
    await page.goto(origin);
    await page.keyboard.press('Tab');
    await page.keyboard.press('Enter');
    expect(await page.evaluate('document.activeElement.id')).toBe('bt-main');
    await context.close();
  });
});

describe('the filter', () => {
  const rows = 'table.fleet tbody tr:not([hidden])';
  test('updates while typing, announces the count, and is kept in the URL', async () => {
    const { page, pageErrors, context } = await openTab(browser, makeFleet(1_000));
    await page.goto(origin);
    await page.getByLabel('Find').pressSequentially('hub-77');
    await page.getByText('Showing 11 of 1000.').waitFor();
    expect(await page.locator(rows).count()).toBe(11);
    expect(page.url()).toBe(`${origin}/?find=hub-77`);
    await page.reload();
    expect(await page.locator(rows).count()).toBe(11);
    await page.getByLabel('Find').fill('');
    await page.getByLabel('Show').selectOption('waiting');
    await page.getByText('Showing 2 of 1000.').waitFor();
    await page.getByLabel('Show').selectOption('all');
    await page.getByLabel('Sort by').selectOption('name');
    await expect
      .poll(() => page.locator(rows).first().locator('th').innerText())
      .toContain('hub-1\n');
    expect(pageErrors).toEqual([]);
    await context.close();
  });
  test('works as a form without JavaScript', async () => {
    const { page, context } = await openTab(browser, makeFleet(12), { script: false });
    await page.goto(origin);
    await page.getByLabel('Find').fill('hub-1');
    await page.getByRole('button', { name: 'Show' }).click();
    await page.waitForURL(/find=hub-1/);
    expect(await page.locator(rows).count()).toBe(4);
    await context.close();
  });
});

test('hostile text is inert', async () => {
  const hostileText =
    '<img src=x onerror="window.hit=1"><script>window.hit=1</script>\'"><svg onload=window.hit=1>\u202e';
  const snapshots = makeSnapshot({
    config: { ...makeConfig(), chain: { kind: 'cometbft', chainId: hostileText, publicKey: '' } },
    pause: { by: hostileText, reason: hostileText, atMs: nowMs },
    readErrors: { malformed: hostileText, unreachable: false },
  });
  const { page, pageErrors, context } = await openTab(browser, [snapshots]);
  for (const path of [
    '/',
    '/validator/hub-1',
    `/?find=${encodeURIComponent(hostileText.slice(0, 60))}`,
  ]) {
    await page.goto(origin + path);
    expect(await page.evaluate('window.hit')).toBeUndefined();
    expect(await page.locator('main img, main script').count()).toBe(0);
    if (path !== '/?find=') expect(await page.locator('main').innerText()).toContain('onerror');
  }
  expect(pageErrors).toEqual([]);
  await context.close();
});

test.each(['light', 'dark'] as const)(
  'as a widget in %s, it has no violation and does not overflow',
  async (theme) => {
    const context = await browser.newContext({ viewport: { width: 1280, height: 800 } });
    const page = await context.newPage();
    const mode = {
      kind: 'widget',
      endpoint: 'arn:aws:lambda:us-east-1:123456789012:function:baton-console',
      theme,
    } as const;
    for (const [width, path] of [
      [588, '/'],
      [340, '/'],
      [900, '/validator/hub-10'],
      [588, '/failover/hub-1.t1.9c2e'],
    ] as const) {
      const inside = renderWidget(buildPage(makeFleet(12), new URL(origin + path)), mode);
      await page.setContent(
        `<!doctype html><html lang="en"><title>Dashboard</title><body><div id="w" style="width:${width}px;overflow:auto">${inside}</div></body></html>`,
      );
      expect(
        await page.evaluate(
          'document.getElementById("w").scrollWidth - document.getElementById("w").clientWidth',
        ),
      ).toBe(0);
      expect(await findAllViolations(page)).toEqual([]);
    }
    await saveScreenshot(page, `console-widget-${theme}`);
    await context.close();
  },
);

test('the accessibility and overflow checks detect real defects', async () => {
  const page = await browser.newPage({ viewport: { width: 360, height: 700 } });
  await page.setContent(
    '<!doctype html><title>x</title><main style="width:500px;color:#999;background:#fff"><img src="data:,">grey</main>',
  );
  expect(await measureOverflow(page)).toBeGreaterThan(100);
  const found = (await findAllViolations(page)).map((violation) => violation.split(' ')[1]);
  for (const rule of ['image-alt', 'html-has-lang', 'color-contrast']) {
    expect(found).toContain(rule);
  }
  await page.close();
});

test('nothing is animated if the user prefers reduced motion', async () => {
  const { page, context } = await openTab(browser, []);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await page.goto(`${origin}/failover/hub-1.t1.9c2e`);
  expect(await page.evaluate('document.getAnimations().length')).toBe(0);
  await context.close();
});
