import type { SurveyItem } from '../../../adapters/aws/stores/survey-item.ts';
import {
  hasNodes,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { getPowerConfig, isProviderPower } from '../../../core/config/power.ts';
import { getNoteShard } from '../../../core/fleet/survey-shards.ts';
import { maxPeeks, getReadDelayMs, getReportIntervalMs } from '../../../core/guard/pace.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { coefficients } from './coefficients.ts';
import { countPolledBytes } from './sealed-size.ts';

/** The AWS calls of one minute without failures, as a linear function of the configuration. */

export interface ValidatorMinute {
  /** Read units of Watch, Survey and the schedule of Rejoin. */
  readonly watchReads: number;
  /** Write units for its duty health. */
  readonly healthWrites: number;
  readonly guards: { readonly reads: number; readonly writes: number };
}

export interface Minute {
  readonly stackReads: number;
  readonly stackWrites: number;
  readonly validators: ReadonlyMap<ValidatorId, ValidatorMinute>;
  readonly stackMetrics: number;
  readonly validatorMetrics: number;
  /** Metrics that a process writes only in its first minutes. */
  readonly startupMetrics: number;
  /** Log lines that carry metrics. */
  readonly metricLines: number;
  /** All the metrics that remain with `Monitoring=essential`. */
  readonly essentialMetrics: { readonly oneWatcher: number; readonly sharded: number };
}

export const readUnitBytes = 4_096;
export const writeUnitBytes = 1_024;

export const countReadUnits = (item: unknown): number =>
  Math.max(1, Math.ceil(JSON.stringify(item ?? {}).length / readUnitBytes));

/** The survey reads and writes each shard of its notes once a minute, and pays by their size. */
export const countNoteShardUnits = (
  configs: readonly ValidatorConfig[],
  unitBytes: number,
): number => {
  const atMs = 1_764_000_000_000;
  const buildNote = ({ id, nodes: ownNodes }: ValidatorConfig): SurveyItem['notes'][number] => ({
    validator: id,
    reports: {
      atMs,
      nodes: Object.fromEntries(
        ownNodes.map((node) => [node.id, { sequence: 1e6, seenMs: atMs, afterMs: atMs }]),
      ),
    },
    heads: [23_456_789, 23_456_789],
    problems: {},
    hadQuorum: true,
  });
  const shards = [...Map.groupBy(configs, ({ id }) => getNoteShard(id)).values()];
  return shards.reduce(
    (sum, shard) => sum + Math.ceil(JSON.stringify(shard.map(buildNote)).length / unitBytes),
    0,
  );
};

export const countConfigUnits = (config: MonitoredConfig): number =>
  countReadUnits({ config, hash: 'f'.repeat(64) });

const quiet = { alert: false, failed: false };

/**
 * The capacity units of one validator's guards. With custody `release`, the holder reads the lease
 * consistently, and each standby does so only every tenth time: its other reads are eventually
 * consistent, at half the price. In an active-active validator, each guard reads its membership
 * instead.
 */
export const countGuardUnits = (
  config: ValidatorConfig,
  { isOldGuard = false } = {},
): { reads: number; writes: number } => {
  const { custody, timing } = config;
  const { length } = config.nodes;
  const unitsPerRead = Math.ceil(countPolledBytes(config, isOldGuard) / readUnitBytes);
  const perMinute = (lengthMs: number): number => 60_000 / lengthMs;
  const leaseReads = unitsPerRead * perMinute(getReadDelayMs(quiet, timing));
  const holderMs = getReportIntervalMs({ ...quiet, holds: true }, timing);
  const standbyMs = getReportIntervalMs({ ...quiet, holds: false }, timing);
  if (custody === 'gate')
    return { reads: length * leaseReads, writes: length * perMinute(standbyMs) };
  return {
    reads: leaseReads * (1 + ((length - 1) * (maxPeeks / 2 + 1)) / (maxPeeks + 1)),
    writes: perMinute(holderMs) + (length - 1) * perMinute(standbyMs),
  };
};

/** The headers of HTTP, TLS and TCP, and DynamoDB's type names. */
const responseOverheadBytes = 700;

/** What the polls of one guard download. */
export const countGuardBytes = (config: ValidatorConfig): number => {
  const polls = 60_000 / getReadDelayMs(quiet, config.timing);
  return polls * (countPolledBytes(config, false) + responseOverheadBytes);
};

/** The validator with the shortest interval sets the pace of Watch. */
const countRounds = (configs: readonly ValidatorConfig[]): number =>
  60_000 / Math.min(coefficients.round.defaultMs, ...configs.map(({ timing }) => timing.probeMs));

export const estimateMinute = (
  configs: readonly MonitoredConfig[],
  { stacks, round, validators } = coefficients,
): Minute => {
  const withNodes = configs.filter(hasNodes);
  const stack = withNodes.length > 0 ? stacks.withNodes : stacks.monitored;
  const extraRounds = countRounds(withNodes) - 60_000 / round.defaultMs;
  const estimateValidator = (config: MonitoredConfig): ValidatorMinute => {
    const rates = validators[hasNodes(config) ? config.custody : 'monitored'];
    const nodeReads = (hasNodes(config) ? config.nodes : []).reduce((sum, node) => {
      const power = getPowerConfig(node);
      const switchReads = isProviderPower(power)
        ? rates.readsPerProviderSwitch
        : rates.readsPerSwitch;
      return sum + rates.readsPerNode + (power ? switchReads : 0);
    }, 0);
    return {
      watchReads: rates.reads + nodeReads + countConfigUnits(config) * rates.readsPerConfigUnit,
      healthWrites: rates.healthWrites,
      guards: hasNodes(config) ? countGuardUnits(config) : { reads: 0, writes: 0 },
    };
  };
  return {
    ...stack,
    stackReads:
      stack.stackReads + extraRounds * round.reads + countNoteShardUnits(withNodes, readUnitBytes),
    stackWrites:
      stack.stackWrites +
      extraRounds * round.writes +
      countNoteShardUnits(withNodes, writeUnitBytes),
    metricLines: stack.metricLines + extraRounds * round.metricLines,
    validators: new Map(configs.map((config) => [config.id, estimateValidator(config)])),
  };
};

/**
 * Each watcher repeats the calls that belong to no validator, except those for the survey's notes.
 * One of several also reads every configuration to divide the fleet, and its peers in every round.
 */
export const addWatchers = (
  minute: Minute,
  configs: readonly MonitoredConfig[],
  watchers: number,
): Minute => {
  if (watchers === 1) return minute;
  const withNodes = configs.filter(hasNodes);
  const repeat = (units: number, unitBytes: number): number =>
    units + (watchers - 1) * (units - countNoteShardUnits(withNodes, unitBytes));
  const planReads = configs.reduce((sum, config) => sum + countConfigUnits(config), 0);
  const peerReads = (watchers - 1) * (countRounds(withNodes) + 1);
  return {
    ...minute,
    stackReads: repeat(minute.stackReads, readUnitBytes) + watchers * (planReads + peerReads),
    stackWrites: repeat(minute.stackWrites, writeUnitBytes),
    metricLines: watchers * minute.metricLines,
  };
};
