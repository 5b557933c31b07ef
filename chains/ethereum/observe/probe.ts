import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { hasNodes, type MonitoredConfig } from '../../../core/config/config.ts';
import {
  advancedHead,
  noDutyDue,
  notInSet,
  probeFailed,
  unchangedHead,
  type ChainProbe,
  type PreviousProbe,
  type ProbeMemory,
  type ProbeReading,
  type ProbeResult,
} from '../../interface/probe.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { beacon, readSync, type Sync, type Validator } from '../protocol/beacon.ts';
import { readCurrentSlot, readReportedSlot } from '../protocol/current-slot.ts';
import { parseConfig, type EthereumConfig } from '../config.ts';
import { readJustification } from './justification.ts';
import { describeKeys, isActive, isEarning, listSlashed } from './key-status.ts';
import { evaluateLatestDuties, type DutyFinding } from './latest-duties.ts';
import { describeMissedDuties, getQuietDelay } from './move-time.ts';
import { searchLatestDuties } from './latest-search.ts';
import { searchSignature } from './signature-search.ts';

/**
 * Probes Ethereum: would a move help? The keys move together, so any key's vote for the set's latest
 * duty shows that the holder signs. The monitor reports single keys that fail.
 */

/** Statuses are read at least this often, even if no duty falls due. */
const recheckSlots = 5;
const sampleSize = 40;
/** A slashed key has one of these for 36 days. */
const slashedStatuses = ['active_slashed', 'exited_slashed'];

/** Evenly spread. A sample can show that the set signs, and nothing else. */
const sampleKeys = ({ publicKeys }: EthereumConfig): string[] => {
  const step = Math.max(1, publicKeys.length / sampleSize);
  return Array.from(
    { length: Math.min(sampleSize, publicKeys.length) },
    (_, index) => publicKeys[Math.floor(index * step)] ?? '',
  );
};

const describeSlashing = (
  keys: readonly Validator[],
  { publicKeys }: EthereumConfig,
): Pick<ProbeResult, 'slashed' | 'offences'> => {
  const slashed = listSlashed(keys.filter(({ status }) => slashedStatuses.includes(status)));
  if (slashed.length === 0) return {};
  return {
    slashed: `${describeKeys(slashed, publicKeys.length)} ${slashed.length === 1 ? 'is' : 'are'} slashed.`,
    offences: slashed.map(({ validator }) => `${validator.pubkey} ${validator.withdrawable_epoch}`),
  };
};

/** Null if none of the keys is active. */
const evaluateKeys = async (
  endpoint: Endpoint,
  { slotsPerEpoch }: EthereumConfig,
  sync: Sync,
  keys: readonly Validator[],
): Promise<DutyFinding | null> => {
  const indices = keys.filter(isEarning).map(({ index }) => index);
  if (indices.length === 0) return null;
  const nowSlot = await readReportedSlot(endpoint, sync);
  return evaluateLatestDuties(endpoint, { sync: { ...sync, nowSlot }, indices, slotsPerEpoch });
};

const toReading = (head: number, finding: Omit<DutyFinding, 'validUntil'> | null): ProbeReading => {
  if (finding === null) return notInSet(head, null, 'None of the keys is an active validator.');
  const { state, lastSigned, lastMissed, absentAt, stopped, message } = finding;
  if (state === 'undecided') {
    const { result, memory } = noDutyDue(head, lastSigned, message);
    return { result: { ...result, ...(absentAt !== undefined && { absentAt }) }, memory };
  }
  const { result, memory } = advancedHead(head, lastSigned, state === 'signing', message);
  const misses = { ...(lastMissed !== undefined && { lastMissed }), ...(stopped && { stopped }) };
  return { result: { ...result, ...misses }, memory };
};

/** No duty has fallen due since the previous probe, so its finding holds without a request. */
const repeatFinding = (head: number, memory: ProbeMemory): ProbeReading | null => {
  const { counts, lastSigned, observation, noDuty } = memory;
  if (counts === undefined || head >= (counts['validUntil'] ?? 0)) return null;
  const repeat = (state: DutyFinding['state'], message: string): ProbeReading =>
    toReading(head, { state, lastSigned, message: `${message}, head ${head}.` });
  const { lastMissed, absentAt } = counts;
  if (absentAt !== undefined) {
    const message = `Its latest attestations were not included, like many others, head ${head}.`;
    return toReading(head, { state: 'undecided', lastSigned, absentAt, message });
  }
  if (lastMissed !== undefined) {
    const message = `Its latest attestations were not included, head ${head}.`;
    return toReading(head, { state: 'failing', lastSigned, lastMissed, message });
  }
  if (observation === 'signing') return repeat('signing', `Attested for slot ${lastSigned}`);
  if (noDuty === 'not-due') return repeat('undecided', 'No further attestation has been due');
  return noDuty === 'inactive' ? toReading(head, null) : null;
};

