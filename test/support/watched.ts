import type { WatchView } from '../../cli/commands/watch/view.ts';
import type { MonitoredConfig } from '../../core/config/config.ts';
import { toMonitored } from '../../core/config/monitored.ts';
import type { HealthReading } from '../../core/health/reading.ts';
import { applyReading, emptyHealthRecord, type ProbeState } from '../../core/health/record.ts';
import type { ValidatorHealth } from '../../core/health/summary.ts';
import { applyVerdict } from '../../core/health/verdict-conditions.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import { makeConfig } from './core.ts';

/** Watched validators in various states, for the watcher's pages and metrics. */

export const watchedAtMs = Date.UTC(2026, 10, 25, 12);

const baseConfig = toMonitored(makeConfig());

interface WatchedOptions {
  readonly atMs?: number;
  readonly config?: Partial<MonitoredConfig>;
  readonly reading?: Partial<HealthReading>;
  readonly probe?: Partial<ProbeState>;
  readonly recent?: string;
}

export const makeWatched = (id: string, options: WatchedOptions = {}): ValidatorHealth => {
  const { atMs = watchedAtMs, recent = `${'+'.repeat(47)}x${'+'.repeat(12)}` } = options;
  const config = { ...baseConfig, id: id as ValidatorId, ...options.config };
  const reading: HealthReading = {
    height: 28_412_907,
    status: 'active',
    summary: 'missed 12 of 10,000; rank 31 of 180',
    conditions: {},
    gauges: { windowBlocks: 10_000, windowMissedBlocks: 12, setRank: 31, setSeats: 180 },
    duties: [{ kind: 'vote', at: 28_412_907, done: 14_388, missed: 12 }],
    memory: {},
    checks: { status: {}, duties: {}, penalty: {}, upgrade: {} },
    ...options.reading,
  };
  const read = applyReading(emptyHealthRecord, reading, {
    vantage: 'own',
    mainDuty: 'vote',
    nowMs: atMs,
  });
  const record = applyVerdict(read, {
    atMs,
    state: 'healthy',
    details: 'Its signatures reach the chain.',
    head: reading.height,
    samples: [],
    uncounted: [],
    vantages: { own: true, public: true },
    memories: {},
    ...options.probe,
  });
  return { config, record: { ...record, recent } };
};

const UpgradePlanned = {
  severity: 'info',
  message: 'Upgrade v26 is planned at height 28,450,000, in about 2 d 13 h.',
  action: 'Install the new binary on every node before then.',
} as const;

export const watchedStates = {
  healthy: {},
  down: {
    probe: { state: 'failing', details: 'Both vantages saw it miss the last 9 blocks.' },
    recent: `${'+'.repeat(51)}${'x'.repeat(9)}`,
  },
  slipping: {
    recent: '+xxx'.repeat(15),
    reading: {
      summary: 'missed 6,120 of 10,000; jailed in 7 h 30 min',
      gauges: {
        windowBlocks: 10_000,
        windowMissedBlocks: 6_120,
        windowAllowedMissedBlocks: 9_500,
        penaltyInSeconds: 27_000,
        penaltyHeight: 28_417_400,
        upgradeHeight: 28_450_000,
        upgradeTimestampSeconds: watchedAtMs / 1_000 + 220_000,
      },
      conditions: {
        UpgradePlanned,
        PenaltyAhead: {
          severity: 'warning',
          message: 'At this rate it is jailed in 7 h 30 min, at height 28,417,400.',
          action: "Check the node's peers, disk and clock.",
        },
      },
    },
  },
  jailed: {
    probe: { state: 'inactive', details: 'It is not in the active set.' },
    recent: 'x'.repeat(60),
    reading: {
      status: 'jailed',
      summary: 'jailed',
      conditions: {
        UpgradePlanned,
        Jailed: {
          severity: 'critical',
          message: 'It is jailed.',
          action: 'Repair the node, then send an unjail transaction.',
        },
      },
    },
  },
  blind: {
    probe: {
      state: 'unobservable',
      details: 'No vantage responds.',
      vantages: { own: false, public: false },
    },
    recent: '',
  },
  limited: {
    reading: {
      summary: 'rank 31 of 180',
      gauges: { setRank: 31, setSeats: 180 },
      checks: {
        status: {},
        duties: {},
        penalty: { unknown: 'public: abci_query: HTTP 403' },
        upgrade: { skipped: 'the chain has no upgrade module' },
      },
    },
  },
  keys: {
    config: { chain: { kind: 'ethereum' }, health: { mute: ['MissingDuties'] } },
    recent: `${'+'.repeat(30)}oo${'+'.repeat(20)}${'~'.repeat(8)}`,
    reading: {
      summary: '63 of 64 keys attest',
      gauges: { keys: 64, activeKeys: 64, failingKeys: 1 },
      conditions: {
        MissingDuties: {
          severity: 'warning',
          message: 'Key 0x8f3a…c21e has missed 8 attestations in a row.',
          action: 'Check that the validator client has loaded this key.',
        },
      },
    },
  },
} as const satisfies Record<string, WatchedOptions>;

/** One validator in each state, named after it. */
export const makeEveryState = (atMs = watchedAtMs): ValidatorHealth[] =>
  Object.entries(watchedStates).map(([id, options]) => makeWatched(id, { ...options, atMs }));

export const makeWatchView = (
  validators: readonly ValidatorHealth[],
  atMs = watchedAtMs,
): WatchView => ({
  validators,
  startedMs: atMs - 3_600_000,
  lastRoundMs: atMs,
  alerts: { sent: 3, failed: 1, pending: 1 },
  pauses: new Map([
    [
      'slipping' as ValidatorId,
      { by: 'alice', reason: 'new disk', atMs, untilMs: atMs + 3_600_000 },
    ],
  ]),
  hasReloadFailed: false,
});
