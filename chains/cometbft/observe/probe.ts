import { logAndReturn, logFailure } from '../../../adapters/os/failure-log.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { DutyResult } from '../../../core/health/reading.ts';
import {
  advancedHead,
  noDutyDue,
  notInSet,
  unchangedHead,
  unobservable,
  probeFailed,
  type PreviousProbe,
  type ChainProbe,
  type ProbeMemory,
  type ProbeReading,
} from '../../interface/probe.ts';
import { noCache, type Endpoint } from '../../shared/rpc/round-cache.ts';
import { isWidelyMissed, type Commit } from '../protocol/commit.ts';
import { listDuties } from './duties.ts';
import { canScanHeaders, checkEvidence } from './evidence.ts';
import { followHead, forgetPace, getBlockMs, rememberPace, type Head } from './head.ts';
import { getIdentity } from '../protocol/identity.ts';
import { checkMembership } from './membership.ts';
import {
  lacksVoteFrom,
  parseAwaitedRound,
  parsePosition,
  type AwaitedRound,
  type Position,
} from '../protocol/round.ts';
import { readPlan, type UpgradePlan } from './sdk/upgrade.ts';
import { fetchCached, findSetMember, readCommit, readCommits, readStatus } from './vantage-rpc.ts';

/**
 * Probes CometBFT: does the head advance, and do the validator's signatures appear in the commits?
 */

/** Maximum number of commits read in one probe. Duty health counts those that it skips. */
const maxCommits = 5;
/** After this many blocks without a signature, a struggling network is no excuse. */
const maxExcusedBlocks = 10;

const readHead = async (config: MonitoredConfig, endpoint: Endpoint): Promise<number> =>
  (await readStatus(endpoint, getIdentity(config).chainId)).head;

/** Applying an upgrade deletes its plan, so this queries the state before the block. */
const findPlanAt = (endpoint: Endpoint, height: number): Promise<UpgradePlan | null> =>
  readPlan(endpoint, { at: height - 1 }).then(
    (plan) => (plan?.height === height ? plan : null),
    logAndReturn('Reading the upgrade plan', null),
  );

const readRound = (
  endpoint: Endpoint,
): Promise<{ position: Position; awaited: AwaitedRound | null }> =>
  fetchCached(endpoint, '/consensus_state', (value) => ({
    position: parsePosition(value),
    awaited: parseAwaitedRound(value),
  }));

/** A healthy round ends sooner than this, even as seen from a slow vantage. */
const minStuckMs = 5_000;
const maxStuckMs = 30_000;

/** On a slow chain, an ordinary pause between blocks is not worth two more requests. */
const getStuckCount = (blockMs: number): Record<string, number> => {
  const stuckMs = Math.min(maxStuckMs, Math.round(blockMs * 1.25));
  return stuckMs > minStuckMs ? { stuckMs } : {};
};

/**
 * If the round has other votes and lacks this validator's, the validator is failing. If the round
 * has its vote, it is waiting for others. Otherwise only the stall is reported.
 */
const observeRound = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  { result, memory }: ProbeReading,
  round: AwaitedRound,
): Promise<ProbeReading> => {
  const { address } = getIdentity(config);
  const head = round.duty.height - 1;
  const since = `The head has been at ${head} for ${Math.round(memory.stillMs / 1_000)} s`;
  if (!lacksVoteFrom(round, address)) {
    const message = `${since}; the round in progress has this validator's vote and waits for others.`;
    return { result: { ...result, waitsFor: 'others', sentence: message }, memory };
  }
  const power = await findSetMember(endpoint, head, address).then(
    (member) => member && (member.voting_power ?? 0),
    logAndReturn('Reading the validator set', null),
  );
  const decisive = power !== null && power > round.missingPower;
  if (!round.othersVote || power === null) return { result: { ...result, decisive }, memory };
  const message = `${since}: the round in progress waits for this validator's vote.`;
  const observation = 'failing';
  return {
    result: { ...result, observation, decisive, waitsFor: 'validator', sentence: message },
    memory: { ...memory, observation },
  };
};

