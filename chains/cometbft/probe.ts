import { createHash } from 'node:crypto';
import * as z from 'zod';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { jsonOf, pathOf, request } from '../http.ts';
import {
  moved,
  stillHead,
  unobservable,
  type Before,
  type ChainProbe,
  type ProbeReading,
} from '../probe.ts';
import { atOf, type At } from '../round-cache.ts';
import { commitIn, type Commit } from './commit.ts';
import { configOf } from './config.ts';
import { digits, replyOf, syncInfo } from './reply.ts';
import { lacksVoteOf, waitingIn } from './round.ts';

/**
 * CometBFT from outside: does the head move, and do the validator's own signatures land in the
 * commits?
 */

const status = replyOf({ sync_info: syncInfo, node_info: z.object({ network: z.string() }) });
const address = z.string().max(100);
const culprits = z.array(z.looseObject({ address })).max(10_000).nullish();
const evidenceOf = z.looseObject({
  value: z.looseObject({
    vote_a: z.looseObject({ validator_address: address }).optional(),
    byzantine_validators: culprits,
    /** Its name before 1.0. */
    ByzantineValidators: culprits,
  }),
});
const block = replyOf({
  block: z.object({ evidence: z.object({ evidence: z.array(evidenceOf).max(1_000).nullish() }) }),
});
const validators = replyOf({
  validators: z.array(z.object({ address: z.string() })).max(100),
  total: digits,
});

/** Most commits looked at in one look. */
const maxCommits = 5;
const maxValidatorPages = 10;

/** Upper-case hex of the first 20 bytes of the key's SHA-256. */
export const addressOf = (publicKey: string): string =>
  createHash('sha256')
    .update(Buffer.from(publicKey, 'base64'))
    .digest('hex')
    .slice(0, 40)
    .toUpperCase();

const chainOf = (config: ValidatorConfig): { chainId: string; address: string } => {
  const { chainId, publicKey } = configOf(config.chain);
  return { chainId, address: addressOf(publicKey) };
};

/** Behind a balancer, the next question may reach a node that lacks the height, and says 500. */
const mostTries = 5;

const fromAnyNode = async ({ url, signal }: At, path: string): Promise<unknown> => {
  for (let tries = 1; ; tries += 1) {
    const reply = await request(pathOf(url, path), {}, signal);
    if (reply.status !== 500 || !path.includes('height=') || tries === mostTries) {
      return jsonOf(reply);
    }
  }
};

/**
 * Parsed, and asked once of each place in a round: all validators of a chain look at the same
 * blocks.
 */
const told = <T>(at: At, path: string, read: (value: unknown) => T): Promise<T> =>
  at.answers.once(path, async () => read(await fromAnyNode(at, path)));

const readHead = async (config: ValidatorConfig, at: At): Promise<number> => {
  const { sync_info: sync, node_info: node } = await told(at, '/status', (value) =>
    status.parse(value),
  );
  if (node.network !== chainOf(config).chainId) throw new Error(`it is on chain ${node.network}`);
  if (sync.catching_up) throw new Error('it is catching up');
  return sync.latest_block_height;
};

const commitAt = (at: At, height: number): Promise<Commit> =>
  told(at, `/commit?height=${height}`, (value) => commitIn(value, height));

/** Whom the block's evidence names. */
const namedIn = (value: unknown): ReadonlySet<string> => {
  const { evidence } = block.parse(value).block.evidence;
  const named = (evidence ?? []).flatMap(
    ({ value: { vote_a: vote, byzantine_validators: byzantine, ByzantineValidators } }) => [
      ...(vote === undefined ? [] : [vote.validator_address]),
      ...(byzantine ?? ByzantineValidators ?? []).map((one) => one.address),
    ],
  );
  return new Set(named);
};

/**
 * What the block says of a double signature of this validator. Evidence that cannot be read may be
 * of it.
 */
const slashedAt = async (at: At, height: number, own: string): Promise<string | undefined> => {
  try {
    const named = await told(at, `/block?height=${height}`, namedIn);
    return named.has(own) ? `Block ${height} holds evidence that ${own} signed twice.` : undefined;
  } catch {
    return `Block ${height} holds evidence of a double signature, and whose could not be read.`;
  }
};

const commitsOf = async (
  at: At,
  { from, final, address: own }: { from: number; final: number; address: string },
): Promise<{ lastSigned: number | null; slashed: string | undefined }> => {
  let lastSigned: number | null = null;
  let slashed: string | undefined;
  for (let height = from; height <= final; height += 1) {
    const { signers, evidence } = await commitAt(at, height);
    if (evidence) slashed ??= await slashedAt(at, height, own);
    if (signers.has(own)) lastSigned = height;
  }
  return { lastSigned, slashed };
};

