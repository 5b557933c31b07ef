import type { coefficients } from '../../../cli/commands/cost/coefficients.ts';
import {
  countNoteShardUnits,
  readUnitBytes,
  writeUnitBytes,
} from '../../../cli/commands/cost/minute.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import { countMinute } from './idle-minute.ts';
import { buildVariant, type SampleKind } from './samples.ts';

/** Derives the coefficients of `baton cost` from counted minutes that differ in one setting. */

const toThousandths = (value: number): number => Math.round(value * 1_000) / 1_000;

const measureStack = async (config: MonitoredConfig) => {
  const minute = await countMinute([config]);
  const withNodes = [config].filter(hasNodes);
  return {
    stackReads: minute.stackReads - countNoteShardUnits(withNodes, readUnitBytes),
    stackWrites: minute.stackWrites - countNoteShardUnits(withNodes, writeUnitBytes),
    stackMetrics: minute.stackMetrics,
    validatorMetrics: minute.validatorMetrics,
    startupMetrics: minute.startupMetrics,
    metricLines: minute.metricLines,
    essentialMetrics: minute.essentialMetrics,
  };
};

const countValidator = async (config: MonitoredConfig) => {
  const counted = (await countMinute([config])).validators.get(config.id);
  if (!counted) throw new Error(`${config.id} was not counted`);
  return counted;
};

const measureValidator = async (kind: SampleKind) => {
  const { watchReads, healthWrites } = await countValidator(buildVariant(kind, { nodes: 2 }));
  const countExtraReads = async (config: MonitoredConfig): Promise<number> =>
    (await countValidator(config)).watchReads - watchReads;
  const readsPerNode = await countExtraReads(buildVariant(kind, { nodes: 3 }));
  const readsPerConfigUnit = await countExtraReads(buildVariant(kind, { extraUnits: 1 }));
  const readsPerSwitch = (await countExtraReads(buildVariant(kind, { power: 'ec2' }))) / 2;
  const readsPerProviderSwitch =
    (await countExtraReads(buildVariant(kind, { power: 'provider' }))) / 2;
  const reads = watchReads - 2 * readsPerNode - readsPerConfigUnit;
  return {
    reads,
    readsPerNode,
    readsPerSwitch,
    readsPerProviderSwitch,
    readsPerConfigUnit,
    healthWrites,
  };
};

export const measureCoefficients = async (): Promise<typeof coefficients> => {
  const plain = buildVariant('release');
  const defaultMs = plain.timing.probeMs;
  const probeMs = 1_000;
  const withNodes = await measureStack(plain);
  const fast = await measureStack(buildVariant('release', { probeMs }));
  const perRound = (field: 'stackReads' | 'stackWrites' | 'metricLines'): number =>
    toThousandths((fast[field] - withNodes[field]) / (60_000 / probeMs - 60_000 / defaultMs));
  return {
    stacks: { withNodes, monitored: await measureStack(buildVariant('monitored')) },
    round: {
      defaultMs,
      reads: perRound('stackReads'),
      writes: perRound('stackWrites'),
      metricLines: perRound('metricLines'),
    },
    validators: {
      release: await measureValidator('release'),
      gate: await measureValidator('gate'),
      monitored: await measureValidator('monitored'),
    },
  };
};