const probeKeys = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  sync: Sync,
  previous: ProbeMemory | undefined,
): Promise<ProbeReading> => {
  const chain = parseConfig(config.chain);
  const head = sync.headSlot;
  let keys = await beacon.validators(endpoint, sampleKeys(chain));
  let finding = await evaluateKeys(endpoint, chain, sync, keys);
  let checked = head;
  if (chain.publicKeys.length > sampleSize) {
    const lastChecked = previous?.counts?.['checked'] ?? -recheckSlots;
    if (finding?.state !== 'signing') {
      keys = await beacon.validators(endpoint, chain.publicKeys);
      finding = await evaluateKeys(endpoint, chain, sync, keys);
    } else if (hasNodes(config) && head >= lastChecked + recheckSlots) {
      keys = await beacon
        .validators(endpoint, chain.publicKeys, slashedStatuses)
        .catch(logAndReturn('Reading the slashed keys', keys));
    } else {
      checked = lastChecked;
    }
  }
  const lastSigned = finding?.lastSigned ?? previous?.lastSigned ?? null;
  const { result, memory } = toReading(head, finding && { ...finding, lastSigned });
  const counts = {
    validUntil: Math.min(finding?.validUntil ?? Infinity, head + recheckSlots),
    checked,
    ...(finding?.lastMissed !== undefined && { lastMissed: finding.lastMissed }),
    ...(finding?.absentAt !== undefined && { absentAt: finding.absentAt }),
  };
  return { result: { ...result, ...describeSlashing(keys, chain) }, memory: { ...memory, counts } };
};

const observe = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
): Promise<ProbeReading> => {
  const sync = await readSync(parseConfig(config.chain), endpoint);
  const status = await beacon.healthStatus(endpoint);
  if (status !== 200) throw new Error(`its health check returns HTTP ${status}`);
  if (previous === null) return probeKeys(config, endpoint, sync, undefined);
  const { memory } = previous;
  if (memory.head !== null && sync.headSlot <= memory.head) {
    return unchangedHead(previous, memory.head, config.policy.haltAfterMs);
  }
  const repeated = repeatFinding(sync.headSlot, memory);
  return repeated
    ? { ...repeated, memory: { ...repeated.memory, counts: { ...memory.counts } } }
    : probeKeys(config, endpoint, sync, memory);
};

/** A halt takes dozens of probes to establish, so one failed request must not restart the count. */
const keepStillTime = (
  { result, memory }: ProbeReading,
  previous: PreviousProbe | null,
): ProbeReading => ({
  result,
  memory: { ...memory, stillMs: previous?.memory.stillMs ?? 0 },
});

export const ethereumProbe: ChainProbe = {
  observe: (config, endpoint, previous) =>
    observe(config, endpoint, previous).catch((error: unknown) =>
      keepStillTime(probeFailed(error, previous), previous),
    ),
  findSignature: (config, endpoint, above) =>
    searchSignature(parseConfig(config.chain), endpoint, above).catch(
      logAndReturn('Searching for a signature', { signed: false, head: null, whole: false }),
    ),
  searchLatestDuties: (config, endpoint, above) =>
    searchLatestDuties(parseConfig(config.chain), endpoint, above).catch(
      logAndReturn('Searching the latest duties', null),
    ),
  getJustification: (config, endpoint) =>
    readJustification(config, endpoint).catch(logAndReturn('Reading the justified epoch', null)),
  // The current slot, not the latest block's, because a vote is signed for it either way.
  getHead: (config, endpoint) =>
    readSync(parseConfig(config.chain), endpoint)
      .then((sync) => readCurrentSlot(endpoint, sync))
      .catch(logAndReturn('Reading the head', null)),
  getQuietDelay: (config, endpoint, withinMs) =>
    getQuietDelay(parseConfig(config.chain), endpoint, withinMs).catch(
      logAndReturn('Reading the upcoming duties', null),
    ),
  findActiveKeys: (endpoint, keys) =>
    beacon
      .validators(endpoint, keys)
      .then((found) => found.filter(isActive).map(({ validator }) => validator.pubkey))
      .catch(logAndReturn('Reading the status of the keys', null)),
  describeMissedDuties: (config, endpoint) =>
    describeMissedDuties(parseConfig(config.chain), endpoint, config.timing.quietWaitMs).catch(
      logAndReturn('Reading the upcoming duties', null),
    ),
};
