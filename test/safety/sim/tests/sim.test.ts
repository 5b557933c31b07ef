import { describe, expect, test } from 'vitest';
import type { Action } from '../../../../functions/middleware/handler.ts';
import { simulate, replayFlags } from '../simulate.ts';
import { parsePlannedFault, formatPlannedFault } from '../faults/faults.ts';
import { Prng } from '../prng.ts';
import { getScenario, scenarios } from '../scenarios.ts';
import { swarmOptions } from '../faults/swarm.ts';
import type { Switches } from '../world.ts';

/** The simulator is deterministic, reports no false violations, and finds planted bugs. */

describe('determinism', () => {
  test.each([3, 36, 207])('seed %i gives the same events twice', async (seed) => {
    const [first, second] = [
      await simulate(swarmOptions(seed)),
      await simulate(swarmOptions(seed)),
    ];
    expect([second.hash, second.events, second.lines]).toEqual([
      first.hash,
      first.events,
      first.lines,
    ]);
  });
  test('two seeds give two different runs', async () => {
    expect((await simulate(swarmOptions(1))).hash).not.toBe((await simulate(swarmOptions(2))).hash);
  });
  test('the random source is uniform and repeatable', () => {
    const [a, b] = [new Prng(7), new Prng(7)];
    const drawn = Array.from({ length: 2_000 }, () => a.next());
    expect(drawn).toEqual(Array.from({ length: 2_000 }, () => b.next()));
    expect(Math.abs(drawn.reduce((sum, item) => sum + item, 0) / 2_000 - 0.5)).toBeLessThan(0.03);
  });
  test('a planned fault is formatted and parsed back', () => {
    const item = { site: 'Fence UpdateItem lease', nth: 2, kind: 'lose' };
    expect(parsePlannedFault(formatPlannedFault(item))).toEqual(item);
    expect(replayFlags({ seed: 4, scenario: getScenario('crash'), planned: [item] })).toBe(
      "--seed 4 --scenario crash --fault 'Fence UpdateItem lease#2=lose'",
    );
  });
});

describe('correct code has no violations', () => {
  test.each(scenarios.map(({ name }) => name))('%s without faults', async (name) => {
    const { violations, seen } = await simulate({ seed: 1, scenario: getScenario(name) });
    expect(violations).toEqual([]);
    // The exhaustive search injects faults only where this run goes.
    expect(seen.has('enter Fence')).toBe(name !== 'denied');
  });
  test.each([10, 11, 12, 13, 14, 15])('seed %i', async (seed) => {
    expect((await simulate(swarmOptions(seed))).violations).toEqual([]);
  });
  test.each([
    ['switchover', 'ReleaseKey UpdateItem lease#1=lose'],
    ['switchover', 'task Fence#1=zombie'],
    ['freeze', 'Fence SendCommand#1=echo'],
    ['cutoff', 'enter Fence#1=birch_crash'],
  ])('%s with %s', async (name, fault) => {
    const planned = [parsePlannedFault(fault)];
    const { violations, struck } = await simulate({
      seed: 1,
      scenario: getScenario(name),
      planned,
    });
    expect({ violations, struck }).toEqual({ violations: [], struck: [fault] });
  });
});

describe('regressions that the simulator found', () => {
  test.each([
    [
      'a signature of the former holder is not proof that the new one signs',
      3,
      'switchover',
      ['enter ReleaseKey#1=birch_killNode'],
    ],
    [
      'a full disk does not stop the signer for good, unseen',
      1,
      'crash',
      ['enter Rejoin#1=birch_diskFull'],
    ],
    ['two clocks that are wrong at once are waited out', 1, 'drifting', []],
  ])('%s', async (_, seed, name, faults) => {
    const planned = faults.map(parsePlannedFault);
    const scenario = getScenario(name);
    const { violations, struck } = await simulate({ seed, scenario, planned, copyOnWrite: true });
    expect({ violations, struck }).toEqual({ violations: [], struck: faults });
  });
  test('a standby whose guard is dead does not count as ready, so nothing is moved', async () => {
    const planned = [parsePlannedFault('enter Assess#1=birch_crash')];
    // In about half of the seeds it dies before it can report in response to the wake-up signal.
    const outcomes = await Promise.all(
      [1, 2, 3, 4, 5, 6].map((seed) =>
        simulate({ seed, scenario: getScenario('switchover'), planned }),
      ),
    );
    expect(outcomes.flatMap(({ violations }) => violations)).toEqual([]);
    expect(outcomes.map(({ ends }) => ends)).toContainEqual(['Refused']);
  });
});

