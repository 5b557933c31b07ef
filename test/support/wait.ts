import { vi } from 'vitest';

/** A real time limit that only a hang reaches, however busy the machine is. */
export const hangMs = 240_000;

/** Repeats `check` until it does not throw. `vi.waitFor` alone gives up after a second. */
export const waitFor = <T>(check: () => T | Promise<T>, interval = 50): Promise<T> =>
  vi.waitFor(check, { timeout: hangMs, interval });

/** Repeats `check` until its result is truthy. */
export const waitUntil = <T>(check: () => T | Promise<T>, interval = 50) =>
  vi.waitUntil(check, { timeout: hangMs, interval });
