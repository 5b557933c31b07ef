import { beginUpgrade, type UpgradeOptions } from '../../test/safety/sim/upgrade.ts';
import { amber, birch } from '../../test/support/core.ts';
import type { UptimeEvent } from './stage.ts';

/** The chain halts for an upgrade, and resumes after 100 s. Amber is the holder. */

const chainTimes = { gatheringMs: 70_000, othersBackMs: 100_000 };
const earlyMs = 10_000;
const justInTimeMs = 95_000;
const lateMs = 170_000;

type Variant = Omit<UpgradeOptions, keyof typeof chainTimes>;

const inTime: Readonly<Record<string, Variant>> = {
  'holder-first': { upgradedMs: { [amber]: earlyMs, [birch]: lateMs }, cosmovisor: [amber] },
  'standby-first': {
    upgradedMs: { [amber]: justInTimeMs, [birch]: earlyMs },
    cosmovisor: [amber, birch],
  },
  'standby-never': { upgradedMs: { [amber]: justInTimeMs }, cosmovisor: [amber] },
  'halt-height': { upgradedMs: { [amber]: justInTimeMs, [birch]: earlyMs }, isUnplanned: true },
};

const late: Readonly<Record<string, Variant>> = {
  'late-standby-first': {
    upgradedMs: { [amber]: lateMs, [birch]: earlyMs },
    cosmovisor: [amber, birch],
  },
  'late-standby-never': { upgradedMs: { [amber]: lateMs }, cosmovisor: [amber] },
  'needed-standby-first': {
    upgradedMs: { [amber]: lateMs, [birch]: earlyMs },
    cosmovisor: [amber, birch],
    isNeeded: true,
  },
  'needed-standby-never': { upgradedMs: { [amber]: lateMs }, cosmovisor: [amber], isNeeded: true },
};

const toEvents = (title: string, variants: Readonly<Record<string, Variant>>): UptimeEvent[] =>
  Object.entries(variants).map(([id, variant]) => ({
    id: `upgrade/${id}`,
    title,
    faults: 1,
    quick: id === 'late-standby-never',
    begin: (stage) => {
      stage.lasts(lateMs);
      beginUpgrade(stage.world, { ...chainTimes, ...variant });
    },
  }));

export const upgradeEvents: readonly UptimeEvent[] = [
  ...toEvents('The chain halts for 100 s at an upgrade, and the holder is ready in time', inTime),
  ...toEvents('The chain halts for 100 s at an upgrade, and the holder takes 170 s', late),
];
