import { expect, test } from 'vitest';
import type { Driver } from '../../../chains/interface/node/driver.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { runFault } from '../../../local/fault-run.ts';
import { t } from '../../support/core.ts';
import type { ChainHarness, SwitchFacts } from './harness.ts';
import { createProber } from './probing.ts';
import { clock } from '../../support/virtual-time.ts';

/** The scenarios that every simulated chain goes through. */

/** Two nodes on a new chain. amber will sign in term 1, and birch is its standby. */
export interface NodePair {
  readonly bench: ChainHarness;
  readonly birch: {
    readonly driver: Driver;
    readonly stand: { url: string; stop(): Promise<void> };
  };
  readonly amber: NodePair['birch'] & {
    readonly units: { start(unit: string): Promise<unknown> };
    /** The driver of a restarted guard. */
    boot(): Driver;
  };
  readonly unit: string;
  readonly chain: ChainConfig;
  /** `policy.watermarkMargin`. */
  readonly margin: number;
  /** How many duties a planned move may miss. */
  readonly maxPlannedGap: number;
  /** How many of its last duties amber forgets in a power cut. */
  readonly lostDuties: number;
  movePlanned(): Promise<void>;
  /** Copies amber's home. The returned function cuts amber's power and restores the copy. */
  copyHome(): () => Promise<void>;
  /** Starts amber's node with the key, as it would start without Baton. */
  startWithKey(): Promise<void>;
}

/** Injects a fault, waits for five duties of `signer`, and counts. */
const breakUntilSigned = async (
  { bench: harness }: NodePair,
  signer: 'amber' | 'birch',
  inject: () => Promise<unknown>,
): Promise<SwitchFacts> => {
  const { counts } = await runFault({
    clock,
    witness: {
      head: () => harness.head(),
      settle: () => harness.more(signer, 5),
      count: () => harness.facts('amber', 'birch'),
    },
    inject,
  });
  return counts;
};

const activateBirch = ({ bench: harness, birch }: NodePair, slot: number): Promise<unknown> =>
  harness.activate(birch.driver, { floor: { kind: 'slot', slot }, term: t(2) });

/** Takes amber down with less on its disk than it has signed. Returns its lease after the restart. */
type Outage = (pair: NodePair) => Promise<{ term: number; slot: number; again: boolean }>;

/** amber returns in its own term, whose starting watermark is long past. */
const powerCut: Outage = async (pair) => {
  const cutPower = pair.copyHome();
  await pair.bench.more('amber', pair.lostDuties);
  await cutPower();
  return { term: 1, slot: 0, again: true };
};

/** birch holds term 2 and crashes. amber gets term 3 with its home of term 1. */
const oldHome: Outage = async (pair) => {
  const { bench: harness, margin } = pair;
  const restoreHome = pair.copyHome();
  await harness.more('amber', 3);
  await restoreHome();
  await activateBirch(pair, harness.floor(margin).slot);
  await harness.more('birch', 5);
  await pair.birch.stand.stop();
  return { term: 3, slot: harness.floor(margin).slot, again: false };
};

const returnGuarded = async (pair: NodePair, outage: Outage): Promise<void> => {
  const { bench: harness, amber } = pair;
  const lease = await outage(pair);
  const driver = amber.boot();
  const term = t(lease.term);
  const floor = { kind: 'slot', slot: lease.slot } as const;
  await driver.demote(harness.never);
  await amber.units.start(pair.unit);
  driver.prepare(floor, term);
  await harness.activate(driver, { floor, term, isResumed: lease.again });
};

const returnUnguarded = async (pair: NodePair, outage: Outage): Promise<void> => {
  await outage(pair);
  await pair.startWithKey();
};

/** Declares the tests. `createPair` starts two nodes on the test's chain. */
export const testScenarios = (createPair: (isPlanned: boolean) => Promise<NodePair>): void => {
  const startPair = async ({ isPlanned = false } = {}): Promise<NodePair> => {
    const pair = await createPair(isPlanned);
    await pair.bench.activate(pair.amber.driver, { term: t(1) });
    await pair.bench.more('amber', 5);
    return pair;
  };

  test('a planned move has no conflict, and misses few duties', async () => {
    const pair = await startPair({ isPlanned: true });
    const facts = await breakUntilSigned(pair, 'birch', () => pair.movePlanned());
    expect(facts).toMatchObject({ conflicts: 0, newHolder: 'birch' });
    expect(facts.gap).toBeLessThanOrEqual(pair.maxPlannedGap);
  });

  test('the probe sees a crash, and the next holder signs above its starting watermark', async () => {
    const pair = await startPair();
    const observe = createProber(pair.chain);
    const { url } = pair.birch.stand;
    expect(await observe(url, 'signing')).toBe('signing');
    await pair.amber.stand.stop();
    expect(await observe(url, 'failing')).toBe('failing');
    const { slot } = pair.bench.floor(pair.margin);
    const facts = await breakUntilSigned(pair, 'birch', () => activateBirch(pair, slot));
    expect(facts).toMatchObject({ conflicts: 0, newHolder: 'birch' });
    expect(facts.first).toBeGreaterThan(slot);
    expect(facts.gap).toBeGreaterThanOrEqual(pair.margin);
    expect(await observe(url, 'signing')).toBe('signing');
  });

  test('control: two simultaneous holders conflict', async () => {
    const pair = await startPair();
    const { conflicts } = await breakUntilSigned(pair, 'birch', () => activateBirch(pair, 0));
    expect(conflicts).toBeGreaterThan(0);
  });

  const outages = Object.entries({ 'after a power cut': powerCut, 'with its old home': oldHome });

  test.each(outages)('a holder that returns %s has no conflict', async (_, outage) => {
    const pair = await startPair();
    const facts = await breakUntilSigned(pair, 'amber', () => returnGuarded(pair, outage));
    expect(facts.conflicts).toBe(0);
  });

  test.each(outages)('control: without a guard, its return %s conflicts', async (_, outage) => {
    const pair = await startPair();
    const facts = await breakUntilSigned(pair, 'amber', () => returnUnguarded(pair, outage));
    expect(facts.conflicts).toBeGreaterThan(0);
  });
};
