import { registry } from '../../../chains/registries/chains.ts';
import { getChainRules } from '../../../core/config/chain-rules.ts';
import {
  hasNodes,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { pluralize } from '../../../core/format.ts';
import { countGuardBytes, countGuardUnits, type ValidatorMinute } from './minute.ts';
import {
  countHybridNodes,
  hoursPerMonth,
  listNodeOverhead,
  minutesPerMonth,
  toMonthlyMillions,
} from './overhead.ts';
import type { Line } from './prices.ts';
import { itemizeReadiness } from './readiness.ts';

/** The part of the bill that one validator causes. */

/**
 * For each signature of an active-active validator, one member writes the claim, and each of the
 * others reads it.
 */
const listArbiterLines = (config: ValidatorConfig, blockMs: number | undefined): Line[] => {
  if (config.custody !== 'gate') return [];
  const perHour = getChainRules(config, registry).signaturesPerHour?.(config.chain, blockMs);
  if (perHour === undefined) return [];
  const millions = (perHour * hoursPerMonth) / 1e6;
  const readers = config.nodes.length - 1;
  const claims: Line[] = [
    {
      what: 'the arbiter: a write by one signer for each signature',
      usage: { dynamodbWriteMillion: millions },
    },
    {
      what: `the arbiter: a read by ${pluralize(readers, 'other member')} for each signature`,
      usage: { dynamodbReadMillion: millions * readers },
    },
  ];
  if (config.kmsKey === undefined) return claims;
  return [
    ...claims,
    // Only the member that wins the claim has KMS sign the vote, but each member has its own
    // precommit extension signed.
    {
      what: 'KMS: a vote twice a block by one member, its extension by each',
      usage: { kmsSignMillion: millions * (1 + config.nodes.length / 2) },
    },
    { what: 'KMS: the key that signs', usage: { kmsKeyMonth: 1 } },
  ];
};

const reads = (what: string, perMinute: number): Line => ({
  what,
  usage: { dynamodbReadMillion: toMonthlyMillions(perMinute) },
});

const writes = (what: string, perMinute: number): Line => ({
  what,
  usage: { dynamodbWriteMillion: toMonthlyMillions(perMinute) },
});

/** Not part of the total, because the file does not show which release the guards run. */
export const findOldGuardLine = (config: MonitoredConfig): Line | null => {
  if (!hasNodes(config)) return null;
  const extra = countGuardUnits(config, { isOldGuard: true }).reads - countGuardUnits(config).reads;
  const what = `guards of an earlier release read the sealed keys of ${config.id} with every poll`;
  return extra > 0 ? reads(what, extra) : null;
};

export const itemizeTraffic = (config: ValidatorConfig, nodes = countHybridNodes(config)): Line => {
  const gigabytes = (nodes * countGuardBytes(config) * minutesPerMonth) / 1e9;
  return {
    what: `traffic to ${pluralize(nodes, 'guard')} outside AWS, ${gigabytes.toFixed(1)} GB`,
    usage: { internetGb: gigabytes },
  };
};

export const listValidatorLines = (
  config: MonitoredConfig,
  { guards, watchReads, healthWrites }: ValidatorMinute,
  blockMs: number | undefined,
): Line[] => {
  const health = writes('the watch saves duty health', healthWrites);
  if (!hasNodes(config)) return [reads('watch and survey read', watchReads), health];
  const polled = config.custody === 'gate' ? 'their membership' : 'the lease';
  return [
    reads(`the guards read ${polled}`, guards.reads),
    writes('the guards report', guards.writes),
    reads('watch, survey and Rejoin read', watchReads),
    health,
    ...(config.custody === 'release' ? [itemizeReadiness(config)] : []),
    ...listNodeOverhead(config),
    ...(countHybridNodes(config) > 0 ? [itemizeTraffic(config)] : []),
    ...listArbiterLines(config, blockMs),
  ];
};
