import { defineConfig, type Plugin } from 'vitest/config';
import { reusedPool } from './reused-pool.ts';
import { targetNamed } from './targets.ts';

// Stryker's workers read this file. Stryker passes them nothing, so run.ts uses the environment.
const target = targetNamed(process.env['MUTATION_TARGET'] ?? 'core');
const reusesThread = process.env['MUTATION_REUSE_THREAD'] === 'true';

/** Stryker overrides the option `pool`, so the pool is set after the options are resolved. */
const reuseThread: Plugin = {
  name: 'reuse-thread',
  configureVitest: ({ project: { config, vitest } }) => {
    config.pool = reusedPool.name;
    config.poolRunner = reusedPool;
    config.includeTaskLocation = false;
    config.setupFiles.push(`${vitest.config.root}/test/safety/mutation/reset-stryker.ts`);
  },
};

export default defineConfig({
  plugins: reusesThread ? [reuseThread] : [],
  test: {
    include: [...target.tests],
    exclude: ['**/*.slow.test.ts', 'node_modules/**'],
    // One module graph for all files of a run. No test may load a module of the target by itself:
    // that module would then count as covered by this one test alone.
    isolate: false,
    // Nobody reads a report, and formatting one for each mutant takes longer than the tests.
    reporters: [{}],
    cache: false,
    // Stryker stops a mutant that hangs. This limit only must not fail a slow test on a busy machine.
    testTimeout: 60_000,
  },
});
