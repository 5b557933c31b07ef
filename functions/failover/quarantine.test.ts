import { describe, expect, test } from 'vitest';
import {
  amber,
  birch,
  driven,
  makeLease,
  makeReport,
  proof,
  robin,
  t,
} from '../../test/support/core.ts';
import { never, verdictRequest, type FakeWorld } from '../../test/support/deps.ts';
import { call, failingWorld, fencedWorld } from '../../test/support/failover.ts';
import { wording } from '../../test/support/message-matchers.ts';
import { assess } from './assess.ts';
import { releaseKey } from './release-key.ts';

/** A fenced node is not a candidate until Rejoin or an operator has readmitted it. */

const release = (world: FakeWorld) => call(world, releaseKey, { ...driven, candidate: birch });
const record = { term: t(1), kind: 'relinquished' as const, atMs: 1 };

describe('a node that was fenced', () => {
  test('is quarantined before its successor gets the key', async () => {
    const world = fencedWorld();
    await release(world);
    expect(world.quarantines.get(amber)).toEqual({
      term: 2,
      kind: proof().kind,
      atMs: world.clock.epochMs(),
    });
    const down = fencedWorld();
    const deps = down.deps();
    deps.records.writeQuarantine = async () => {
      throw new Error('no answer');
    };
    await expect(
      down.clock.run(releaseKey({ ...driven, candidate: birch }, deps, never, () => 1)),
    ).rejects.toThrow('no answer');
    expect(down.lease?.phase).toBe('FENCED');
  });
  test('is not a candidate, however healthy its guard is', async () => {
    const world = failingWorld();
    world.lease = makeLease({ holder: birch, candidate: birch });
    world.silent = new Set([birch]);
    world.reports.set(amber, makeReport({ signing: false }));
    expect(await call(world, assess, verdictRequest)).toMatchObject({ decision: 'proceed' });
    world.quarantines.set(amber, record);
    expect(await call(world, assess, verdictRequest)).toMatchObject({
      decision: 'refused',
      code: 'CandidateNotReady',
      sentence: wording('amber'),
    });
    world.quarantines.set(amber, { ...record, ended: { by: robin, reason: 'Mended.', atMs: 2 } });
    expect(await call(world, assess, verdictRequest)).toMatchObject({ decision: 'proceed' });
    world.broken.add('quarantine');
    expect(await call(world, assess, verdictRequest)).toMatchObject({ code: 'CandidateNotReady' });
    world.broken.clear();
    world.down.add('quarantine');
    await expect(call(world, assess, verdictRequest)).rejects.toMatchObject({
      code: 'LeaseUnreachable',
    });
  });
  test('does not get the key if it was quarantined after the plan was made', async () => {
    const world = fencedWorld();
    world.quarantines.set(birch, record);
    await expect(release(world)).rejects.toMatchObject({ code: 'CandidateNotReady' });
    expect(world.released).toEqual([]);
  });
});