const inValidatorSet = async (at: At, height: number, address: string): Promise<boolean> => {
  for (let page = 1, seen = 0; page <= maxValidatorPages; page += 1) {
    const { addresses, count, total } = await told(
      at,
      `/validators?height=${height}&page=${page}&per_page=100`,
      (value) => {
        const result = validators.parse(value);
        return {
          addresses: new Set(result.validators.map((one) => one.address)),
          count: result.validators.length,
          total: result.total,
        };
      },
    );
    if (addresses.has(address)) return true;
    seen += count;
    if (seen >= total || count === 0) return false;
  }
  return false;
};

/** A round whose votes are under way ends sooner, also where a vantage is slow. */
const stuckMs = 5_000;

/**
 * The head stands. A round that has the votes of others and waits for this validator's shows that
 * it does not sign; one that has its vote waits for others. Where neither can be told, the chain
 * stands still, and that is all.
 */
const standing = async (
  config: ValidatorConfig,
  at: At,
  before: Before,
  head: number,
): Promise<ProbeReading> => {
  const still = stillHead(before, head, config.policy.haltAfterMs);
  const { stillMs } = still.memory;
  if (stillMs < Math.min(stuckMs, config.policy.haltAfterMs)) return still;
  const waiting = await told(at, '/consensus_state', waitingIn).catch(() => null);
  if (waiting?.duty.height !== head + 1) return still;
  const since = `The head stands at ${head} since ${Math.round(stillMs / 1_000)} s`;
  if (!lacksVoteOf(waiting, chainOf(config).address)) {
    const sentence = `${since}; the round in progress has this validator's vote and waits for others.`;
    return { ...still, result: { ...still.result, waitsFor: 'others', sentence } };
  }
  if (
    !waiting.othersVote ||
    !(await inValidatorSet(at, head, chainOf(config).address).catch(() => false))
  ) {
    return still;
  }
  const sentence = `${since}: the round in progress waits for this validator's vote.`;
  const observation = 'failing';
  return {
    result: { ...still.result, observation, waitsFor: 'validator', sentence },
    memory: { ...still.memory, observation },
  };
};

export const cometbftProbe: ChainProbe = {
  look: async (config, at, before) => {
    try {
      const { address } = chainOf(config);
      const head = await readHead(config, at);
      // The commit of the head itself is only what this node has seen; the one below is final.
      const final = head - 1;
      const known = before?.memory.head ?? null;
      if (before !== null && known !== null && head <= known) {
        return await standing(config, at, before, known);
      }
      const from = Math.max(1, final - maxCommits + 1, known === null ? final - 1 : known);
      const seen = await commitsOf(at, { from, final, address });
      const lastSigned = seen.lastSigned ?? before?.memory.lastSigned ?? null;
      const told = (found: ProbeReading): ProbeReading =>
        seen.slashed === undefined
          ? found
          : { ...found, result: { ...found.result, slashed: seen.slashed } };
      if (seen.lastSigned !== null) {
        return told(moved(head, lastSigned, true, `Signed ${seen.lastSigned}, head ${head}.`));
      }
      if (from > final) return unobservable('The chain has just begun.', before);
      if (!(await inValidatorSet(at, final, address))) {
        return told(unobservable(`${address} is not in the validator set.`, before));
      }
      return told(moved(head, lastSigned, false, `No signature in commits ${from} to ${final}.`));
    } catch (error) {
      return unobservable(
        `${(error as Error).name}: ${(error as Error).message.slice(0, 200)}`,
        before,
      );
    }
  },
  landed: async (config, url, above, signal) => {
    try {
      const at = atOf(url, signal);
      const head = await readHead(config, at);
      const { address } = chainOf(config);
      for (let height = Math.max(above + 1, head - maxCommits + 1); height <= head; height += 1) {
        if ((await commitAt(at, height)).signers.has(address)) {
          return { signed: true, head, whole: true };
        }
      }
      return { signed: false, head, whole: head <= above + maxCommits };
    } catch {
      return { signed: false, head: null, whole: false };
    }
  },
  awaited: async (config, url, signal) => {
    try {
      const at = atOf(url, signal);
      const [head, waiting] = await Promise.all([
        readHead(config, at),
        told(at, '/consensus_state', waitingIn),
      ]);
      const lacks =
        waiting !== null && waiting.othersVote && lacksVoteOf(waiting, chainOf(config).address);
      const owes =
        lacks &&
        waiting.duty.height === head + 1 &&
        (await inValidatorSet(at, head, chainOf(config).address));
      return owes ? waiting.duty : null;
    } catch {
      return null;
    }
  },
  head: (config, url, signal) => readHead(config, atOf(url, signal)).catch(() => null),
};
