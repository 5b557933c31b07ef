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

/** Only code that decides who may sign. Elsewhere a full score takes tests that restate the code. */
export const targets: readonly Target[] = [
  {
    name: 'core',
    mutate: ['core/safety/*.ts', '!**/*.test.ts'],
    tests: ['core/**/*.test.ts'],
    minScore: 100,
  },
  {
    name: 'admission',
    mutate: ['core/admission/*.ts', '!**/*.test.ts'],
    tests: ['core/admission/*.test.ts'],
    minScore: 100,
  },
  {
    name: 'aws',
    mutate: ['adapters/aws/stores/{lease,arbiter}.ts', 'adapters/aws/kms/keys.ts'],
    tests: ['adapters/aws/stores/{lease,arbiter}*.test.ts', 'adapters/aws/kms/keys*.test.ts'],
    minScore: 100,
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
