import { defineConfig } from 'vitest/config';

// Without credentials the SDK would ask the machine's metadata service, which no test may do.
process.env['AWS_EC2_METADATA_DISABLED'] = 'true';

/** What they set would be met by other files: a silent logger, a clock of their own. */
const apart = ['test/safety/fuzz/fuzz.test.ts', 'test/safety/sim/sim.test.ts'];

/** Slow tests that repeat the searches and the drills at length. Only `.ci/run --full` runs them. */
const long = [
  'test/{safety/model,safety/sim,integration/drill,integration/accounts,system/chains}/**/*.slow.test.ts',
  'test/integration/cli/recover*.slow.test.ts',
];

const slowTimeouts = { testTimeout: 300_000, hookTimeout: 300_000 };

// `quick` and `apart` are what `npm test` runs; `slow` needs Java, Go or many seconds, `browser`
// needs Chromium, `rig` root and systemd-nspawn: .ci/run --full runs all of them.
export default defineConfig({
  test: {
    // All of the cores: most files wait for processes and timers of their own.
    maxWorkers: '100%',
    projects: [
      {
        test: {
          name: 'quick',
          // Files keep nothing in modules that another file could meet; loading them anew for each
          // file took as long as the tests.
          isolate: false,
          include: ['{core,adapters,chains,functions,guard,local,infra,cli,test}/**/*.test.ts'],
          exclude: [
            '**/*.slow.test.ts',
            '**/*.browser.test.ts',
            '**/*.rig.test.ts',
            '**/*.package.test.ts',
            ...apart,
            'node_modules/**',
          ],
          testTimeout: 120_000,
        },
      },
      { test: { name: 'apart', include: apart, testTimeout: 120_000 } },
      {
        test: {
          name: 'slow',
          include: [
            '{core,adapters,chains,functions,guard,local,infra,cli,test}/**/*.slow.test.ts',
          ],
          exclude: [...long, 'node_modules/**'],
          ...slowTimeouts,
        },
      },
      { test: { name: 'long', include: long, ...slowTimeouts } },
      {
        test: {
          name: 'browser',
          include: ['test/**/*.browser.test.ts'],
          exclude: ['node_modules/**'],
          // One browser at a time: each page is measured.
          fileParallelism: false,
          testTimeout: 180_000,
          expect: { poll: { timeout: 10_000 } },
          hookTimeout: 60_000,
        },
      },
      // Installs Baton outside the checkout; needs the npm registry, zsh and fish.
      {
        test: {
          name: 'package',
          include: ['test/infra/package/*.package.test.ts'],
          testTimeout: 900_000,
          hookTimeout: 600_000,
        },
      },
      // One machine at a time: what waits for systemd is not to wait for another machine too.
      {
        test: {
          name: 'rig',
          include: ['test/system/rig/*.rig.test.ts'],
          exclude: ['node_modules/**'],
          fileParallelism: false,
        },
      },
    ],
  },
});
