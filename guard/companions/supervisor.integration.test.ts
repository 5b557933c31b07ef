import { describe, expect, test } from 'vitest';
import type { CompanionState } from '../../core/guard/companions.ts';
import { durationMs } from '../../core/safety/time.ts';
import { birch, fencing, makeLease } from '../../test/support/core.ts';
import { CompanionMachine } from '../../test/support/guard/fake-companions.ts';
import { makeGuardConfig, withGuard } from '../../test/support/guard/guard-harness.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { CompanionSupervisor, type GateState } from './supervisor.ts';
import { CompanionUnits } from './units.ts';

const feeder = 'feeder.service';
const oracle = 'oracle.service';

const createNode = (clock: VirtualClock, gate: GateState) => {
  const systemd = new CompanionMachine(clock);
  const stop = new AbortController();
  const node = {
    systemd,
    getGate: (): GateState => gate,
    setGate: (next: GateState): void => {
      node.getGate = () => next;
    },
    isWritable: true,
    reports: [] as (readonly CompanionState[])[],
    /** The feeder's problem in the table. */
    getProblem: () => node.reports.at(-1)?.[0]?.problem,
    during: (ms: number): Promise<void> => clock.sleep(durationMs(ms)),
    start: (): void => void supervisor.run(stop.signal),
    stop: (): void => stop.abort(),
  };
  const supervisor = new CompanionSupervisor({
    names: [feeder, oracle],
    units: new CompanionUnits(makeGuardConfig(), systemd.systemctl),
    clock,
    getGate: () => node.getGate(),
    setPermit: (isGranted) => {
      systemd.hasPermit = isGranted;
    },
    report: async (states) => {
      if (!node.isWritable) throw new Error('no table');
      node.reports.push(states);
    },
    log: () => undefined,
  });
  return node;
};

/** `act` may change the units before it first waits. */
const withNode = (
  gate: GateState,
  act: (node: ReturnType<typeof createNode>) => Promise<void>,
): Promise<void> => {
  const clock = new VirtualClock();
  const node = createNode(clock, gate);
  const acting = act(node);
  node.start();
  return clock.run(acting.finally(node.stop));
};

test('companions start when the gate opens, and stop when it closes', () =>
  withNode('closed', async ({ systemd, setGate, during, reports }) => {
    await during(6_000);
    expect(systemd.requests).toEqual([]);
    setGate('open');
    await during(600);
    expect([systemd.unit(feeder).state, systemd.unit(oracle).state]).toEqual(['active', 'active']);
    await during(20_000);
    expect(reports.at(-1)?.[0]).toEqual({
      unit: feeder,
      shouldRun: true,
      isRunning: true,
      problem: null,
    });
    expect(reports).toHaveLength(3);
    setGate('pending');
    await during(600);
    expect([systemd.unit(feeder).state, systemd.hasPermit]).toEqual(['inactive', false]);
    expect(systemd.requests).toHaveLength(4);
  }));

test('a companion that runs on a standby is stopped, each time', () =>
  withNode('closed', async ({ systemd, during }) => {
    for (let round = 0; round < 2; round += 1) {
      systemd.unit(feeder).launch();
      await during(6_000);
      expect(systemd.unit(feeder).state).toBe('inactive');
    }
  }));

describe('a start that the closing gate overtakes', () => {
  test('is replaced by a stop while the unit starts', () =>
    withNode('open', async ({ systemd, setGate, during }) => {
      systemd.unit(feeder).startMs = 20_000;
      await during(1_000);
      expect(systemd.unit(feeder).state).toBe('activating');
      setGate('closed');
      await during(600);
      expect(systemd.unit(feeder).state).toBe('inactive');
    }));

  test('is skipped if it reaches systemd late', () =>
    withNode('open', async ({ systemd, setGate, during }) => {
      systemd.delayMs['start'] = 4_000;
      await during(1_000);
      setGate('closed');
      await during(4_000);
      expect(systemd.requests).toContain(`start ${feeder}`);
      expect(systemd.unit(feeder).invocations).toBe(0);
    }));
});

describe('a new guard', () => {
  test('that continues its term leaves the companions running', () =>
    withNode('pending', async ({ systemd, setGate, during }) => {
      for (const name of [feeder, oracle]) systemd.unit(name).launch();
      await during(50_000);
      setGate('open');
      await during(20_000);
      expect(systemd.requests).toEqual([]);
    }));

  test('whose gate does not open stops them after a minute', () =>
    withNode('pending', async ({ systemd, during }) => {
      systemd.unit(feeder).launch();
      await during(61_000);
      expect(systemd.requests).toEqual([`stop ${feeder}`]);
    }));
});

test('a guard that exits leaves the companions to the next one, and allows no further start', () =>
  withNode('open', async ({ systemd, setGate, during, stop }) => {
    await during(1_000);
    stop();
    setGate('closed');
    await during(10_000);
    expect([systemd.unit(feeder).state, systemd.hasPermit]).toEqual(['active', false]);
  }));

test('the companions of a validator with its own key are left alone, running or not', () =>
  withNode('own-key', async ({ systemd, during, reports }) => {
    systemd.unit(feeder).launch();
    await during(70_000);
    expect(systemd.requests).toEqual([]);
    expect(reports).toMatchObject([
      [
        { isRunning: true, problem: null },
        { isRunning: false, problem: null },
      ],
    ]);
  }));

