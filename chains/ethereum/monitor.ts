import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { hashJson } from '../../core/canonical.ts';
import type { HealthReading } from '../../core/health/reading.ts';
import { healthIntervalMs } from '../../core/health/record.ts';
import type { ChainMonitor, HealthQuery } from '../monitor.ts';
import { beacon, readSync } from './beacon.ts';
import { parseConfig } from './config.ts';
import { isEarning } from './key-status.ts';
import { checkAttestations } from './monitor/attestations.ts';
import { getEpochMs, type CheckContext, type CheckResult } from './monitor/check.ts';
import { findValidator } from './monitor/find-validator.ts';
import { checkProposals } from './monitor/proposals.ts';
import { fetchSpec } from './monitor/queries.ts';
import { checkStatuses, getStatus } from './monitor/statuses.ts';
import { checkSyncDuties } from './monitor/sync-duties.ts';
import { toEpoch } from './watermark.ts';

/** Duty health on Ethereum, for every key of a set. */

/** The statuses of a thousand keys are half a megabyte, so larger sets are read less often. */
const maxKeysEachMinute = 100;

const checkFinality = ({ epoch, finalized, spec, open }: CheckContext): CheckResult => {
  const lag = epoch - finalized;
  // A healthy chain lags by two epochs.
  if (lag <= (open.has('ChainDegraded') ? 2 : spec.leakEpochs)) {
    return { conditions: { ChainDegraded: null } };
  }
  const ChainDegraded = {
    severity: 'warning',
    message: `The chain has not finalized since epoch ${finalized}, ${lag} epochs ago. Keys that miss attestations now lose more with every epoch. Baton starts no failover for missed attestations meanwhile.`,
    action:
      "Read your clients' announcements, and check that your nodes follow the same fork as the network.",
  } as const;
  return { conditions: { ChainDegraded }, notes: ['chain not finalizing'] };
};

const merge = <T extends object>(parts: readonly (T | undefined)[]): T =>
  Object.assign({}, ...parts) as T;

const readHealth = async (query: HealthQuery): Promise<HealthReading> => {
  const { endpoint, open } = query;
  const chain = parseConfig(query.config.chain);
  const { publicKeys } = chain;
  const { headSlot: head } = await readSync(chain, endpoint);
  const [spec, finality, keys] = await Promise.all([
    fetchSpec(endpoint),
    beacon.finality(endpoint),
    beacon.validators(endpoint, publicKeys),
  ]);
  if (spec.slotsPerEpoch !== chain.slotsPerEpoch) {
    throw new Error(
      `its epochs have ${spec.slotsPerEpoch} slots, but chain.slotsPerEpoch is ${chain.slotsPerEpoch}`,
    );
  }
  // The memory refers to keys by their position.
  const set = hashJson(publicKeys).slice(0, 6);
  const memory = query.memory['set'] === set ? query.memory : { set };
  const context: CheckContext = {
    ...{ endpoint, open, memory, spec, publicKeys, keys, head, ...finality },
    active: keys.filter(isEarning),
    epoch: toEpoch(head, spec.slotsPerEpoch),
  };
  const unknown: CheckResult = {};
  const results = [
    ...checkStatuses(context),
    ...(await Promise.all([
      checkAttestations(context),
      checkProposals(context).catch(logAndReturn('Reading proposals', unknown)),
      checkSyncDuties(context).catch(logAndReturn('Reading sync committee duties', unknown)),
    ])),
    checkFinality(context),
  ];
  const intervalMs = healthIntervalMs * (publicKeys.length > maxKeysEachMinute ? 3 : 1);
  return {
    height: head,
    status: getStatus(context),
    summary: results.flatMap(({ notes = [] }) => notes).join('; '),
    conditions: merge(results.map(({ conditions }) => conditions)),
    gauges: merge(results.map(({ gauges }) => gauges)),
    duties: results.flatMap(({ duties = [] }) => duties),
    memory: merge([memory, ...results.map((result) => result.memory)]),
    // Every epoch's proposers must be seen.
    nextInMs: Math.min(intervalMs, getEpochMs(spec) / 2),
  };
};

export const ethereumMonitor: ChainMonitor = { mainDuty: 'attestation', readHealth, findValidator };
