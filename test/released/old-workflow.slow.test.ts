import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { loadDefinition } from '../../local/asl/definition.ts';
import { functionNames, topic } from '../sim/lambda.ts';
import { live } from '../sim/life.ts';
import { scenarioNamed } from '../sim/scenarios.ts';
import { swarmOptions } from '../sim/swarm.ts';
import { definition } from '../sim/workflow.ts';

/**
 * An execution keeps the definition that it began with: here that of the release calls the
 * functions of today, in the simulator.
 */

const old = vi.hoisted(() => ({ States: {} }));
vi.mock(import('../sim/workflow.ts'), async (original) => {
  const now = await original();
  const text = readFileSync(join(import.meta.dirname, '37763fa', 'failover.asl.json'), 'utf8');
  const arns = functionNames.map(
    (name) =>
      [`${name}FunctionArn`, `arn:aws:lambda:us-east-1:123456789012:function:${name}`] as const,
  );
  const released = loadDefinition(text, { TopicArn: topic, ...Object.fromEntries(arns) });
  old.States = released.States;
  return { ...now, definition: released };
});

test('what runs here is the definition of the release', () => {
  expect(definition.States).toBe(old.States);
  expect(Object.keys(definition.States).length).toBeGreaterThan(30);
});

describe('an execution that began before the upgrade ends as it must', () => {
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
    const { violations, events } = await live({ seed: 1, scenario: scenarioNamed(name) });
    expect(violations).toEqual([]);
    expect(events).toBeGreaterThan(100);
  });
  test.each(Array.from({ length: 20 }, (_, index) => index + 1))(
    'under the faults of seed %i',
    async (seed) => {
      expect((await live(swarmOptions(seed))).violations).toEqual([]);
    },
  );
});