describe('a problem is reported, and ends with its cause', () => {
  test('but one crash is only repaired', () =>
    withNode('open', async ({ systemd, during, reports }) => {
      await during(6_000);
      systemd.unit(feeder).service.kill('SIGKILL');
      await during(40_000);
      expect(systemd.unit(feeder)).toMatchObject({ state: 'active', invocations: 2 });
      expect(reports.flat().filter(({ problem }) => problem !== null)).toEqual([]);
    }));

  test.each([
    ['exits at once', { crashMs: 50 }],
    ['hangs in its start', { startMs: Infinity }],
  ])('a companion that %s', (_, fault) =>
    withNode('open', async ({ systemd, during, getProblem }) => {
      Object.assign(systemd.unit(feeder), fault);
      await during(37_000);
      expect([getProblem(), systemd.unit(oracle).state]).toEqual(['down', 'active']);
      expect(systemd.unit(feeder).invocations).toBeLessThan(5);
      Object.assign(systemd.unit(feeder), { crashMs: Infinity, startMs: 200 });
      await during(20_000);
      expect(getProblem()).toBeNull();
    }),
  );

  test('a companion that systemd keeps restarting', () =>
    withNode('open', async ({ systemd, during, getProblem }) => {
      systemd.unit(feeder).configure('Restart=always');
      systemd.unit(feeder).crashMs = 8_000;
      await during(37_000);
      expect(getProblem()).toBe('crashing');
      systemd.unit(feeder).crashMs = Infinity;
      await during(300_000);
      expect(getProblem()).toBeNull();
    }));

  test('a companion that does not stop', () =>
    withNode('closed', async ({ systemd, during, getProblem }) => {
      systemd.unit(feeder).launch();
      systemd.unit(feeder).stopMs = 45_000;
      await during(37_000);
      expect(getProblem()).toBe('not-stopping');
      await during(16_000);
      expect(getProblem()).toBeNull();
    }));

  test.each<[string, GateState, Record<string, string>]>([
    ['missing', 'open', { LoadState: 'not-found' }],
    ['missing', 'closed', { LoadState: 'bad-setting' }],
    ['masked', 'open', { LoadState: 'masked' }],
    ['unbound', 'closed', { DropInPaths: '' }],
    ['alias', 'open', { Id: 'x.service' }],
    ['dependent', 'open', { After: 'basic.target x.service' }],
    ['dependent', 'open', { PartOf: 'baton-guard@hub-1.service' }],
  ])('a unit that is %s, with the gate %s', (problem, gate, properties) =>
    withNode(gate, async ({ systemd, during, getProblem }) => {
      systemd.unit(feeder).properties = properties;
      await during(2_000);
      expect([getProblem(), systemd.unit(feeder).invocations]).toEqual([problem, 0]);
      systemd.unit(feeder).properties = {};
      await during(12_000);
      expect(getProblem()).toBeNull();
    }),
  );

  test('a systemd that does not respond', () =>
    withNode('open', async ({ systemd, setGate, during, getProblem }) => {
      await during(1_000);
      systemd.delayMs['show'] = Infinity;
      await during(6_000);
      setGate('closed');
      await during(200);
      expect(systemd.hasPermit).toBe(false);
      await during(45_000);
      expect(getProblem()).toBe('unknown');
      systemd.delayMs['show'] = 10;
      await during(20_000);
      expect([getProblem(), systemd.unit(feeder).state]).toEqual([null, 'inactive']);
    }));
});

test("a unit whose stop would stop the standby's node is not stopped", () =>
  withNode('closed', async ({ systemd, during }) => {
    systemd.unit(feeder).launch();
    systemd.unit(feeder).properties = { RequiredBy: 'x.service' };
    await during(10_000);
    expect(systemd.requests).toEqual([]);
  }));

test('companions follow the gate while the table refuses their state, which is written later', () =>
  withNode('open', async (node) => {
    node.isWritable = false;
    await node.during(2_000);
    expect(node.systemd.unit(feeder).state).toBe('active');
    node.isWritable = true;
    await node.during(32_000);
    expect(node.reports).toHaveLength(1);
  }));

describe('beside a real guard', () => {
  test('a companion that never stops changes nothing in the relinquishment', async () => {
    const relinquish = async (hasCompanions: boolean) => {
      let result: unknown;
      await withGuard({}, async (harness) => {
        const node = createNode(harness.clock, 'pending');
        node.getGate = harness.getGate;
        node.systemd.unit(feeder).stopMs = Infinity;
        if (hasCompanions) node.start();
        await harness.during(3_000);
        harness.lease = fencing();
        while (!harness.stored?.relinquished) await harness.during(50);
        result = { atMs: harness.clock.monotonicMs(), report: harness.stored };
        await harness.during(40_000);
        expect(node.getProblem()).toBe(hasCompanions ? 'not-stopping' : undefined);
        expect(harness.stored.distress).toBeNull();
        node.stop();
      });
      return result;
    };
    expect(await relinquish(true)).toEqual(await relinquish(false));
  });

  test.each([
    ['the holder', makeLease(), 'open'],
    ['a standby', makeLease({ holder: birch }), 'closed'],
  ])('the gate of %s is pending until the lease is read', async (_, lease, expected) => {
    await withGuard({ lease }, async (harness) => {
      harness.reachable = false;
      await harness.during(3_000);
      expect(harness.getGate()).toBe('pending');
      harness.reachable = true;
      await harness.during(10_000);
      expect(harness.getGate()).toBe(expected);
    });
  });
});
