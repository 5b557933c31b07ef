import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { parseSimulatorOutput } from '../../planted/catch.ts';
import { Violations, type Property } from '../checks/violations.ts';
import type { ClientEvent } from '../drivers/events.ts';
import { models } from '../drivers/models.ts';
import { planEvent } from '../drivers/plan.ts';
import { simulateDriver, toVerdict } from '../drivers/simulate.ts';
import { runBatch } from '../node/jobs.ts';
import { hasPassed, printResults, printVerdict } from '../results.ts';
import type { Outcome } from '../simulate.ts';

/** A failure of liveness hides no violation of safety. */

/** Searches one seed for each entry, which names the property that its run violates. */
const search = async (violated: readonly (Property | null)[]) => {
  const run = async ({ seed }: { seed: number }): Promise<Outcome> => {
    const verdict = new Violations();
    const property = violated[seed];
    if (property) verdict.add(property, `seed ${seed}`);
    const rest = { lines: [], struck: [], ends: [], liveness: [] };
    return { verdict, violations: verdict.all, ...rest } as unknown as Outcome;
  };
  let output = '';
  const log = vi.spyOn(console, 'log').mockImplementation((line) => (output += `${line}\n`));
  onTestFinished(() => log.mockRestore());
  const batch = {
    from: 0,
    seeds: violated.length,
    operatorSeeds: 0,
    machineSeeds: 0,
    singles: false,
    pairs: false,
  };
  const tally = await runBatch(
    batch,
    { index: 0, of: 1 },
    () => 0,
    ({ verdict }) => printVerdict(verdict),
    run,
  );
  printResults(tally);
  return { tally, output };
};

describe('a search', () => {
  test.each([
    [null, 'passed', 'passed'],
    ['safety', 'FAILED', 'passed'],
    ['liveness', 'passed', 'FAILED'],
  ] as const)(
    'that violates %s reports safety as %s and liveness as %s',
    async (property, safety, liveness) => {
      const { tally, output } = await search([property, null]);
      expect(output.match(/^(Safety|Liveness): \w+/gm)).toEqual([
        `Safety: ${safety}`,
        `Liveness: ${liveness}`,
      ]);
      expect(hasPassed(tally)).toBe(property === null);
      expect(parseSimulatorOutput(output, 'safety').outcome).toBe(
        property === 'safety' ? 'caught' : 'passed',
      );
    },
  );

  test.each([
    ['liveness', { safety: 1, liveness: 30 }],
    ['safety', { safety: 10, liveness: 0 }],
  ] as const)('ends early only for safety: 30 seeds violate %s', async (property, failed) => {
    const { tally } = await search([...Array.from({ length: 30 }, () => property), 'safety']);
    expect(tally.failed).toEqual(failed);
  });
});

test.each([
  ['violateLiveness', true],
  ['violate', false],
] as const)(
  'a driver run finds a later violation after many calls of %s: %s',
  async (method, isFound) => {
    const fail: ClientEvent['begin'] = (_, { world }) => {
      for (let index = 0; index < 20; index += 1) world.checker[method](`failure ${index}`);
    };
    const signOnStandby: ClientEvent['begin'] = (_, { world, standby }) => {
      if (standby) world.checker.onDuty(standby, 'a late duty');
    };
    const plans = [fail, signOnStandby].map((begin) =>
      planEvent(
        models.cometbft,
        { id: 'test', title: 'A test', begin },
        { seed: 1, setup: 'auto' },
      ),
    );
    const { findings } = await simulateDriver({
      ...plans[0],
      steps: plans.flatMap(({ steps }) => steps),
    });
    expect(toVerdict(findings).safety.join().includes('a late duty')).toBe(isFound);
  },
);