/** A failed probe must not lose the evidence that is still to be read. */
const keepCounts = (reading: ProbeReading, previous: PreviousProbe | null): ProbeReading => {
  const counts = previous?.memory.counts;
  return counts
    ? { result: reading.result, memory: { ...reading.memory, counts: forgetPace(counts) } }
    : reading;
};

/** The head is not advancing. After a while, finds out why. */
const observeStalledHead = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe,
  head: number,
): Promise<ProbeReading> => {
  const unchanged = unchangedHead(previous, head, config.policy.haltAfterMs);
  const { result, memory } = unchanged;
  // A probe outside the fleet's rounds has little time, and no request budget.
  const stuckMs = (endpoint.cache !== noCache && memory.counts?.['stuckMs']) || minStuckMs;
  if (memory.stillMs < Math.min(stuckMs, config.policy.haltAfterMs)) return unchanged;
  const [round, plan] = await Promise.all([
    readRound(endpoint).catch(logAndReturn('Reading the consensus round', null)),
    findPlanAt(endpoint, head),
  ]);
  const height = round?.position.height ?? 0;
  if (result.observation === 'halted' && height > head + 1) {
    const message = `Its /status is stale: it shows ${head}, while its consensus is at ${height}.`;
    const stale = unobservable(message, previous);
    return {
      result: stale.result,
      memory: { ...keepCounts(stale, previous).memory, stillMs: memory.stillMs },
    };
  }
  // A vantage with the old binary has stored the upgrade's block, and never gets past committing it.
  const isRefused = height === head && round?.position.isCommitting === true;
  const stalled =
    round?.awaited?.duty.height === head + 1
      ? await observeRound(config, endpoint, unchanged, round.awaited)
      : unchanged;
  const named = plan && {
    upgradeName: plan.name,
    sentence: `${stalled.result.sentence} That is the height of the upgrade "${plan.name}".`,
  };
  return plan || isRefused
    ? { ...stalled, result: { ...stalled.result, upgrade: true, ...named } }
    : stalled;
};

/** A new member owed nothing before its first signature. */
const listOwedDuties = (
  commits: readonly Commit[],
  address: string,
  isNew: boolean,
): DutyResult[] => {
  const first = isNew ? commits.findIndex(({ signers }) => signers.has(address)) : 0;
  const duties: DutyResult[] = [];
  for (const commit of commits.slice(first)) duties.push(...listDuties(commit, address));
  return isNew && duties[0] ? duties.with(0, { ...duties[0], isFirst: true }) : duties;
};

const evaluateCommits = (
  commits: readonly Commit[],
  { head, lastSigned, hasSigned }: { head: number; lastSigned: number | null; hasSigned: boolean },
): ProbeReading => {
  if (hasSigned) return advancedHead(head, lastSigned, true, `Signed ${lastSigned}, head ${head}.`);
  const range = commits.length === 1 ? 'commit' : `commits ${head - commits.length} to`;
  const message = `No signature in ${range} ${head - 1}.`;
  const isRecent = lastSigned !== null && head - 1 - lastSigned < maxExcusedBlocks;
  return isRecent && commits.every(isWidelyMissed)
    ? noDutyDue(head, lastSigned, `${message} Over a third of the validators missed them too.`)
    : advancedHead(head, lastSigned, false, message);
};

/** One request for headers replaces this many for commits, at least. */
const minSkippedCommits = 2;

/**
 * A signature in the newest commit decides the verdict. Each vantage then only searches the headers
 * of the others for evidence, and duty health reads their votes later, from a single vantage.
 */
const readNewCommits = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  { from, to, memory }: { from: number; to: number; memory: ProbeMemory | undefined },
): Promise<readonly Commit[]> => {
  const maySkip = endpoint.cache !== noCache && config.vantages.length > 1;
  if (maySkip && to - from >= minSkippedCommits) {
    const newest = await readCommit(endpoint, to);
    const hasSigned = newest.signers.has(getIdentity(config).address);
    if (hasSigned && (await canScanHeaders(endpoint, memory, to))) return [newest];
  }
  return readCommits(endpoint, from, to);
};