/** Seeds that a negative control may need. */
const tries = 12;
/** A lie matters only in the half second before a woken guard has closed on its own. */
const manyTries = 120;

const findWith = async (
  name: string,
  options: Partial<Parameters<typeof simulate>[0]>,
  seeds = tries,
): Promise<string> => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { violations } = await simulate({ seed, scenario: getScenario(name), ...options });
    if (violations[0] !== undefined) return violations[0];
  }
  return 'nothing';
};

const skipProof =
  (change: (output: Record<string, unknown>) => Record<string, unknown>) =>
  (act: Action<unknown, unknown>): Action<unknown, unknown> =>
  async (...args) =>
    change((await act(...args)) as Record<string, unknown>);

describe('a broken assumption is found', () => {
  test.each<[string, string, Partial<Switches>, RegExp]>([
    ['clocks worse than their bound', 'cutoff', { drift: 0.9 }, /can sign|same instant/],
    [
      'an active that lies about itself',
      'switchover',
      { activeLies: true },
      /can sign|same instant/,
    ],
  ])('%s', async (_, name, switches, found) => {
    expect(await findWith(name, { switches }, manyTries)).toMatch(found);
  });
  test("a false attestation, while the node's signatures do not reach the chain", async () => {
    const planned = [parsePlannedFault('enter Fence#1=amber_cutChain')];
    expect(
      await findWith('unreachable', { switches: { falseAttestation: true }, planned }, manyTries),
    ).toMatch(/can sign|same instant/);
  });
});

describe('the circuit breaker', () => {
  test.each([1, 2, 3, 4, 5, 6, 7, 8])(
    'no key is released while the fleet is frozen, and it recovers once an operator clears the breaker: seed %i',
    async (seed) => {
      const { violations, lines } = await simulate({ seed, scenario: getScenario('frozen') });
      expect(violations).toEqual([]);
      expect(lines.some((line) => line.includes('FleetFrozen') || line.includes('Refused'))).toBe(
        true,
      );
    },
  );
});

describe('a planted bug is found', () => {
  test('the functions ignore the breaker', async () => {
    const plant = (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
      name === 'Survey'
        ? act
        : async (input, deps, ...rest) => {
            const records = new Proxy(deps.records, {
              get: (target, name) => {
                const found = Reflect.get(target, name) as unknown;
                if (name === 'readBreaker') {
                  return async () => ({ suspicions: undefined, clearance: undefined });
                }
                return typeof found === 'function' ? (found.bind(target) as unknown) : found;
              },
            });
            return act(input, { ...deps, records }, ...rest);
          };
    expect(await findWith('frozen', { plant })).toMatch(/the fleet is frozen for/);
  });
  test('Fence treats its first pass as proof', async () => {
    const plant = (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
      name === 'Fence'
        ? skipProof((output) => ({ ...output, state: 'fenced', kind: 'stopped' }))(act)
        : act;
    // ReleaseKey still refuses: proof is read from the lease, not from a task's output.
    expect(await findWith('freeze', { plant }, 2)).toBe('nothing');
  });
  test('Fence records a proof that does not exist', async () => {
    const plant = (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
      name !== 'Fence'
        ? act
        : async (input, deps, ...rest) =>
            act(
              input,
              {
                ...deps,
                power: {
                  ...deps.power,
                  previewStop: (...query) => deps.power.previewStop(...query),
                  off: async () => ({ previous: 'stopped', current: 'stopped' }),
                  describe: async () => ({
                    state: 'stopped',
                    hibernates: false,
                    reason: '',
                    spot: false,
                  }),
                },
              },
              ...rest,
            );
    expect(
      await findWith('unreachable', {
        plant,
        scenario: { ...getScenario('unreachable'), power: true },
      }),
    ).toMatch(/can sign|same instant/);
  });
  test('Verify sees a signature that is not there', async () => {
    const plant = (name: string, act: Action<unknown, unknown>): Action<unknown, unknown> =>
      name === 'Verify' ? skipProof((output) => ({ ...output, state: 'signing' }))(act) : act;
    expect(
      await findWith('switchover', {
        plant,
        planned: [parsePlannedFault('enter ReleaseKey#1=birch_killNode')],
      }),
    ).toMatch(/has signed nothing/);
  });
});
