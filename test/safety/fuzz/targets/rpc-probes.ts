import type { PreviousProbe } from '../../../../chains/queries/index.ts';
import {
  paraValidatorIndices,
  sessionValidators,
} from '../../../../chains/polkadot/protocol/storage.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import { durationMs } from '../../../../core/safety/time.ts';
import { makeConfig } from '../../../support/core.ts';
import { mutate, mutateText, noise } from '../mutate.ts';
import { chains, stubFetch, restoreFetch } from '../replies.ts';
import { ensure, target } from '../target.ts';

/**
 * Fuzzes the responses of Solana, NEAR and Polkadot endpoints. A probe must never throw, or report
 * a signature that they do not show.
 */

interface Input {
  readonly kind: 'solana' | 'near' | 'polkadot';
  /** Results by method or storage key, as text. */
  readonly replies: Readonly<Record<string, string>>;
  readonly before: PreviousProbe | null;
}

const vote = '3ZT31jkAGhUaw8jsy4bTknwBMP8i4Eueh52By4zXcsVw';
const identity = 'B97CCUW3AEZFGy6uUg6zUdnNYvnVq5VG8PUtb2HayTDD';
const genesisHash = '5eykt4UsFv8P8NJdTREpY1vzqKqZKvdpKuc147dw2N9d';
const account = 'amber.poolv1.near';
const hash = `0x${'ab'.repeat(32)}`;
const configs: Readonly<Record<Input['kind'], ValidatorConfig>> = {
  solana: {
    ...makeConfig(),
    chain: { kind: 'solana', genesisHash, voteAccount: vote, identity, minBalanceLamports: 1 },
  },
  near: { ...makeConfig(), chain: { kind: 'near', chainId: 'mainnet', accountId: account } },
  polkadot: {
    ...makeConfig(),
    chain: {
      kind: 'polkadot',
      genesisHash: hash,
      stash: `0x${'11'.repeat(32)}`,
      mode: 'distinct-keys',
      patience: 8,
    },
  },
};
const never = new AbortController().signal;

const solana = (head: number, lastVote: number): Record<string, unknown> => ({
  getGenesisHash: genesisHash,
  getHealth: 'ok',
  getSlot: head,
  getBalance: { value: 5 },
  getEpochInfo: { absoluteSlot: head, slotIndex: 50, slotsInEpoch: 432_000 },
  getLeaderSchedule: { [identity]: [10, 11, 12, 13, 400] },
  getVoteAccounts: {
    current: [
      {
        votePubkey: vote,
        nodePubkey: identity,
        activatedStake: 42,
        lastVote,
        epochCredits: [[2, 192, 64]],
      },
    ],
    delinquent: [],
  },
});
const near = (head: number, produced: number): Record<string, unknown> => ({
  status: { chain_id: 'mainnet', sync_info: { latest_block_height: head, syncing: false } },
  validators: {
    current_validators: [
      { account_id: account, num_produced_blocks: produced, num_expected_blocks: 9 },
    ],
    epoch_start_height: 1,
    prev_epoch_kickout: [
      { account_id: 'other.near', reason: { NotEnoughBlocks: { produced: 1, expected: 9 } } },
    ],
  },
  maintenance_windows: [[head + 5, head + 400]],
  block: { author: account, header: { height: head }, chunks: [] },
});

/** Every block is the same. Ours is the second of two validators, and the first in bitfields. */
const polkadot = (head: number): Record<string, unknown> => ({
  chain_getBlockHash: hash,
  system_health: { peers: 5, isSyncing: false, shouldHavePeers: true },
  chain_getFinalizedHead: hash,
  chain_getHeader: {
    number: `0x${head.toString(16)}`,
    parentHash: hash,
    digest: { logs: [`0x064241424534020${head % 2}0000000100000000000000`] },
  },
  chain_getBlock: { block: { extrinsics: [`0xb90205360004080100000000${'5a'.repeat(164)}`] } },
  [sessionValidators]: `0x08${'22'.repeat(32)}${'11'.repeat(32)}`,
  [paraValidatorIndices]: '0x080100000000000000',
});

