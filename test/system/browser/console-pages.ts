import axe from 'axe-core';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser, BrowserContext, Page } from 'playwright-core';
import { buildFailoverView } from '../../../functions/console/failover-view.ts';
import { buildFleetView } from '../../../functions/console/fleet-view.ts';
import { renderFrame } from '../../../functions/console/frame.ts';
import { toHtmlString } from '../../../functions/console/html.ts';
import {
  renderDocument,
  styleSheet,
  toPage,
  type PageView,
} from '../../../functions/console/page.ts';
import { buildValidatorView } from '../../../functions/console/validator-view.ts';
import type { ValidatorSnapshot } from '../../../core/problems/snapshot.ts';
import { parsePageRequest } from '../../../cli/operations/sandbox/web/server.ts';
import { formatEvent, headers } from '../../../cli/io/page-server.ts';
import { makeDrainViews, makeFailoverEvents, nowMs } from '../../support/console.ts';
import { collectPageErrors } from './chromium.ts';

/** Serves console pages for made-up fleets, with the real server's headers but no backend. */

const client = readFileSync(
  join(import.meta.dirname, '..', '..', '..', 'functions', 'console', 'client.mjs'),
  'utf8',
);
export const origin = 'http://127.0.0.1:9';
const fleetFacts = { watchAlive: true, atMs: nowMs, dryRun: false };

export const makeFailoverPage = (running: boolean): PageView => ({
  page: 'failover',
  view: buildFailoverView(
    'hub-1.t1.9c2e',
    running
      ? { status: 'RUNNING' }
      : { status: 'SUCCEEDED', sentence: 'birch signs for hub-1 in term 2.' },
    makeFailoverEvents(running),
    nowMs + 29_000,
  ),
});

/** The page at this address for this fleet. */
export const buildPage = (snapshots: readonly ValidatorSnapshot[], address: URL): PageView => {
  const wanted = parsePageRequest(address);
  if (wanted.page === 'fleet') {
    const hasDrains = snapshots.some((snapshot) => Object.keys(snapshot.drains ?? {}).length > 0);
    const drains = hasDrains ? makeDrainViews() : [];
    const view = buildFleetView(snapshots, { ...fleetFacts, drains });
    return { page: 'fleet', view, filter: wanted.filter };
  }
  if (wanted.page === 'failover') return makeFailoverPage(wanted.execution.endsWith('9c2e'));
  const [found] = snapshots.filter(({ validator }) => validator === wanted.validator);
  if (!found) {
    return {
      page: 'trouble',
      view: {
        atMs: nowMs,
        code: 'ValidatorUnknown',
        message: `no validator ${wanted.validator}`,
        next: 'baton status',
      },
    };
  }
  return { page: 'validator', view: buildValidatorView(found, fleetFacts) };
};

export interface Appearance {
  readonly theme?: 'light' | 'dark';
  readonly width?: number;
  readonly script?: boolean;
}

/** Opens a tab that shows this fleet, and collects its errors. */
export const openTab = async (
  browser: Browser,
  snapshots: readonly ValidatorSnapshot[],
  appearance: Appearance = {},
): Promise<{ page: Page; pageErrors: string[]; context: BrowserContext }> => {
  const { theme = 'light', width = 1280, script = true } = appearance;
  const context = await browser.newContext({
    viewport: { width, height: 800 },
    colorScheme: theme,
    javaScriptEnabled: script,
  });
  const page = await context.newPage();
  const pageErrors = collectPageErrors(page);
  await page.route('**/*', (route) => {
    const address = new URL(route.request().url());
    const give = (contentType: string, body: string) =>
      route.fulfill({
        headers: { ...headers, 'content-type': `${contentType}; charset=utf-8` },
        body,
      });
    if (address.origin !== origin) return route.abort();
    if (address.pathname === '/console.css') return give('text/css', styleSheet());
    if (address.pathname === '/console.js') return give('text/javascript', client);
    return give('text/html', renderDocument(buildPage(snapshots, address), null));
  });
  return { page, pageErrors, context };
};

/** Opens the page of a validator. @returns a function that sends it one live update. */
export const openLivePage = async (
  page: Page,
  before: ValidatorSnapshot,
): Promise<(after: ValidatorSnapshot) => void> => {
  const address = new URL(`/validator/${before.validator}`, origin);
  const { promise: updated, resolve: update } = Promise.withResolvers<ValidatorSnapshot>();
  await page.route(address.href, (route) =>
    route.fulfill({
      contentType: 'text/html',
      body: renderDocument(buildPage([before], address), '/events'),
    }),
  );
  await page.route(`${origin}/events`, async (route) => {
    const frame = renderFrame({ kind: 'page' }, toPage(buildPage([await updated], address)));
    const body = formatEvent('page', toHtmlString(frame)) + formatEvent('end', '');
    await route.fulfill({ contentType: 'text/event-stream', body });
  });
  await page.goto(address.href);
  return update;
};

/** axe's violations of every severity, by rule and location. */
export const findAllViolations = async (
  page: Page,
  rules: Record<string, { enabled: boolean }> = {},
): Promise<string[]> => {
  await page.evaluate(axe.source);
  const { violations } = await page.evaluate(
    (options) =>
      (
        globalThis as unknown as { axe: { run: (options: unknown) => Promise<axe.AxeResults> } }
      ).axe.run(options),
    { resultTypes: ['violations'], rules },
  );
  return violations.flatMap(({ id, impact, nodes }) =>
    nodes
      .slice(0, 3)
      .map(
        ({ target, failureSummary }) => `${impact} ${id} ${String(target)} ${failureSummary ?? ''}`,
      ),
  );
};

/** How many pixels wider the page is than its window. */
export const measureOverflow = (page: Page): Promise<number> =>
  page.evaluate('document.documentElement.scrollWidth - window.innerWidth');
