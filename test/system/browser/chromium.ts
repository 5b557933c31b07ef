import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { chromium, type Browser, type Page } from 'playwright-core';

/** Launches the Chromium that is installed on this machine. */

const executablePaths = [
  '/usr/bin/chromium',
  '/usr/bin/chromium-browser',
  '/usr/bin/google-chrome',
  '/usr/bin/google-chrome-stable',
];
const screenshotDir = join(import.meta.dirname, '..', '..', '..', '.cache', 'ci', 'screens');

/** @throws Error if there is no browser, so that the tests fail instead of being skipped. */
export const launch = (): Promise<Browser> => {
  const executablePath = process.env['CHROMIUM'] ?? executablePaths.find(existsSync);
  if (executablePath === undefined) {
    throw new Error(
      'no Chromium here: install it (apt-get install chromium), or name it in CHROMIUM',
    );
  }
  return chromium.launch({
    executablePath,
    // Keep it on loopback: no updates and no vendor services.
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
    ],
  });
};

/** Saves a screenshot as a CI artifact. */
export const saveScreenshot = async (page: Page, name: string): Promise<void> => {
  await mkdir(screenshotDir, { recursive: true });
  await page.screenshot({ path: join(screenshotDir, `${name}.png`), fullPage: true });
};

/** Collects the page's errors. The list should be empty at the end of a test. */
export const collectPageErrors = (page: Page): string[] => {
  const found: string[] = [];
  page.on('console', (message) => {
    if (message.type() === 'error' || message.type() === 'warning') {
      found.push(`console ${message.type()}: ${message.text()}`);
    }
  });
  page.on('pageerror', (error) => {
    found.push(`page error: ${error.message}`);
  });
  page.on('requestfailed', (request) => {
    found.push(`request failed: ${request.url()} ${request.failure()?.errorText ?? ''}`);
  });
  return found;
};
