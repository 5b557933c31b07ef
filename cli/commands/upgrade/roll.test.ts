import { expect, test } from 'vitest';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { expectFailure } from '../../../test/support/cli/messages.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { roll, upgradeStopped, type MoveAll, type RollOptions } from './roll.ts';

/** @param layout each validator's nodes, the holder first. One that begins with `*` is active-active. */
const fleet = (
  layout: Record<string, string>,
  { kind = 'cometbft', from = '1.9.0', to = '1.10.0' } = {},
) => {
  const state = {
    done: [] as string[],
    holders: Object.fromEntries(Object.entries(layout).map(([id, [first]]) => [id, first])),
    origins: {} as Record<string, { node: string | undefined; reason: string }>,
    unhealthy: new Set<string>(),
    /** These have no room until another validator has moved. */
    full: new Set<string>(),
    onCheck: (): void => undefined,
  };
  const isDone = (label: string) => state.done.some((step) => step.startsWith(label));
  const subjects = Object.entries(layout).map(([id, names]) => {
    const nodes = [...names.replace('*', '')].map((name) => ({ name, id: name }) as NodeConfig);
    const custody = names.startsWith('*') ? 'gate' : 'release';
    const config = { ...makeConfig(), id, custody, chain: { kind }, nodes } as ValidatorConfig;
    const actions = {
      requireHealthy: async () => {
        state.onCheck();
        if (state.unhealthy.has(id)) throw upgradeStopped(`${id} is unwell`, 'Mend it.');
        return nodes.find(({ name }) => name === state.holders[id])?.id;
      },
      inspect: async ({ name }: NodeConfig) => {
        const isDue = !isDone(`${id}/${name}`);
        return { isDue, client: isDue ? from : to };
      },
      upgrade: async ({ name }: NodeConfig, role: string) => {
        state.done.push(`${id}/${name}${role === 'holder' ? ' stopped' : ''}`);
      },
      awaitStandbys: async (holder: NodeId) => nodes.filter((node) => node.id !== holder),
      findOrigin: async (reason: string) =>
        state.origins[id]?.reason === reason ? (state.origins[id].node as NodeId) : undefined,
    };
    return { config, actions };
  });
  const moveAll: MoveAll = async (targets, reason) => {
    const all = [...targets].map(([validator, [node]]) => ({ validator, to: node as NodeId }));
    const moves = all.filter(({ validator }) => !state.full.has(validator));
    const obstacles = [...state.full].map((id) => {
      return { validator: id as ValidatorId, code: 'MachineFull', message: 'Full.', next: 'Wait' };
    });
    for (const { validator, to: node } of moves) {
      state.origins[validator] = { node: state.holders[validator], reason };
      state.holders[validator] = node;
      state.full.clear();
    }
    if (moves.length > 0)
      state.done.push(`move ${moves.map((move) => `${move.validator}>${move.to}`).join(' ')}`);
    return { moves, obstacles };
  };
  const run = async (options: RollOptions = {}) => {
    const results = await roll(subjects, { moveAll, reason: 'new' }, options);
    return results.filter(({ skipped }) => skipped).map(({ validator }) => validator);
  };
  return { state, run };
};

const layout = { x: 'abc', y: 'ba', z: '*ab' };
const inOrder = ['x/b', 'x/c', 'y/a', 'z/a', 'z/b', 'move x>b y>a', 'x/a', 'y/b', 'move x>a y>b'];

test.each([...inOrder.keys()])(
  'an upgrade that is interrupted after %i steps does the rest in a second run',
  async (steps) => {
    const { state, run } = fleet(layout);
    state.onCheck = () => {
      if (state.done.length === steps) throw new Error('interrupted');
    };
    await expect(run({ moveBack: true })).rejects.toThrow('interrupted');
    expect(state.done).toEqual(inOrder.slice(0, steps));
    state.onCheck = () => undefined;
    expect(await run({ moveBack: true })).toEqual([]);
    expect(state.done).toEqual(inOrder);
  },
);

test('a validator that its first upgraded standby leaves unhealthy stops everything', async () => {
  const { state, run } = fleet(layout);
  state.onCheck = () => void (state.done.length === 1 && state.unhealthy.add('x'));
  await expectFailure(run, 'UpgradeStopped');
  expect(state.done).toEqual(['x/b']);
});

test('a validator that was unhealthy before is skipped, untouched', async () => {
  const { state, run } = fleet({ x: 'ab', y: 'ab' });
  state.unhealthy.add('x');
  expect(await run()).toEqual(['x']);
  expect(state.done).toEqual(['y/b', 'move y>b', 'y/a']);
});

test('a move that has no room follows in a second list, or is skipped', async () => {
  const { state, run } = fleet({ x: 'ab', y: 'ba' });
  state.full.add('x');
  expect(await run()).toEqual([]);
  expect(state.done.slice(2)).toEqual(['move y>a', 'y/b', 'move x>b', 'x/a']);
  const alone = fleet({ x: 'ab' });
  alone.state.full.add('x');
  expect(await alone.run({ stop: true })).toEqual(['x']);
  expect(alone.state.done).toEqual(['x/b']);
});

test('a failover between steps does not get the new holder stopped', async () => {
  const { state, run } = fleet({ x: 'abc' });
  state.onCheck = () => void (state.done.length === 1 && (state.holders['x'] = 'c'));
  await run({ stop: true });
  expect(state.done).toEqual(['x/b', 'x/a', 'move x>a', 'x/c']);
});

test('a move that returns to the same node is not repeated', async () => {
  const { state, run } = fleet({ x: 'ab' });
  state.onCheck = () => void (state.holders['x'] = 'a');
  await expectFailure(run, 'UpgradeStopped');
});

test('a single node needs --stop', async () => {
  const { state, run } = fleet({ x: 'a' });
  expect([await run(), state.done]).toEqual([['x'], []]);
  expect([await run({ stop: true }), state.done]).toEqual([[], ['x/a stopped']]);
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
    const { state, run } = fleet({ x: 'ab' }, { kind, from, to });
    expect(await run({ allowOlder })).toEqual(moves ? [] : ['x']);
    expect(state.done.includes('move x>b')).toBe(moves);
  },
);
