import { createHash } from 'node:crypto';
import * as z from 'zod';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';
import type { MonitoredConfig } from '../../core/config/config.ts';
import { parseJsonResponse, joinUrl } from '../http.ts';
import {
  advancedHead,
  unchangedHead,
  unobservable,
  probeFailed,
  type PreviousProbe,
  type ChainProbe,
  type ProbeReading,
} from '../probe.ts';
import type { Endpoint } from '../round-cache.ts';
import { parseCommit, type Commit } from './commit.ts';
import { parseConfig } from './config.ts';
import { digits, rpcReply, syncInfo } from './reply.ts';
import {
  lacksVoteFrom,
  parseAwaitedRound,
  parsePosition,
  type AwaitedRound,
  type Position,
} from './round.ts';
import { getPlanPath, parsePlanHeight } from './upgrade-plan.ts';

/**
 * Probes CometBFT: does the head advance, and do the validator's signatures appear in the commits?
 */

const status = rpcReply({ sync_info: syncInfo, node_info: z.object({ network: z.string() }) });
const address = z.string().max(100);
const culprits = z.array(z.looseObject({ address })).max(10_000).nullish();
const evidenceItem = z.looseObject({
  value: z.looseObject({
    vote_a: z.looseObject({ validator_address: address }).optional(),
    byzantine_validators: culprits,
    /** The field's name before 1.0. */
    ByzantineValidators: culprits,
  }),
});
const block = rpcReply({
  block: z.object({ evidence: z.object({ evidence: z.array(evidenceItem).max(1_000).nullish() }) }),
});
const validators = rpcReply({
  validators: z
    .array(z.object({ address: z.string(), voting_power: z.coerce.number().optional() }))
    .max(100),
  total: digits,
});

/** Maximum number of commits read in one probe. */
const maxCommits = 5;
const maxValidatorPages = 10;

/** Upper-case hex of the first 20 bytes of the key's SHA-256. */
export const toAddress = (publicKey: string): string =>
  createHash('sha256')
    .update(Buffer.from(publicKey, 'base64'))
    .digest('hex')
    .slice(0, 40)
    .toUpperCase();

const getIdentity = (config: MonitoredConfig): { chainId: string; address: string } => {
  const { chainId, publicKey } = parseConfig(config.chain);
  return { chainId, address: toAddress(publicKey) };
};

/** Behind a load balancer, a request may reach a node that lacks the height and returns 500. */
const maxAttempts = 5;

const fetchWithRetry = async (
  { url, signal, request }: Endpoint,
  path: string,
): Promise<unknown> => {
  for (let attempt = 1; ; attempt += 1) {
    const reply = await request(joinUrl(url, path), {}, signal);
    if (reply.status !== 500 || !path.includes('height=') || attempt === maxAttempts) {
      return parseJsonResponse(reply);
    }
  }
};

/**
 * Fetches and parses once per vantage and round, because all validators of a chain read the same
 * blocks.
 */
const fetchCached = <T>(
  endpoint: Endpoint,
  path: string,
  read: (value: unknown) => T,
): Promise<T> => endpoint.cache.once(path, async () => read(await fetchWithRetry(endpoint, path)));

const readHead = async (config: MonitoredConfig, endpoint: Endpoint): Promise<number> => {
  const { sync_info: sync, node_info: node } = await fetchCached(endpoint, '/status', (value) =>
    status.parse(value),
  );
  if (node.network !== getIdentity(config).chainId)
    throw new Error(`it is on chain ${node.network}`);
  if (sync.catching_up) throw new Error('it is catching up');
  return sync.latest_block_height;
};

const readCommit = (endpoint: Endpoint, height: number): Promise<Commit> =>
  fetchCached(endpoint, `/commit?height=${height}`, (value) => parseCommit(value, height));

/** The validators that the block's evidence names. */
const parseOffenders = (value: unknown): ReadonlySet<string> => {
  const { evidence } = block.parse(value).block.evidence;
  const offenders = (evidence ?? []).flatMap(
    ({ value: { vote_a: vote, byzantine_validators: byzantine, ByzantineValidators } }) => [
      ...(vote === undefined ? [] : [vote.validator_address]),
      ...(byzantine ?? ByzantineValidators ?? []).map((validator) => validator.address),
    ],
  );
  return new Set(offenders);
};

/**
 * Describes the block's evidence of a double signature by this validator. Unreadable evidence is
 * assumed to be against it.
 */
const findSlashing = async (
  endpoint: Endpoint,
  height: number,
  ownAddress: string,
): Promise<string | undefined> => {
  try {
    const offenders = await fetchCached(endpoint, `/block?height=${height}`, parseOffenders);
    return offenders.has(ownAddress)
      ? `Block ${height} holds evidence that ${ownAddress} signed twice.`
      : undefined;
  } catch (error) {
    logFailure('Reading the evidence in a block', error);
    return `Block ${height} holds evidence of a double signature, and whose could not be read.`;
  }
};

const scanCommits = async (
  endpoint: Endpoint,
  { from, final, address: ownAddress }: { from: number; final: number; address: string },
): Promise<{ lastSigned: number | null; slashed: string | undefined }> => {
  let lastSigned: number | null = null;
  let slashed: string | undefined;
  for (let height = from; height <= final; height += 1) {
    const { signers, evidence } = await readCommit(endpoint, height);
    if (evidence) slashed ??= await findSlashing(endpoint, height, ownAddress);
    if (signers.has(ownAddress)) lastSigned = height;
  }
  return { lastSigned, slashed };
};

