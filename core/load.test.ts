import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';

/**
 * zod rejects some schemas while their module loads. Here that fails a test. Anywhere else it would
 * only leave a file without tests.
 */

const modules = readdirSync(import.meta.dirname, { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.ts') && !file.endsWith('.test.ts'))
  .map((file) => file.replace(/\.ts$/, ''));
const failures = new Map<string, unknown>();

// Loaded outside any test, because mutation testing would otherwise attribute a module's top-level
// code to that one test.
beforeAll(async () => {
  for (const name of modules) {
    await import(join(import.meta.dirname, `${name}.ts`)).catch((error: unknown) =>
      failures.set(name, error),
    );
  }
});

test.each(modules)('%s loads', (name) => {
  expect(failures.get(name)).toBe(undefined);
});
