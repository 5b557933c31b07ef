import type { Driver } from '../../../chains/driver.ts';
import { t } from '../../support/core.ts';
import type { ChainBench } from './bench.ts';
import type { ChainFacts, ReturnFacts } from './facts.ts';

/** A node comes back and knows less than it has signed: the same two scenarios for every chain. */

/** Amber signs in term 1, and birch is its standby. */
export interface Returning {
  readonly made: ChainBench;
  readonly birch: Driver;
  /** `policy.watermarkMargin`. */
  readonly margin: number;
  /** How many of its last duties amber forgets with the power. */
  readonly lostDuties: number;
  /** Copies amber's home. What it returns cuts amber's power, and puts the copy back. */
  copyHome(): () => Promise<void>;
  stopBirch(): Promise<void>;
  /** A new guard on amber, whose node is down. */
  boot(): Driver;
  start(): Promise<void>;
  /** Amber's node starts with the key, as it does without Baton. */
  startWithKey(): Promise<void>;
}

type Scenario = (of: Returning, isGuarded: boolean) => Promise<void>;

const comeBack = async (
  of: Returning,
  isGuarded: boolean,
  lease: { term: number; floor: number; again: boolean },
): Promise<void> => {
  const { made } = of;
  if (isGuarded) {
    const driver = of.boot();
    const term = t(lease.term);
    const floor = { kind: 'slot', slot: lease.floor } as const;
    await driver.demote(made.never);
    await of.start();
    driver.prepare(floor, term);
    await driver.activate({ key: made.key(), floor, term, again: lease.again }, made.never);
  } else {
    await of.startWithKey();
  }
  await made.more('amber', 3);
};

/** In its own term, whose floor is long past. */
const powerCut: Scenario = async (of, isGuarded) => {
  const cut = of.copyHome();
  await of.made.more('amber', of.lostDuties);
  await cut();
  await comeBack(of, isGuarded, { term: 1, floor: 0, again: true });
};

/** Birch has held term 2 and crashed; amber gets term 3 with its home of term 1. */
const oldHome: Scenario = async (of, isGuarded) => {
  const { made, margin } = of;
  const putBack = of.copyHome();
  await made.more('amber', 3);
  await putBack();
  await of.birch.activate({ key: made.key(), floor: made.floor(margin), term: t(2) }, made.never);
  await made.more('birch', 5);
  await of.stopBirch();
  await comeBack(of, isGuarded, { term: 3, floor: made.floor(margin).slot, again: false });
};

/** @param bench runs one scenario on a new chain. */
export const returnFacts = async (
  bench: (act: (of: Returning) => Promise<number>) => Promise<number>,
): Promise<Pick<ChainFacts, 'powerCut' | 'oldHome'>> => {
  const conflicts = (scenario: Scenario, isGuarded: boolean): Promise<number> =>
    bench(async (of) => {
      await scenario(of, isGuarded);
      return of.made.conflicts();
    });
  const both = async (scenario: Scenario): Promise<ReturnFacts> => ({
    conflicts: await conflicts(scenario, true),
    control: await conflicts(scenario, false),
  });
  return { powerCut: await both(powerCut), oldHome: await both(oldHome) };
};
