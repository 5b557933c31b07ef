/** What `npm run mutate` mutates, which tests must notice it, and the least score that passes. */
export interface Target {
  readonly name: string;
  /** Globs of the files to mutate. */
  readonly mutate: readonly string[];
  /**
   * Globs of the tests that each mutant is run against: these and no others, so that a run stays
   * short.
   */
  readonly tests: readonly string[];
  /** Least score in percent. */
  readonly least: number;
}

/**
 * What people are told, and what is practised and kept: no right to sign hangs on it.
 */
const told = [
  'core/errors.ts',
  'core/slack/*.ts',
  'core/fleet/*.ts',
  'core/config/{slack-names,daily-window}.ts',
  'core/approvals/notice.ts',
  'core/failover/history.ts',
  'cli/doctor/{check-validator,check-config,finding}.ts',
  'cli/bundle/format.ts',
  ...[
    'alert-test',
    'fence-tests',
    'fence-tester',
    'notify',
    'parameter',
    'relay-log',
    'slack',
    'slack-threads',
  ].map((name) => `adapters/aws/${name}.ts`),
];
const besidesTold = told.map((file) => `!${file}`);

/** Pure rules that only the command line uses. They are held as strictly as core/. */
const rulesOfCli = ['cli/doctor/{check-kms,proof-outlook}.ts', 'cli/recover/next-step.ts'];
const testsOfRules = [
  'core/**/*.test.ts',
  'cli/doctor/{check-{config,kms,stack,validator},finding,proof-outlook}.test.ts',
  'cli/{bundle,recover}/*.test.ts',
];
const noTests = '!**/*.test.ts';

export const targets: readonly Target[] = [
  {
    name: 'core',
    mutate: ['core/**/*.ts', ...rulesOfCli, noTests, ...besidesTold],
    tests: testsOfRules,
    least: 100,
  },
  {
    name: 'told',
    mutate: [...told, noTests],
    tests: [...testsOfRules, 'adapters/aws/*.test.ts'],
    least: 95,
  },
  // What the adapters read of a reply lies in adapters/os, for the probes of chains read it too.
  {
    name: 'aws',
    mutate: ['adapters/aws/*.ts', noTests, ...besidesTold, 'adapters/os/reply.ts'],
    tests: ['adapters/aws/*.test.ts', 'adapters/os/reply.test.ts'],
    least: 95,
  },
];

/** @throws Error when there is no such target. */
export const targetNamed = (name: string): Target => {
  const found = targets.find((target) => target.name === name);
  if (!found) {
    throw new Error(
      `--only ${name}: expected one of ${targets.map((target) => target.name).join(', ')}`,
    );
  }
  return found;
};
