/** Files that `npm run mutate` mutates, and the tests that must detect each mutant. */
export interface Target {
  readonly name: string;
  /** Globs of the files to mutate. */
  readonly mutate: readonly string[];
  /** Globs of the only tests that run against each mutant, so that a run stays short. */
  readonly tests: readonly string[];
  /** The lowest score that passes, in percent. */
  readonly minScore: number;
}

/** Reports, notifications, self-tests and history. None of it decides who may sign. */
const reporting = [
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
const exceptReporting = reporting.map((file) => `!${file}`);

/** Pure rules that only the command line uses. They need the same score as core/. */
const cliRules = ['cli/doctor/{check-kms,proof-outlook}.ts', 'cli/recover/next-step.ts'];
const ruleTests = [
  'core/**/*.test.ts',
  'cli/doctor/{check-{config,kms,stack,validator},finding,proof-outlook}.test.ts',
  'cli/{bundle,recover}/*.test.ts',
];
const noTests = '!**/*.test.ts';

export const targets: readonly Target[] = [
  {
    name: 'core',
    mutate: ['core/**/*.ts', ...cliRules, noTests, ...exceptReporting],
    tests: ruleTests,
    minScore: 100,
  },
  {
    name: 'told',
    mutate: [...reporting, noTests],
    tests: [...ruleTests, 'adapters/aws/*.test.ts'],
    minScore: 95,
  },
  // reply.ts is in adapters/os because the chain probes share it with the AWS adapters.
  {
    name: 'aws',
    mutate: ['adapters/aws/*.ts', noTests, ...exceptReporting, 'adapters/os/reply.ts'],
    tests: ['adapters/aws/*.test.ts', 'adapters/os/reply.test.ts'],
    minScore: 95,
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
