import { setFlagsFromString } from 'node:v8';

/**
 * For a watcher or a guard, which allocates much but keeps little. V8 sizes its heap by the available
 * memory: watching 1,000 validators needs 30 MB of it, but the process would grow to 380 MB.
 */
export const limitHeapGrowth = (): void => {
  setFlagsFromString('--semi-space-growth-factor=1');
  setFlagsFromString('--heap-growing-percent=60');
};