/** The validator's voting power at this height, or null if it is not in the set. */
const readPower = async (
  endpoint: Endpoint,
  height: number,
  address: string,
): Promise<number | null> => {
  for (let page = 1, listed = 0; page <= maxValidatorPages; page += 1) {
    const { powers, count, total } = await fetchCached(
      endpoint,
      `/validators?height=${height}&page=${page}&per_page=100`,
      (value) => {
        const result = validators.parse(value);
        return {
          powers: new Map(
            result.validators.map((entry) => [entry.address, entry.voting_power ?? 0]),
          ),
          count: result.validators.length,
          total: result.total,
        };
      },
    );
    const power = powers.get(address);
    if (power !== undefined) return power;
    listed += count;
    if (listed >= total || count === 0) return null;
  }
  return null;
};

const isInValidatorSet = async (
  endpoint: Endpoint,
  height: number,
  address: string,
): Promise<boolean> => (await readPower(endpoint, height, address)) !== null;

const isPlannedUpgrade = (endpoint: Endpoint, height: number): Promise<boolean> =>
  fetchCached(endpoint, getPlanPath(height), parsePlanHeight).then(
    (planned) => planned === height,
    logAndReturn('Reading the upgrade plan', false),
  );

const readRound = (
  endpoint: Endpoint,
): Promise<{ position: Position; awaited: AwaitedRound | null }> =>
  fetchCached(endpoint, '/consensus_state', (value) => ({
    position: parsePosition(value),
    awaited: parseAwaitedRound(value),
  }));

/** A healthy round ends sooner than this, even as seen from a slow vantage. */
const stuckMs = 5_000;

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
  const since = `The head stands at ${head} since ${Math.round(memory.stillMs / 1_000)} s`;
  if (!lacksVoteFrom(round, address)) {
    const message = `${since}; the round in progress has this validator's vote and waits for others.`;
    return { result: { ...result, waitsFor: 'others', sentence: message }, memory };
  }
  const power = await readPower(endpoint, head, address).catch(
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

/** The head is not advancing. After a while, finds out why. */
const observeStalledHead = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
  previous: PreviousProbe,
  head: number,
): Promise<ProbeReading> => {
  const unchanged = unchangedHead(previous, head, config.policy.haltAfterMs);
  const { result, memory } = unchanged;
  if (memory.stillMs < Math.min(stuckMs, config.policy.haltAfterMs)) return unchanged;
  const [round, isPlanned] = await Promise.all([
    readRound(endpoint).catch(logAndReturn('Reading the consensus round', null)),
    isPlannedUpgrade(endpoint, head),
  ]);
  const height = round?.position.height ?? 0;
  if (result.observation === 'halted' && height > head + 1) {
    const message = `Its /status is stale: it shows ${head}, while its consensus is at ${height}.`;
    const stale = unobservable(message, previous);
    return { result: stale.result, memory: { ...stale.memory, stillMs: memory.stillMs } };
  }
  // A vantage with the old binary has stored the upgrade's block, and never gets past committing it.
  const isRefused = height === head && round?.position.isCommitting === true;
  const stalled =
    isPlanned || isRefused ? { result: { ...result, upgrade: true }, memory } : unchanged;
  return round?.awaited?.duty.height === head + 1
    ? observeRound(config, endpoint, stalled, round.awaited)
    : stalled;
};

export const cometbftProbe: ChainProbe = {
  observe: async (config, endpoint, previous) => {
    try {
      const { address } = getIdentity(config);
      const head = await readHead(config, endpoint);
      // The head's own commit holds only what this node has seen. The one below it is final.
      const final = head - 1;
      const previousHead = previous?.memory.head ?? null;
      if (previous !== null && previousHead !== null && head <= previousHead) {
        return await observeStalledHead(config, endpoint, previous, previousHead);
      }
      const from = Math.max(
        1,
        final - maxCommits + 1,
        previousHead === null ? final - 1 : previousHead,
      );
      const scan = await scanCommits(endpoint, { from, final, address });
      const lastSigned = scan.lastSigned ?? previous?.memory.lastSigned ?? null;
      const withSlashing = (reading: ProbeReading): ProbeReading =>
        scan.slashed === undefined
          ? reading
          : { ...reading, result: { ...reading.result, slashed: scan.slashed } };
      if (scan.lastSigned !== null) {
        return withSlashing(
          advancedHead(head, lastSigned, true, `Signed ${scan.lastSigned}, head ${head}.`),
        );
      }
      if (from > final) return unobservable('The chain has just begun.', previous);
      if (!(await isInValidatorSet(endpoint, final, address))) {
        return withSlashing(unobservable(`${address} is not in the validator set.`, previous));
      }
      return withSlashing(
        advancedHead(head, lastSigned, false, `No signature in commits ${from} to ${final}.`),
      );
    } catch (error) {
      return probeFailed(error, previous);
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
        (await isInValidatorSet(endpoint, head, getIdentity(config).address));
      return owesVote ? round.duty : null;
    } catch (error) {
      logFailure('Reading the awaited duty', error);
      return null;
    }
  },
  isUpgradeHeight: isPlannedUpgrade,
  getHead: (config, endpoint) =>
    readHead(config, endpoint).catch(logAndReturn('Reading the head', null)),
};
