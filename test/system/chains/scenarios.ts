import { systemClock } from '../../../adapters/os/clock.ts';
import type { Driver } from '../../../chains/interface/node/driver.ts';
import type { ChainConfig } from '../../../core/config/config.ts';
import { runFault } from '../../../local/fault-run.ts';
import { t } from '../../support/core.ts';
import type { ChainHarness } from './harness.ts';
import { createProber, type ChainFacts, type ReturnFacts, type SwitchFacts } from './facts.ts';

/** The scenarios that every simulated chain goes through. */

/** Two nodes on a new chain. amber signs in term 1, and birch is its standby. */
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
    clock: systemClock,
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

const planned = (pair: NodePair): Promise<SwitchFacts> =>
  breakUntilSigned(pair, 'birch', () => pair.movePlanned());

const crash = async (pair: NodePair): Promise<ChainFacts['crash']> => {
  const { bench: harness, amber, birch } = pair;
  const observe = createProber(pair.chain);
  const healthy = await observe(birch.stand.url, 'signing');
  let down = healthy;
  let floor = 0;
  const facts = await breakUntilSigned(pair, 'birch', async () => {
    await amber.stand.stop();
    down = await observe(birch.stand.url, 'failing');
    floor = harness.floor(pair.margin).slot;
    await activateBirch(pair, floor);
  });
  const after = await observe(birch.stand.url, 'signing');
  return { ...facts, floor, probe: { healthy, down, after } };
};

/** birch gets the key while amber still signs. */
const negativeControl = async (pair: NodePair): Promise<ChainFacts['negative']> => {
  const { conflicts } = await breakUntilSigned(pair, 'birch', () => activateBirch(pair, 0));
  return { conflicts };
};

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

/** Runs each scenario on a new harness. `createPair` starts its nodes and its chain. */
export const runScenarios = async <Harness extends ChainHarness>(
  createHarness: () => Harness,
  createPair: (harness: Harness, isPlanned: boolean) => Promise<NodePair>,
): Promise<Omit<ChainFacts, 'chain' | 'against'>> => {
  const withPair = async <T>(
    scenario: (pair: NodePair) => Promise<T>,
    isPlanned = false,
  ): Promise<T> => {
    const harness = createHarness();
    try {
      const pair = await createPair(harness, isPlanned);
      await harness.activate(pair.amber.driver, { term: t(1) });
      await harness.more('amber', 5);
      return await scenario(pair);
    } finally {
      await harness.close();
    }
  };
  const countReturn = async (outage: Outage, restart: typeof returnGuarded): Promise<number> =>
    (await withPair((pair) => breakUntilSigned(pair, 'amber', () => restart(pair, outage))))
      .conflicts;
  const withControl = async (outage: Outage): Promise<ReturnFacts> => ({
    conflicts: await countReturn(outage, returnGuarded),
    control: await countReturn(outage, returnUnguarded),
  });
  return {
    planned: await withPair(planned, true),
    crash: await withPair(crash),
    negative: await withPair(negativeControl),
    powerCut: await withControl(powerCut),
    oldHome: await withControl(oldHome),
  };
};