const observeNewBlocks = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe | null,
  found: Head,
): Promise<ProbeReading> => {
  const { address } = getIdentity(config);
  const { head } = found;
  // The head's own commit holds only what this node has seen. The one below it is final.
  const from = Math.max(1, head - maxCommits, previous?.memory.head ?? head - 2);
  const memory = previous?.memory;
  const commits = await readNewCommits(config, endpoint, { from, to: head - 1, memory });
  const final = commits.at(-1);
  if (!final) return unobservable('The chain has no final block yet.', previous);
  const signed = commits.findLast(({ signers }) => signers.has(address))?.height;
  const lastSigned = signed ?? memory?.lastSigned ?? null;
  const hasSigned = signed !== undefined;
  const set = await checkMembership(config, endpoint, { final, memory, hasSigned });
  const evidence = await checkEvidence(config, endpoint, { commits, memory, inSet: set.inSet });
  const reading = set.inSet
    ? evaluateCommits(commits, { head, lastSigned, hasSigned })
    : notInSet(head, lastSigned, `${address} is not in the validator set.`);
  const duties = set.inSet ? listOwedDuties(commits, address, memory?.counts?.['inSet'] === 0) : [];
  const advance = { head: found, commits, memory };
  const counts = {
    ...getStuckCount(getBlockMs(advance)),
    ...rememberPace(config, endpoint, advance),
    ...set.counts,
    ...evidence.counts,
  };
  const sentence = reading.result.sentence + evidence.note;
  const hasSkipped = reading.result.observation === 'failing' && from > (memory?.head ?? from);
  const stopped = hasSkipped && { stopped: { from: (lastSigned ?? 0) + 1, to: from } };
  return {
    result: { duties, ...reading.result, sentence, ...stopped, ...evidence.found },
    memory: Object.keys(counts).length > 0 ? { counts, ...reading.memory } : reading.memory,
  };
};

export const cometbftProbe: ChainProbe = {
  observe: async (config, endpoint, previous) => {
    try {
      const found = await followHead(config, endpoint, previous);
      const previousHead = previous?.memory.head ?? null;
      return previous !== null && previousHead !== null && found.head <= previousHead
        ? await observeStalledHead(config, endpoint, previous, previousHead)
        : await observeNewBlocks(config, endpoint, previous, found);
    } catch (error) {
      return keepCounts(probeFailed(error, previous), previous);
    }
  },
  findSignature: async (config, endpoint, above) => {
    try {
      const head = await readHead(config, endpoint);
      const { address } = getIdentity(config);
      for (let height = Math.max(above + 1, head - maxCommits + 1); height <= head; height += 1) {
        if ((await readCommit(endpoint, height)).signers.has(address)) {
          return { signed: true, head, whole: true };
        }
      }
      return { signed: false, head, whole: head <= above + maxCommits };
    } catch (error) {
      logFailure('Searching for a signature', error);
      return { signed: false, head: null, whole: false };
    }
  },
  findAwaitedDuty: async (config, endpoint) => {
    try {
      const [head, { awaited: round }] = await Promise.all([
        readHead(config, endpoint),
        readRound(endpoint),
      ]);
      const lacksVote =
        round !== null && round.othersVote && lacksVoteFrom(round, getIdentity(config).address);
      const owesVote =
        lacksVote &&
        round.duty.height === head + 1 &&
        (await findSetMember(endpoint, head, getIdentity(config).address)) !== null;
      return owesVote ? round.duty : null;
    } catch (error) {
      logFailure('Reading the awaited duty', error);
      return null;
    }
  },
  isUpgradeHeight: async (endpoint, height) => (await findPlanAt(endpoint, height)) !== null,
  getHead: (config, endpoint) =>
    readHead(config, endpoint).catch(logAndReturn('Reading the head', null)),
};
