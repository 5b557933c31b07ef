import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { Conditions, HealthMemory, HealthReading } from '../../core/health/reading.ts';
import { formatPercent } from '../../core/view/format.ts';
import { readNumber, readNumbers } from '../health-memory.ts';
import type { ChainMonitor, HealthQuery } from '../monitor.ts';
import { cachedRpc, type Endpoint } from '../round-cache.ts';
import { joinBatch } from './batch.ts';
import type { CheckInput, CheckResult } from './check.ts';
import {
  fetchAccounts,
  fetchAdmissionRules,
  fetchBlockProduction,
  fetchClusterVotes,
  maxAccountsPerQuery,
  type AccountStates,
} from './cluster.ts';
import { parseConfig } from './config.ts';
import { findValidator } from './find-validator.ts';
import { checkAdmission, checkBalance, noVoteFees } from './funds-health.ts';
import { findNextLeaderSlot, readLeaderTurns } from './next-leader.ts';
import { fetchConsensus, fetchEpoch, fetchSlotMs, requireCluster } from './node-rpc.ts';
import { checkCredits, checkSkips } from './reward-health.ts';
import { queueVoteAccount } from './vote-accounts.ts';
import {
  checkCluster,
  checkVotes,
  describeAbsence,
  getVoteLag,
  isClusterSkipping,
  lagSlots,
} from './vote-health.ts';

/**
 * Solana's duty health. Each reading checks the validator's votes. Every five minutes a survey also
 * reads the large and slow data: the cluster's credits and blocks, and the accounts' balances.
 */

const surveyMs = 300_000;
/** The longest target slot time, until one has been measured. */
const defaultSlotMs = 400;
/** A minute in which the cluster stalled says little about the days ahead. */
const maxSlotMs = 500;
/** While a delinquent validator has not been reported yet. */
const recheckMs = 15_000;
/** Over fewer slots, a few leaders that are down look like a sick cluster. */
const minSkipSampleSlots = 400;

const optional = <T>(action: string, promise: Promise<T>): Promise<T | undefined> =>
  promise.catch(logAndReturn(action, undefined));

const merge = (results: readonly (CheckResult | undefined)[]): Required<CheckResult> => ({
  conditions: Object.assign({}, ...results.map((result) => result?.conditions)) as Conditions,
  memory: Object.assign({}, ...results.map((result) => result?.memory)) as HealthMemory,
  duties: results.flatMap((result) => result?.duties ?? []),
});

const applyChanges = (memory: HealthMemory, changes: CheckResult['memory']): HealthMemory =>
  Object.fromEntries(
    Object.entries({ ...memory, ...changes }).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, value]],
    ),
  );

/** The share of slots without a block since the last survey. */
const measureClusterSkips = ({ epoch, memory }: CheckInput): number | undefined => {
  const [slot, blocks = 0] = readNumbers(memory, 'blocks');
  if (slot === undefined) return undefined;
  const slots = epoch.head - slot;
  return slots >= minSkipSampleSlots ? 1 - (epoch.blockHeight - blocks) / slots : undefined;
};

/** A query that fails leaves its conditions unknown, and removes its gauges. */
const survey = async (
  endpoint: Endpoint,
  input: CheckInput,
  loadAccounts: () => Promise<AccountStates>,
): Promise<CheckResult> => {
  const { url, signal } = endpoint;
  const [consensus, cluster, production, accounts] = await Promise.all([
    optional('Reading the consensus kind', fetchConsensus(cachedRpc(endpoint), url, signal)),
    optional('Reading all vote accounts', fetchClusterVotes(endpoint)),
    optional('Reading the block production', fetchBlockProduction(endpoint)),
    optional('Reading the balances', loadAccounts()),
  ]);
  const isAlpenglow = consensus === 'alpenglow';
  const rules =
    consensus &&
    (await optional('Reading the admission rules', fetchAdmissionRules(endpoint, isAlpenglow)));
  const { head, blockHeight } = input.epoch;
  const skipRate = measureClusterSkips(input);
  const blocks = [head, blockHeight].join();
  return merge([
    { memory: { blocks, credits: undefined, lasts: undefined } },
    cluster && checkCluster(input, cluster, skipRate),
    cluster && consensus === 'tower' ? checkCredits(input, cluster) : undefined,
    cluster && production && isAlpenglow ? checkCredits(input, cluster, production) : undefined,
    production
      ? checkSkips(input, production, isClusterSkipping(skipRate))
      : { memory: { skips: undefined } },
    isAlpenglow ? noVoteFees : consensus && accounts && checkBalance(input, accounts),
    accounts && rules && checkAdmission(input, accounts, rules),
  ]);
};

