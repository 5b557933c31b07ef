import { logFailure } from '../../../adapters/os/failure-log.ts';
import type { Findings, HealthReport } from '../../../core/health/checks.ts';
import { readNumber } from '../../shared/observe/health-memory.ts';
import type { ChainMonitor, HealthQuery } from '../../interface/monitor.ts';
import { cachedRpc, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { runCheck, runChecks } from '../../shared/observe/run-checks.ts';
import { joinBatch } from './batch.ts';
import type { CheckInput } from './check.ts';
import { fetchAccounts, fetchClusterVotes, maxAccountsPerQuery } from './cluster.ts';
import { parseConfig, type SolanaChain } from '../config.ts';
import { findValidator } from './find-validator.ts';
import { checkSchedule } from './next-leader.ts';
import { fetchEpoch, requireCluster } from '../protocol/node-rpc.ts';
import { isSurveyDue, measureCluster, toSurveyCheck } from './survey.ts';
import {
  fetchVoteAccounts,
  largeResponse,
  queueVoteAccount,
  type VoteAccount,
} from './vote-accounts.ts';
import { checkVotes, describeAbsence, getVoteLag, lagSlots } from './vote-health.ts';

/** Solana's duty health. Each reading checks the validator's votes, and survey.ts the rest. */

/** The longest target slot time, until one has been measured. */
const defaultSlotMs = 400;
/** A minute in which the cluster stalled says little about the days ahead. */
const maxSlotMs = 500;
/** While a delinquent validator has not been reported yet. */
const recheckMs = 15_000;

const noDuties: Findings = { skipped: 'it has no duties' };
const noAccount: Findings = { skipped: 'it has no such vote account' };
const withoutDuties = {
  duties: noDuties,
  rewards: noDuties,
  proposals: noDuties,
  schedule: noDuties,
};
const withoutAccount = {
  balance: noAccount,
  admission: noAccount,
  upgrade: noAccount,
  network: noAccount,
};

/** The cluster's list omits unstaked delinquents, so it cannot show that an account is missing. */
const findInCluster = async (
  endpoint: Endpoint,
  { voteAccount }: SolanaChain,
  error: unknown,
): Promise<VoteAccount> => {
  logFailure('Reading the vote account', error);
  const accounts = await fetchVoteAccounts(endpoint, largeResponse);
  const account = accounts.find(({ address }) => address === voteAccount);
  if (!account) throw error;
  return account;
};

const checkStatus = (chain: SolanaChain, account: VoteAccount | null): Findings => {
  const absence = describeAbsence(chain, account);
  if (!absence) {
    return {
      status: account?.delinquent ? 'delinquent' : 'active',
      conditions: { NotInSet: null },
    };
  }
  const { summary, ...NotInSet } = absence;
  return { status: 'inactive', summary, conditions: { NotInSet } };
};

const checkDuties = async (endpoint: Endpoint, input: CheckInput): Promise<Findings> => {
  const voteLagSlots = getVoteLag(input);
  const alone = checkVotes(input);
  const needsCluster = !input.open.has('Delinquent') && voteLagSlots >= lagSlots.clear;
  const compared =
    needsCluster &&
    (await runCheck('duties', async () => checkVotes(input, await fetchClusterVotes(endpoint))));
  const isPending = input.account.delinquent && !alone.conditions?.Delinquent;
  return {
    ...alone,
    ...compared,
    summary: `lag ${voteLagSlots}`,
    gauges: { voteLagSlots },
    ...(isPending && { nextInMs: recheckMs }),
  };
};

const readHealth = async (query: HealthQuery): Promise<HealthReport> => {
  const { endpoint, open, nowMs } = query;
  const chain = parseConfig(query.config.chain);
  const keys = [chain.identity, chain.voteAccount];
  const batch = { name: 'accounts', keys, maxKeys: maxAccountsPerQuery };
  const loadAccounts = await joinBatch(endpoint, batch, (all) =>
    fetchAccounts(endpoint, all, 'jsonParsed'),
  );
  const loadVoteAccount = await queueVoteAccount(endpoint, chain.voteAccount);
  await requireCluster(endpoint, chain.genesisHash);
  const epoch = await fetchEpoch(cachedRpc(endpoint), endpoint.url, endpoint.signal);
  const account = await loadVoteAccount().catch((error: unknown) =>
    findInCluster(endpoint, chain, error),
  );
  const status = checkStatus(chain, account);
  if (account?.node !== chain.identity) {
    return {
      height: epoch.head,
      memory: {},
      checks: { status, ...withoutDuties, ...withoutAccount },
    };
  }

  const isDue = isSurveyDue(query);
  const memory = isDue ? await measureCluster(query, epoch) : query.memory;
  const slotMs = Math.min(readNumber(memory, 'slotMs') ?? defaultSlotMs, maxSlotMs);
  const input = { chain, account, epoch, slotMs, memory, open, endpoint, isDue, loadAccounts };
  const hasDuties = status.status !== 'inactive';
  const checks = await runChecks({
    ...(hasDuties && {
      duties: () => checkDuties(endpoint, input),
      rewards: toSurveyCheck('rewards', input),
      proposals: toSurveyCheck('proposals', input),
      schedule: () => checkSchedule(endpoint, input, nowMs),
    }),
    balance: toSurveyCheck('balance', input),
    admission: toSurveyCheck('admission', input),
    upgrade: toSurveyCheck('upgrade', input),
    network: toSurveyCheck('network', input),
  });
  return { height: epoch.head, memory, checks: { status, ...withoutDuties, ...checks } };
};

export const solanaMonitor: ChainMonitor = { mainDuty: 'vote', readHealth, findValidator };