/** Every whole number in the text under this key. */
const findNumbers = (text: string | undefined, name: string): number[] =>
  [...(text ?? '').matchAll(new RegExp(`"${name}"\\s*:\\s*(\\d+)`, 'g'))].map(([, digits]) =>
    Number(digits),
  );

/** The only evidence that the validator is signing. */
const mayBeSigning = ({ kind, replies }: Input): boolean => {
  if (kind === 'near') return (replies['validators'] ?? '').includes(account);
  if (kind === 'polkadot') {
    return (
      (replies[sessionValidators] ?? '').includes('11'.repeat(32)) &&
      ((replies['chain_getHeader'] ?? '').includes('42414245') ||
        /0x[0-9a-f]{144}/i.test(replies['chain_getBlock'] ?? ''))
    );
  }
  return (
    (replies['getVoteAccounts'] ?? '').includes(vote) &&
    findNumbers(replies['getVoteAccounts'], 'lastVote').length > 0
  );
};

export const rpcProbes = target<Input>({
  name: 'rpc-probes',
  about: 'chains/shared/rpc/rpc.ts, the probes of chains/{solana,near,polkadot}',
  make: (random, valid) => {
    const kind = random.pick(['solana', 'near', 'polkadot'] as const);
    const head = random.pick([random.between(100, 200), random.between(100, 1e9)]);
    const made = {
      solana: () => solana(head, head - random.below(40)),
      near: () => near(head, random.below(10)),
      polkadot: () => polkadot(head),
    };
    const validReplies = made[kind]();
    const text = (value: unknown): string => {
      if (valid || random.once(2)) return JSON.stringify(value);
      if (random.once(10)) return noise(random);
      const changed = JSON.stringify(mutate(random, value)) ?? 'undefined';
      return random.once(3) ? mutateText(random, changed) : changed;
    };
    const replies = Object.fromEntries(
      Object.entries(validReplies).map(([method, value]) => [method, text(value)]),
    );
    const memory = {
      head: head - random.between(1, 20),
      lastSigned: head - 30,
      stillMs: 0,
      observation: 'signing' as const,
    };
    return { kind, replies, before: valid || random.once(2) ? null : { agoMs: 5_000, memory } };
  },
  run: async (input) => {
    stubFetch((_, body) => {
      const { id, method, params } = JSON.parse(body) as {
        id: string;
        method: string;
        params: unknown[];
      };
      const name = method === 'state_getStorage' ? String(params[0]) : method;
      return {
        status: 200,
        body: `{"jsonrpc":"2.0","id":${JSON.stringify(id)},"result":${input.replies[name] ?? 'null'}}`,
      };
    });
    const config = configs[input.kind];
    const { result, memory } = await chains.probe(config, 'east', input.before, never);
    ensure(result.sentence.length <= 300, 'the message is too long');
    ensure(
      memory.observation === result.observation && memory.stillMs >= 0,
      'the probe’s memory disagrees with its result',
    );
    // Between two blocks, the previous observation is kept.
    const still =
      input.before !== null &&
      result.head !== null &&
      result.head <= (input.before.memory.head ?? 0);
    ensure(
      result.observation !== 'signing' || still || mayBeSigning(input),
      'signing that nothing shows',
    );
    ensure(result.head === null || Number.isSafeInteger(result.head), 'an invalid head');
    const landed = await chains.findSignature(config, 'east', 3, never);
    ensure(!landed.signed || landed.head !== null, 'a signature without a head');
    const head = await chains.getHead(config, never);
    ensure(head === null || Number.isSafeInteger(head), 'an invalid head');
    const quietMs = await chains.getQuietDelay(config, durationMs(600_000), never);
    ensure(
      quietMs === null || (quietMs >= 0 && quietMs <= 600_000),
      `a quiet time in ${quietMs} ms`,
    );
    return result.observation === 'unobservable' && !result.noDuty ? 'refused' : 'accepted';
  },
  close: restoreFetch,
});
