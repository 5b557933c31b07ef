import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import { loadDefinition, type Definition } from '../../local/asl/definition.ts';
import { functionNames, topic } from '../safety/sim/cloud/lambda.ts';
import { simulate } from '../safety/sim/simulate.ts';
import { getScenario } from '../safety/sim/scenarios.ts';
import { swarmOptions } from '../safety/sim/faults/swarm.ts';
import { definition } from '../safety/sim/cloud/workflow.ts';
import { sampleFile } from './stored.ts';
import { releases } from './tree.ts';

/**
 * An execution keeps the definition that it started with. In the simulator, each release's
 * definition calls the current functions.
 */

const running = vi.hoisted(() => ({
  definition: undefined as Definition | undefined,
  current: undefined as Definition | undefined,
}));
vi.mock(import('../safety/sim/cloud/workflow.ts'), async (original) => {
  const now = await original();
  running.current = now.definition;
  return {
    ...now,
    get definition() {
      return running.definition ?? now.definition;
    },
  };
});

// Watch's retries and an operator's repairs begin after the update.
vi.mock(import('../../local/asl/interpreter.ts'), async (original) => {
  const real = await original();
  class Interpretation extends real.Interpretation {
    constructor(options: ConstructorParameters<typeof real.Interpretation>[0]) {
      const definition = /runbook|again-/.test(options.execution.name)
        ? running.current
        : undefined;
      super({ ...options, definition: definition ?? options.definition });
    }
  }
  return { ...real, Interpretation };
});

const arns = functionNames.map(
  (name) =>
    [`${name}FunctionArn`, `arn:aws:lambda:us-east-1:123456789012:function:${name}`] as const,
);

describe.each(releases)('an execution that %s started ends correctly', (release) => {
  const released = loadDefinition(readFileSync(sampleFile(release, 'failover.asl.json'), 'utf8'), {
    TopicArn: topic,
    CanaryValidators: 'none',
    ...Object.fromEntries(arns),
  });
  beforeAll(() => {
    running.definition = released;
  });

  test("the test runs the release's definition", () => {
    expect(definition.States).toBe(released.States);
    expect(Object.keys(definition.States).length).toBeGreaterThan(30);
  });
  test.each([
    'switchover',
    'crash',
    'freeze',
    'cutoff',
    'zombie',
    'unreachable',
    'reinstated',
    'denied',
  ])('%s', async (name) => {
    const { violations, events } = await simulate({ seed: 1, scenario: getScenario(name) });
    expect(violations).toEqual([]);
    expect(events).toBeGreaterThan(100);
  });
  test.each(Array.from({ length: 10 }, (_, index) => index + 1))(
    'under the faults of seed %i',
    async (seed) => {
      expect((await simulate(swarmOptions(seed))).violations).toEqual([]);
    },
  );
});
