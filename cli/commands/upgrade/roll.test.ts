import { expect, test } from 'vitest';
import type { NodeConfig } from '../../../core/config/config.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { roll, type RollOptions } from './roll.ts';
import { expectFailure } from '../../../test/support/cli/messages.ts';

const fleet = (
  names: string[],
  { kind = 'cometbft', from = '1.9.0', to = '1.10.0', holder = 'a' } = {},
) => {
  const nodes = names.map((name) => ({ name, id: name }) as NodeConfig);
  const state = { holder, done: [] as string[], onLook: (): void => undefined };
  const isDone = (name: string) => state.done.some((item) => item.startsWith(`${name} as`));
  const run = (options: RollOptions = {}) =>
    roll(
      { ...makeConfig(), chain: { kind }, nodes },
      {
        requireHealthy: async () => {
          state.onLook();
          return nodes.find(({ name }) => name === state.holder)?.id;
        },
        inspect: async ({ name }) => ({ isDue: !isDone(name), client: isDone(name) ? to : from }),
        upgrade: async ({ name }, role) => void state.done.push(`${name} as ${role}`),
        chooseStandby: async (current) => nodes.find(({ id }) => id !== current),
        moveTo: async ({ name }) => void state.done.push(`move to ${(state.holder = name)}`),
      },
      options,
    );
  return { state, run };
};
const inOrder = ['b as standby', 'c as standby', 'move to b', 'a as standby'];

test.each([0, 1, 2, 3, 4])(
  'stops if the validator is unhealthy after %i steps, and a second run does the rest',
  async (steps) => {
    const { state, run } = fleet(['a', 'b', 'c']);
    state.onLook = () => {
      if (state.done.length === steps) throw new Error('unwell');
    };
    await expect(run()).rejects.toThrow('unwell');
    expect(state.done).toEqual(inOrder.slice(0, steps));
    state.onLook = () => undefined;
    await run();
    expect(state.done).toEqual(inOrder);
  },
);

test('a failover between steps does not get the new holder stopped', async () => {
  const { state, run } = fleet(['a', 'b', 'c']);
  state.onLook = () => void (state.done.length === 1 && (state.holder = 'c'));
  await run();
  expect(state.done).toEqual(['b as standby', 'a as standby', 'move to a', 'c as standby']);
});

test('a move that returns to the same node is not repeated', async () => {
  const { state, run } = fleet(['a', 'b']);
  state.onLook = () => void (state.holder = 'a');
  await expectFailure(run, 'UpgradeStopped');
});

test('active-active members need no move, and a single node needs --stop', async () => {
  expect(await fleet(['a', 'b'], { holder: '' }).run()).toMatchObject({
    upgraded: ['a', 'b'],
    movedTo: null,
  });
  const { state, run } = fleet(['a']);
  await expectFailure(run, 'UpgradeStopped');
  await run({ stop: true });
  expect(state.done).toEqual(['a as holder']);
});

test.each([
  ['cometbft', '1.10.0', '1.9.0', false, false],
  ['cometbft', '1.10.0', '1.9.0', true, true],
  ['solana', '1.10.0', '1.9.0', true, false],
  ['solana', '2.0.0', '2.0.0', false, true],
  ['solana', '2.0.0', '2.0.0-rc1', false, false],
  ['solana', '2.0.0-rc1', '2.0.0', false, true],
  ['cometbft', '', '1.0.0', false, false],
  ['cometbft', '1.0.0', '', false, false],
])(
  '%s from client "%s" to "%s", --allow-older %s, moves: %s',
  async (kind, from, to, allowOlder, moves) => {
    const { state, run } = fleet(['a', 'b'], { kind, from, to });
    await run({ allowOlder }).catch((error: unknown) =>
      expect(error).toMatchObject({ code: 'UpgradeStopped' }),
    );
    expect(state.done.includes('move to b')).toBe(moves);
  },
);
