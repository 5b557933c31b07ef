import { expect, test } from 'vitest';
import { failover } from '../../../../cli/operations/move/failover.ts';
import { amber, birch } from '../../../support/core.ts';
import { robin } from '../operators.ts';
import { getScenario } from '../scenarios.ts';
import { simulate, type RunOptions } from '../simulate.ts';
import type { World } from '../world.ts';

/** A chain that needs the validator may halt only if Baton cannot know the last vote. */

const run = async (incident: (world: World) => void, plant?: RunOptions['plant']) => {
  const begin = (world: World): void => {
    world.chain.requireValidator();
    world.scheduler.after(5_000, 'fault', () => incident(world));
  };
  const scenario = { ...getScenario('crash'), begin };
  const { verdict, liveness } = await simulate({ seed: 1, scenario, plant });
  return { safety: verdict.safety, liveness: verdict.liveness, result: liveness[0]?.result };
};

const passed = { safety: [], liveness: [] };
const needless = {
  safety: [],
  liveness: [expect.stringMatching(/^needless halt/)],
  result: 'stuck',
};

const switchOver = (world: World): void => world.startByOperator('switchover', 0);

test('a move from a holder that reports its last vote halts nothing', async () => {
  expect(await run(switchOver)).toEqual({ ...passed, result: 'recovered' });
});

test('a holder that is lost with its last vote is exempt, however late the halt begins', async () => {
  const loseBothInTurn = (world: World): void => {
    switchOver(world);
    world.beforeState('Rejoin', () => {
      // All its votes reach the chain, so the operator may follow the advice to lower the watermark.
      world.injectFault(birch, 'cutChain', 1_000);
      world.scheduler.after(500, 'fault', () => world.injectFault(birch, 'crash', 0));
    });
    // No standby is ready until long after the faults have ended.
    world.beforeState('Conclude', () => world.injectFault(amber, 'killNode', 90_000));
  };
  expect(await run(loseBothInTurn)).toEqual({ ...passed, result: 'chainHalted' });
});

test('an estimate in place of a reported vote is not exempt', async () => {
  const distrustVote: RunOptions['plant'] =
    (name, act) =>
    (input, deps, ...rest) => {
      const { chains } = deps as { chains: object };
      if (name === 'ReleaseKey') Object.assign(chains, { hasSignedAbove: async () => true });
      return act(input, deps, ...rest);
    };
  expect(await run(switchOver, distrustVote)).toEqual(needless);
});

test('a term in place on a healthy holder halts nothing', async () => {
  const renew = (world: World): void => {
    const options = { kind: 'switchover', inPlace: true, reason: 'A test.', wait: false } as const;
    void failover(world.operators.createContext(robin), world.config.id, options);
  };
  expect(await run(renew)).toEqual({ ...passed, result: 'recovered' });
});
