import type { MonitoredConfig } from '../../../core/config/config.ts';
import { adviseSurveyShards } from '../../../core/fleet/survey-shards.ts';
import { recommendSize } from '../../../core/watch/capacity.ts';
import type { Resolved } from '../../../local/template/index.ts';
import type { Monitoring } from './monitoring.ts';
import { addWatchers, estimateMinute, type Minute } from './minute.ts';
import { hoursPerMonth, natGateways } from './overhead.ts';
import type { Line, Prices } from './prices.ts';
import { resolveDefaultStack } from './resources.ts';
import { listStackLines } from './stack-lines.ts';
import { listValidatorLines } from './validator-lines.ts';

/** What an idle fleet uses in a month, on a stack of the size that `baton doctor` advises. */

export interface BillOptions {
  readonly monitoring: Monitoring;
  /** The block or slot time of active-active validators. Defaults to each chain's mainnet value. */
  readonly blockMs?: number | undefined;
  readonly hasPrivateVantage?: boolean;
  /** A counted minute of one watcher, in place of the estimated one. */
  readonly minute?: Minute;
}

export interface Bill {
  /** The stack parameters that the bill assumes. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly resolved: Resolved;
  readonly fitsOneStack: boolean;
  readonly stack: readonly Line[];
  readonly validators: readonly { readonly config: MonitoredConfig; readonly lines: Line[] }[];
  /** Those of the stack and of every validator. */
  readonly lines: readonly Line[];
}

export const buildBill = (configs: readonly MonitoredConfig[], options: BillOptions): Bill => {
  const { shards, memoryMb, fits } = recommendSize(configs);
  const parameters = {
    Monitoring: options.monitoring,
    WatchShards: String(shards),
    WatchMemoryMb: String(memoryMb),
    SurveyShards: String(adviseSurveyShards(configs.length)),
  };
  const resolved = resolveDefaultStack(parameters);
  const minute = addWatchers(options.minute ?? estimateMinute(configs), configs, shards);
  const stack = [
    ...listStackLines(resolved, minute, configs),
    ...(options.hasPrivateVantage === true ? [natGateways] : []),
  ];
  const validators = configs.flatMap((config) => {
    const counted = minute.validators.get(config.id);
    return counted ? [{ config, lines: listValidatorLines(config, counted, options.blockMs) }] : [];
  });
  const lines = [...stack, ...validators.flatMap((validator) => validator.lines)];
  return { parameters, resolved, fitsOneStack: fits, stack, validators, lines };
};

const quorumMachines = 3;
const diskGb = 8;

/**
 * The minimum for running your own quorum (etcd, Consul, Raft): three small machines with a disk
 * each, not counting labour.
 */
export const priceQuorum = ({ prices }: Prices): number =>
  quorumMachines * (hoursPerMonth * prices.t4gSmallHour.usd + diskGb * prices.gp3GbMonth.usd);
