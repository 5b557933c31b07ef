import { describe, expect, test } from 'vitest';
import { advancedHead, unchangedHead } from '../../chains/probe.ts';
import { amber, reportOf, robin, run } from '../../test/support/core.ts';
import { never, World } from '../../test/support/deps.ts';
import { assess } from '../failover/assess.ts';
import { watch } from './watch.ts';

/**
 * A chain that stands still: the watch and Assess ask whether it waits for this validator, whatever
 * the vantages can tell.
 */

const halted = (change: (world: World) => void = () => undefined): World => {
  const world = new World();
  world.observe = () => 'halted';
  world.silent = new Set();
  change(world);
  return world;
};
const distressed = (distress: string) => (world: World) => {
  world.reports.set(amber, reportOf({ distress }));
};
const silent = (world: World): void => {
  world.silent = new Set([amber]);
};

describe('the watch', () => {
  const startedIn = async (world: World): Promise<string[]> => {
    await world.clock.run(watch({}, world.deps(), never, () => 60_000 - world.clock.steadyMs()));
    return world.started;
  };
  test('starts a failover when the guard of the holder says that it does not sign', async () => {
    const world = halted(distressed('ValidatorDown: it is down.'));
    expect(await startedIn(world)).toHaveLength(1);
    expect(JSON.stringify(world.inputs)).toContain(
      'The guard of the recorded active reports: ValidatorDown: it is down.',
    );
  });
  test('starts one when that guard is silent', async () => {
    expect(await startedIn(halted(silent))).toHaveLength(1);
  });
  test('starts none while the guard reports and signs, and tells people', async () => {
    const world = halted();
    expect(await startedIn(world)).toEqual([]);
    expect(world.notices).toEqual(['Baton: hub-1 is halted']);
  });
  test('starts none where the floor holds the holder: the next one would be held as well', async () => {
    expect(await startedIn(halted(distressed('FloorHolds: the chain waits.')))).toEqual([]);
  });
  test('knows a halt that is longer than one watcher lives', async () => {
    const world = halted(silent);
    const deps = world.deps();
    const look: typeof deps.chains.probe = async (config, _, before) =>
      before === null
        ? advancedHead(100, 100, true, 'It signed the last.')
        : unchangedHead(before, 100, config.policy.haltAfterMs);
    const watchers = async (): Promise<void> => {
      for (let minute = 0; minute < 4; minute += 1) {
        const beganMs = world.clock.steadyMs();
        await watch(
          {},
          { ...deps, chains: { ...deps.chains, probe: look } },
          never,
          () => 55_000 - (world.clock.steadyMs() - beganMs),
        );
      }
    };
    await world.clock.run(watchers());
    expect(world.started).toHaveLength(1);
  });
});

describe('Assess', () => {
  const operator = { kind: 'operator', by: robin, reason: 'It is dead.' } as const;
  const verdict = { kind: 'verdict', by: 'watch', reason: 'It is dead.' } as const;
  const asked = async (world: World, cause: typeof operator | typeof verdict) => {
    const input = {
      validator: world.config.id,
      execution: run('one'),
      kind: 'failover',
      cause,
    } as const;
    const found = await world.clock.run(assess(input, world.deps(), never, () => 100_000));
    return found.decision === 'refused' ? found.code : found.decision;
  };
  test('goes on when the guard of the holder is silent or says that it does not sign', async () => {
    expect(await asked(halted(silent), verdict)).toBe('proceed');
    expect(await asked(halted(distressed('ValidatorDown: it is down.')), verdict)).toBe('proceed');
  });
  test('refuses the watch, and not a person, when nothing shows for whom the chain waits', async () => {
    expect(await asked(halted(), verdict)).toBe('ChainHalted');
    expect(await asked(halted(), operator)).toBe('proceed');
  });
  test('takes the word of the watch for a halt that takes longer to show than it may look', async () => {
    const stands = (state: 'halted' | 'suspect') => (world: World) => {
      silent(world);
      // What its last commits hold, for as long as no other comes.
      world.observe = () => 'signing';
      world.watched.set('hub-1', { samples: [], state, episode: 'e', paged: true });
    };
    expect(await asked(halted(stands('halted')), verdict)).toBe('proceed');
    expect(await asked(halted(stands('suspect')), verdict)).toBe('Recovered');
  });
});
