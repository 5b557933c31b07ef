import { describe, expect, it } from 'vitest';
import type { DrainProgress } from '../../../../core/drain/progress.ts';
import { amber, birch } from '../../../support/core.ts';
import {
  asRobin,
  isListOver,
  listNotices,
  planDrain,
  readProgress,
  runDrain,
  runInWorld,
  sendRequest,
  waitForEnd,
} from '../drain-requests.ts';
import { getMachineId, listHolders, requireFleetRecovery, startFleet } from '../fleet.ts';
import { robin } from '../operators.ts';
import { advance } from '../unattended.ts';
import type { World } from '../world.ts';

/** The stack's side of a drain, with the real functions, state machine and guards. */

const cedar = getMachineId('cedar');

const readExcluded = (world: World) =>
  runInWorld(world, asRobin(world).records.drains.readExcluded());
const listStates = ({ moves }: DrainProgress): string[] => moves.map(({ state }) => state);
const countPublished = (world: World, kind: string): number =>
  world.published.filter(({ attributes }) => attributes['kind'] === kind).length;

describe('a drain', () => {
  it('moves 12 validators in two waves on one approval, with two watchers, and pages nobody', async () => {
    const world = await startFleet({ validators: 12 });
    world.startWatch('home', 7_000);
    world.startWatch('away', 1_000);
    const request = planDrain(world, amber, birch);
    const progress = await runDrain(world, request);

    expect(progress).toMatchObject({ state: 'safe', wave: 2, waves: 2, obstacles: [] });
    expect(new Set(listHolders(world))).toEqual(new Set(['birch']));
    expect(await readExcluded(world)).toEqual({ [amber]: 'drained' });
    world.injectFault(amber, 'reboot', 40_000);
    await advance(world, 60_000);
    expect(listNotices(world)).toHaveLength(3);
    expect(world.published.filter(isListOver)).toHaveLength(1);
    expect(listNotices(world)).toMatchSnapshot();
    expect([countPublished(world, 'waiting'), countPublished(world, 'ended')]).toEqual([1, 0]);
    expect(world.states.executions.size).toBe(12);
    expect(world.violations).toEqual([]);
  });

  it('returns the validators on the same day, once it is undone', async () => {
    const world = await startFleet({ validators: 2, policy: { maxPerDay: 3 } });
    await runDrain(world, planDrain(world, amber, birch));
    const back = { ...planDrain(world, birch, amber), kind: 'return' as const, machines: [] };
    await expect(sendRequest(world, back)).rejects.toMatchObject({ code: 'PlanChanged' });
    await sendRequest(world, { want: 'undo-drain', machines: [amber] });
    await advance(world, 60_000);

    expect((await runDrain(world, back)).state).toBe('done');
    expect(listHolders(world)).toEqual(['amber', 'amber']);
    expect(await readExcluded(world)).toEqual({});
    expect(world.violations).toEqual([]);
  });

  it('finds a machine with nothing to move safe, without an approval', async () => {
    const world = await startFleet({ validators: 2, answerers: [] });
    expect((await runDrain(world, planDrain(world, birch, amber))).state).toBe('safe');
    expect(world.states.executions.size).toBe(0);
  });

  it('stops at a denial, and leaves the machine a last resort', async () => {
    const world = await startFleet({ validators: 3, answerers: ['denier'] });
    const progress = await runDrain(world, planDrain(world, amber, birch));
    expect(progress.state).toBe('stopped');
    expect(listStates(progress)).toEqual(['failed', 'not-started', 'not-started']);
    expect(await readExcluded(world)).toEqual({ [amber]: 'draining' });
  });

  it('attaches a second request, and withdraws the approval request when it is undone', async () => {
    const world = await startFleet({ validators: 2, answerers: [] });
    const request = planDrain(world, amber, birch);
    await sendRequest(world, request);
    await advance(world, 10_000);
    expect((await sendRequest(world, planDrain(world, amber, birch))).list).toEqual({
      id: request.id,
      attached: true,
    });
    expect((await readProgress(world, request)).state).toBe('awaiting-approval');

    await sendRequest(world, { want: 'undo-drain', machines: [amber] });
    await advance(world, 15_000);
    const progress = await readProgress(world, request);
    expect(progress).toMatchObject({ state: 'cancelled', approval: undefined });
    expect(progress.moves[0]?.message).toMatchSnapshot();
    expect(countPublished(world, 'ended')).toBe(0);
    expect(listHolders(world)).toEqual(['amber', 'amber']);
  });

  it('stops when its target dies, and moves what is left when it is requested again', async () => {
    const nodes = () => ['amber', 'birch', 'cedar'];
    const world = await startFleet({ validators: 4, nodes, mode: 'auto' });
    const request = planDrain(world, amber, birch);
    await sendRequest(world, request);
    await advance(world, 60_000, () => listNotices(world).length === 2);
    world.injectFault(birch, 'crash', 600_000);
    expect((await waitForEnd(world, request)).state).toBe('stopped');
    await advance(world, 30_000);
    const pages = world.published.filter(({ attributes }) => attributes['kind'] === 'ended');
    expect(pages.filter(({ attributes }) => attributes['execution']?.includes('drain'))).toEqual(
      [],
    );

    expect((await runDrain(world, planDrain(world, amber, cedar))).state).toBe('safe');
    expect(new Set(listHolders(world))).toEqual(new Set(['cedar']));
    await requireFleetRecovery(world);
    expect(world.violations).toEqual([]);
  });

  it('skips a validator that was moved by hand, and names one that cannot move', async () => {
    const nodes = (index: number) => (index === 3 ? ['amber'] : ['amber', 'birch']);
    // A wait for a quiet time could let the drain overtake the operator's move.
    const world = await startFleet({ validators: 4, nodes, mode: 'auto', hasQuietTimes: false });
    const request = planDrain(world, amber, birch);
    await sendRequest(world, request);
    world.startByOperator('switchover', 0, robin, world.validator('hub-3').id);
    const progress = await waitForEnd(world, request);

    expect(listStates(progress)).toEqual(['moved', 'moved', 'skipped']);
    expect(progress.state).toBe('blocked');
    expect(progress.obstacles).toMatchObject([{ validator: 'hub-4', code: 'NoStandby' }]);
    expect(await readExcluded(world)).toEqual({ [amber]: 'draining' });
  });

  it('stops when the execution of a move is aborted before it could record anything', async () => {
    const world = await startFleet({ validators: 2, mode: 'auto' });
    const request = planDrain(world, amber, birch);
    await sendRequest(world, request);
    for (const execution of world.states.executions.values()) world.states.stop(execution);
    const progress = await waitForEnd(world, request);
    expect(listStates(progress)).toEqual(['failed', 'not-started']);
    expect(progress.drain.end?.message).toContain('Aborted');
    expect(progress.drain.end?.failed).toBe('hub-1');
  });

  it('declares neither machine safe when two drains target each other', async () => {
    const nodes = (index: number) => (index < 2 ? ['amber', 'birch'] : ['birch', 'amber']);
    const world = await startFleet({ validators: 4, nodes });
    const first = planDrain(world, amber, birch);
    await sendRequest(world, first);
    const opposite = sendRequest(world, planDrain(world, birch, amber));
    await expect(opposite).rejects.toMatchObject({ code: 'PlanChanged' });
    await expect(opposite).rejects.toThrow(/hub-[34] .* amber .*drained/);
    const second = { ...planDrain(world, birch, amber), moves: [] };
    await sendRequest(world, second);
    await advance(world, 40_000);

    expect((await readProgress(world, first)).state).toBe('stopped');
    expect((await readProgress(world, second)).state).toBe('blocked');
    expect(listHolders(world)).toEqual(['amber', 'amber', 'birch', 'birch']);
  });
});