const toGauges = (
  input: CheckInput,
  memory: HealthMemory,
  nowMs: number,
): HealthReading['gauges'] => {
  const { epoch, slotMs } = input;
  const [, slots = 0, blocks = 0] = readNumbers(memory, 'led');
  const networkSkipRatio = readNumber(memory, 'skips');
  const hasLed = networkSkipRatio !== undefined && slots > 0;
  const nextSlot = findNextLeaderSlot(memory, epoch.head);
  const gauges = {
    voteLagSlots: getVoteLag(input),
    rewardsRatio: readNumber(memory, 'credits'),
    skipRatio: hasLed ? +(1 - blocks / slots).toFixed(4) : undefined,
    networkSkipRatio,
    balanceLastsSeconds: readNumber(memory, 'lasts'),
    nextProposalTimestampSeconds:
      nextSlot && Math.round((nowMs + (nextSlot - epoch.head) * slotMs) / 1_000),
  };
  return Object.fromEntries(Object.entries(gauges).filter(([, value]) => value !== undefined));
};

const summarize = (gauges: HealthReading['gauges']): string => {
  const { voteLagSlots, rewardsRatio, skipRatio, networkSkipRatio = 0 } = gauges;
  return [
    `lag ${voteLagSlots}`,
    rewardsRatio !== undefined && `credits ${formatPercent(rewardsRatio, 1)}`,
    skipRatio !== undefined &&
      `skips ${formatPercent(skipRatio, 1)} (cluster ${formatPercent(networkSkipRatio, 1)})`,
  ]
    .filter((part) => part !== false)
    .join('; ');
};

const withoutDuties: Conditions = {
  Delinquent: null,
  VoteLag: null,
  LowRewards: null,
  HighSkipRate: null,
};

const readHealth = async (query: HealthQuery): Promise<HealthReading> => {
  const { endpoint, memory, open, nowMs } = query;
  const { url, signal } = endpoint;
  const chain = parseConfig(query.config.chain);
  // Aligned to the clock, so that the validators of a cluster survey together.
  const period = Math.floor(nowMs / surveyMs);
  const keys = [chain.identity, chain.voteAccount];
  const loadAccounts =
    memory['survey'] !== period &&
    (await joinBatch(endpoint, { name: 'accounts', keys, maxKeys: maxAccountsPerQuery }, (all) =>
      fetchAccounts(endpoint, all, 'jsonParsed'),
    ));
  const loadVoteAccount = await queueVoteAccount(endpoint, chain.voteAccount);
  await requireCluster(endpoint, chain.genesisHash);
  const epoch = await fetchEpoch(cachedRpc(endpoint), url, signal);
  const account = await loadVoteAccount();
  const absence = describeAbsence(chain, account);
  const inactive = absence && ({ status: 'inactive', summary: absence.summary } as const);
  const NotInSet = absence && {
    severity: absence.severity,
    message: absence.message,
    action: absence.action,
  };
  if (account?.node !== chain.identity) {
    const unrelated = { LowBalance: null, LowTicket: null, ChainDegraded: null };
    const conditions = { ...withoutDuties, ...unrelated, NotInSet };
    const { summary = '' } = absence ?? {};
    return { height: epoch.head, status: 'inactive', summary, conditions, gauges: {}, memory: {} };
  }

  const measuredMs = loadAccounts
    ? await optional('Reading the slot time', fetchSlotMs(cachedRpc(endpoint), url, signal))
    : undefined;
  const slotMs = Math.min(measuredMs ?? readNumber(memory, 'slotMs') ?? defaultSlotMs, maxSlotMs);
  const input = { chain, account, epoch, slotMs, memory, open };
  const needsCluster = !inactive && !open.has('Delinquent') && getVoteLag(input) >= lagSlots.clear;
  const [cluster, surveyed, turns] = await Promise.all([
    needsCluster ? optional('Reading all vote accounts', fetchClusterVotes(endpoint)) : undefined,
    loadAccounts ? survey(endpoint, input, loadAccounts) : undefined,
    inactive
      ? undefined
      : optional('Reading the leader schedule', readLeaderTurns(endpoint, input)),
  ]);
  const result = merge([
    surveyed,
    turns,
    inactive ? { conditions: withoutDuties } : checkVotes(input, cluster),
  ]);
  const kept = applyChanges(memory, { ...result.memory, survey: period, slotMs });
  const gauges = toGauges(input, kept, nowMs);
  const isPending = !inactive && account.delinquent && !result.conditions.Delinquent;
  return {
    height: epoch.head,
    status: account.delinquent ? 'delinquent' : 'active',
    summary: summarize(gauges),
    ...inactive,
    conditions: { ...result.conditions, NotInSet },
    gauges,
    duties: result.duties,
    memory: kept,
    ...(isPending && { nextInMs: recheckMs }),
  };
};

export const solanaMonitor: ChainMonitor = { mainDuty: 'vote', readHealth, findValidator };
