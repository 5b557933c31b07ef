import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from 'playwright-core';

/** Accessibility checks with axe-core. */

const source = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

interface Violation {
  readonly id: string;
  readonly impact: string | null;
  readonly nodes: readonly {
    readonly target: readonly string[];
    readonly failureSummary: string;
  }[];
}

/**
 * Each serious or critical violation, with its location.
 * @throws Error if axe checked nothing.
 */
export const findViolations = async (page: Page): Promise<string[]> => {
  // Inject it through the debugger, because the page's Content Security Policy blocks other
  // scripts.
  await page.evaluate(source);
  const found = await page.evaluate<{
    readonly passes: readonly unknown[];
    readonly violations: readonly Violation[];
  }>('axe.run(document)');
  if (found.passes.length === 0) throw new Error('axe checked nothing');
  return found.violations
    .filter(({ impact }) => impact === 'serious' || impact === 'critical')
    .flatMap(({ id, impact, nodes }) =>
      nodes.map(
        ({ target, failureSummary }) => `${id} (${impact}) ${target.join(' ')}: ${failureSummary}`,
      ),
    );
};
