import {
  GetItemCommand,
  PutItemCommand,
  UpdateItemCommand,
  type AttributeValue,
  type DynamoDBClient,
} from '@aws-sdk/client-dynamodb';
import { marshall } from '@aws-sdk/util-dynamodb';
import { AlertTests } from '../../../adapters/aws/stores/alert-test.ts';
import { Approvals } from '../../../adapters/aws/stores/approvals.ts';
import { FenceTests } from '../../../adapters/aws/stores/fence-tests.ts';
import { itemKeys, surveyMayLag } from '../../../adapters/aws/stores/items.ts';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import {
  countConfigUnits,
  countGuardUnits,
  countNoteShardUnits,
  countReadUnits,
  readUnitBytes,
  writeUnitBytes,
  type Minute,
  type ValidatorMinute,
} from '../../../cli/commands/cost/minute.ts';
import { defaultFilter } from '../../../functions/console/search-form.ts';
import { hashJson } from '../../../core/canonical.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { getPowerConfig } from '../../../core/config/power.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { epochMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import { LastHeads } from '../../../functions/cache/last-heads.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import { keepEssential } from '../../../functions/middleware/essential-metrics.ts';
import { suppressZeros, type MetricsRecorder } from '../../../functions/middleware/metrics.ts';
import { readPage } from '../../../functions/operators/console-read.ts';
import { rejoinSweep } from '../../../functions/failover/rejoin-sweep.ts';
import { survey } from '../../../functions/survey/survey.ts';
import { watch } from '../../../functions/watch/watch.ts';
import {
  buildSampleFenceTest,
  buildSampleHealth,
  buildSampleLease,
  buildSampleReport,
  createSampleChains,
} from './samples.ts';

/**
 * Counts the calls of one idle minute, by running the real Watch and Survey on a virtual clock
 * against a table that counts capacity units.
 */

/** With the figures for one load of the console's fleet page. */
interface CountedMinute extends Minute {
  readonly validators: ReadonlyMap<ValidatorId, ValidatorMinute & { readonly pageReads: number }>;
  /** Read units apart from those of each validator. */
  readonly pageOwnReads: number;
  readonly pageSeconds: number;
}

/** The duration of one call within the Region. Only the console's duration depends on it. */
const callMs = 5;

/** After this many minutes, the functions make the same calls in every minute. */
const warmUpMinutes = 6;

/** Capacity units by item key. */
interface Counts {
  reads: Record<string, number>;
  writes: Record<string, number>;
}

/** Validators of the same shape make the same calls, so one of them is counted for all. */
const getShapeKey = (config: MonitoredConfig): string =>
  [
    ...(hasNodes(config)
      ? [config.custody, ...config.nodes.map((node) => getPowerConfig(node)?.kind)]
      : [config.vantages.length]),
    config.timing.probeMs,
    countConfigUnits(config),
  ].join();

/**
 * A fake table that counts capacity units by item key.
 * @param configs the whole fleet, because reading its lists is billed by their size.
 */
const createCountingTable = (
  fleet: ReadonlyMap<string, MonitoredConfig>,
  configs: readonly MonitoredConfig[],
  counts: Counts,
  tick: () => number,
): DynamoDBClient => {
  let reportReads = 0;
  let atMs = 0;
  const written = new Map<string, Record<string, AttributeValue>>();
  const getList = (
    pk: string,
    all: readonly MonitoredConfig[],
  ): { validators: string[] } | undefined => {
    const members = {
      [itemKeys.fleet()]: all.filter(hasNodes),
      [itemKeys.monitoredList()]: all.filter((config) => !hasNodes(config)),
      [itemKeys.healthRoster()]: all,
    }[pk];
    return members && { validators: members.map(({ id }) => id) };
  };
  const getItem = (pk: string): Record<string, unknown> | undefined => {
    const [kind = '', validator = '', node = ''] = pk.split('#');
    const config = fleet.get(validator);
    if (config && !hasNodes(config)) {
      const isConfig = pk === itemKeys.monitored(validator);
      return isConfig ? { config, hash: hashJson(config), atMs: 0 } : undefined;
    }
    if (config && kind === 'config' && !node) return { config, hash: hashJson(config) };
    if (config && kind === 'lease') return buildSampleLease(config);
    if (config && kind === 'node') return buildSampleReport(config, node, (reportReads += 1));
    if (config && pk === itemKeys.fenceTest(validator))
      return buildSampleFenceTest(config, 1_764_000_000_000);
    if (kind === 'watcher') {
      return { owner: 'w', generation: 1, round: 1, atMs: 1_764_000_000_000 + atMs };
    }
    return getList(pk, [...fleet.values()]);
  };
  const add = (totals: Record<string, number>, pk: string, units: number): void => {
    // countNoteShardUnits counts these for the whole fleet.
    if (pk.startsWith('survey#')) return;
    // The items of a machine count for the validators on it, because they grow with the fleet.
    const users = [...fleet.values()]
      .filter(hasNodes)
      .filter(({ nodes }) => pk.startsWith('config##') && nodes.some(({ id }) => pk.endsWith(id)));
    const keys = users.length > 0 ? users.map(({ id }) => itemKeys.config(id)) : [pk];
    for (const key of keys) totals[key] = (totals[key] ?? 0) + units / keys.length;
  };
  const respond = (command: unknown): unknown => {
    atMs = tick();
    if (command instanceof GetItemCommand) {
      const pk = String(command.input.Key?.['pk']?.S);
      const value = getItem(pk);
      const item = value && marshall({ ...value, pk }, { removeUndefinedValues: true });
      const share = command.input.ConsistentRead ? 1 : 0.5;
      add(counts.reads, pk, share * countReadUnits(getList(pk, configs) ?? value));
      return { Item: written.get(pk) ?? item };
    }
    if (command instanceof UpdateItemCommand) {
      add(counts.writes, String(command.input.Key?.['pk']?.S), 1);
    }
    if (command instanceof PutItemCommand) {
      const { Item: item = {} } = command.input;
      const pk = String(item['pk']?.S);
      const health = item['deflated']?.B;
      if (health || /^(survey|fence)#/.test(pk)) written.set(pk, item);
      const bytes = `pk${pk}deflated`.length + (health?.length ?? 0);
      add(counts.writes, pk, Math.ceil(bytes / writeUnitBytes));
    }
    return {};
  };
  return { send: async (command: unknown) => respond(command) } as unknown as DynamoDBClient;
};

const createMetricCounter = (names: Set<string>, onFlush: () => void): MetricsRecorder => ({
  add: (name) => names.add(name),
  split: (name, dimension) => names.add(`${name}/${dimension}`),
  flush: onFlush,
});

const recordInAll = (recorders: readonly MetricsRecorder[]): MetricsRecorder => ({
  add: (...args) => recorders.forEach((recorder) => recorder.add(...args)),
  split: (...args) => recorders.forEach((recorder) => recorder.split(...args)),
  flush: () => recorders.forEach((recorder) => recorder.flush()),
});

const createEssentialCounter = (
  names: Set<string>,
  clock: Clock,
  watchShards: number,
): MetricsRecorder =>
  keepEssential(
    createMetricCounter(names, () => undefined),
    clock,
    {
      watchShards,
      drillOverdueDays: Infinity,
      alertTestOverdueDays: Infinity,
      alertTestAnswerHours: Infinity,
    },
  );

const perValidatorKinds = [
  'config',
  'lease',
  'node',
  'pause',
  'approvals',
  'history',
  'watch',
  'fence',
  'fence-test',
  'quarantine',
];

/** Sums this validator's units or, without a validator, those of the stack. */
const sumUnits = (unitsByKey: Record<string, number>, validator?: string): number =>
  Object.entries(unitsByKey)
    .map(([pk, units]) => ({ parts: pk.split('#'), units }))
    .filter(({ parts: [kind = '', owner] }) =>
      validator === undefined
        ? !perValidatorKinds.includes(kind) || owner === ''
        : perValidatorKinds.includes(kind) && owner === validator,
    )
    .reduce((sum, { units }) => sum + units, 0);

/**
 * @returns the units of one minute with these validators. Those of the guards are computed from
 * their configured intervals.
 */
export const countMinute = async (configs: readonly MonitoredConfig[]): Promise<CountedMinute> => {
  const samples = new Map(configs.map((config) => [getShapeKey(config), config]));
  const fleet = new Map([...samples.values()].map((config) => [String(config.id), config]));
  const getSampleId = (config: MonitoredConfig): string =>
    (samples.get(getShapeKey(config)) ?? config).id;
  const withNodes = configs.filter(hasNodes);
  const counts: Counts = { reads: {}, writes: {} };
  const metrics = new Set<string>();
  // Never cleared, so they include what a new process writes.
  const essential = { oneWatcher: new Set<string>(), sharded: new Set<string>() };
  let firstMinuteMetrics = 0;
  let metricLines = 0;
  let nowMs = 0;
  const clock: Clock = {
    epochMs: () => epochMs(1_764_000_000_000 + nowMs),
    monotonicMs: () => monotonicMs(nowMs),
    sleep: async (length, signal) => {
      // Let pending work finish before virtual time advances.
      await new Promise(setImmediate);
      signal?.throwIfAborted();
      nowMs += length;
    },
    timeout: () => new AbortController().signal,
  };
  const client = createCountingTable(fleet, configs, counts, () => {
    nowMs += callMs / fleet.size;
    return nowMs;
  });
  const table = { client, table: 'baton' };
  const deps = {
    clock,
    randomHex: (bytes: number) => 'a'.repeat(2 * bytes),
    metrics: recordInAll([
      suppressZeros(createMetricCounter(metrics, () => (metricLines += 1))),
      createEssentialCounter(essential.oneWatcher, clock, 1),
      createEssentialCounter(essential.sharded, clock, 2),
    ]),
    lease: new LeaseStore(table),
    records: createRecords(table),
    approvals: new Approvals(table),
    alertTests: new AlertTests(table),
    fenceTests: new FenceTests(table),
    tableCheck: {
      safety: async () => ({ state: 'safe', sentence: 'One Region.' }),
      identity: async () => null,
    },
    workflow: {
      start: async () => true,
      isRunning: async () => false,
      sendAnswer: async () => undefined,
    },
    notify: { send: async () => true },
    validatorsMeasured: fleet.size,
    lastHeads: new LastHeads(),
    watchShards: 1,
    chains: createSampleChains(clock),
    executions: { find: async () => undefined, history: async () => [] },
    settings: { dryRun: false, approvalRequired: true },
  } as unknown as Deps;
  const lagging = { ...table, mayLag: surveyMayLag };
  const surveyStores = { records: createRecords(lagging), fenceTests: new FenceTests(lagging) };
  const { signal } = new AbortController();
  for (const config of fleet.values()) {
    await deps.records.health.write(config.id, buildSampleHealth(config, clock.epochMs()));
  }
  for (let minute = 0; minute <= warmUpMinutes; minute += 1) {
    counts.reads = {};
    counts.writes = {};
    metrics.clear();
    metricLines = 0;
    const startedMs = nowMs;
    await watch({}, deps, signal, () => startedMs + 60_000 + 2 * 5_000 - nowMs);
    await survey({}, { ...deps, ...surveyStores }, signal, () => 50_000);
    await rejoinSweep({ sweep: true }, deps, signal, () => 100_000);
    if (minute === 0) firstMinuteMetrics = metrics.size;
  }
  const before = { ...counts.reads };
  const shownMs = nowMs;
  await readPage(deps, { page: 'fleet', filter: defaultFilter }, signal);
  const page: Record<string, number> = {};
  for (const [pk, units] of Object.entries(counts.reads)) page[pk] = units - (before[pk] ?? 0);
  const validatorMetrics = [...metrics].filter((name) =>
    /^(LeaseTerm|LeasePhase|Verdict)\//.test(name),
  );
  return {
    stackReads: sumUnits(before) + countNoteShardUnits(withNodes, readUnitBytes),
    stackWrites: sumUnits(counts.writes) + countNoteShardUnits(withNodes, writeUnitBytes),
    validators: new Map(
      configs.map((config) => [
        config.id,
        {
          watchReads: sumUnits(before, getSampleId(config)),
          healthWrites: sumUnits(counts.writes, getSampleId(config)),
          pageReads: sumUnits(page, getSampleId(config)),
          guards: hasNodes(config) ? countGuardUnits(config) : { reads: 0, writes: 0 },
        },
      ]),
    ),
    stackMetrics: metrics.size - validatorMetrics.length,
    validatorMetrics:
      validatorMetrics.length / Math.max(1, [...fleet.values()].filter(hasNodes).length),
    startupMetrics: firstMinuteMetrics - metrics.size,
    metricLines,
    essentialMetrics: { oneWatcher: essential.oneWatcher.size, sharded: essential.sharded.size },
    pageOwnReads: sumUnits(page) + countNoteShardUnits(withNodes, readUnitBytes),
    pageSeconds: (nowMs - shownMs) / 1_000,
  };
};
