import * as z from 'zod';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { createRpc } from '../../shared/rpc/rpc.ts';

/** NEAR's validator set, with each member's work in this epoch. One response covers every pool. */

export const producedKinds = ['block', 'chunk'] as const;
export const workKinds = [...producedKinds, 'endorsement'] as const;
export type WorkKind = (typeof workKinds)[number];

export interface Tally {
  readonly produced: number;
  readonly expected: number;
}

const count = z.number().int().min(0).max(Number.MAX_SAFE_INTEGER);

const validator = z.object({
  account_id: z.string(),
  is_slashed: z.boolean().prefault(false),
  stake: z
    .string()
    .regex(/^\d{1,40}$/)
    .prefault('0'),
  num_produced_blocks: count,
  num_expected_blocks: count,
  num_produced_chunks: count.prefault(0),
  num_expected_chunks: count.prefault(0),
  num_produced_endorsements: count.prefault(0),
  num_expected_endorsements: count.prefault(0),
});
const kickout = z.object({
  account_id: z.string(),
  reason: z.union([z.string().max(100), z.record(z.string().max(100), z.unknown())]),
});
const accounts = z.array(z.object({ account_id: z.string() })).max(10_000);
const response = z.object({
  current_validators: z.array(validator).min(1).max(10_000),
  next_validators: accounts.optional(),
  current_proposals: accounts.prefault([]),
  epoch_height: count.prefault(0),
  epoch_start_height: count,
  prev_epoch_kickout: z.array(kickout).max(10_000).prefault([]),
});

export interface Member {
  readonly account: string;
  /** In yoctoNEAR, rounded. */
  readonly stake: number;
  readonly slashed: boolean;
  readonly work: Readonly<Record<WorkKind, Tally>>;
}

export interface Kickout {
  readonly account: string;
  /** nearcore's name, such as `NotEnoughBlocks`. */
  readonly reason: string;
  readonly details: unknown;
}

export interface ValidatorSet {
  readonly epoch: number;
  readonly epochStart: number;
  readonly current: readonly Member[];
  /** The work of all current validators. */
  readonly total: Member['work'];
  /** Undefined if the endpoint leaves it out. */
  readonly next: readonly string[] | undefined;
  /** Accounts that have staked or pinged in this epoch, for a seat in the one after the next. */
  readonly proposals: readonly string[];
  /** Decided when the last epoch ended. They keep their seats until this one ends. */
  readonly kickouts: readonly Kickout[];
}

export const sumTallies = (tallies: readonly Tally[]): Tally => ({
  produced: tallies.reduce((sum, { produced }) => sum + produced, 0),
  expected: tallies.reduce((sum, { expected }) => sum + expected, 0),
});

const toMember = (entry: z.infer<typeof validator>): Member => ({
  account: entry.account_id,
  stake: Number(entry.stake),
  slashed: entry.is_slashed,
  work: {
    block: { produced: entry.num_produced_blocks, expected: entry.num_expected_blocks },
    chunk: { produced: entry.num_produced_chunks, expected: entry.num_expected_chunks },
    endorsement: {
      produced: entry.num_produced_endorsements,
      expected: entry.num_expected_endorsements,
    },
  },
});

const toKickout = ({ account_id: account, reason }: z.infer<typeof kickout>): Kickout => {
  if (typeof reason === 'string') return { account, reason, details: null };
  const [name = ''] = Object.keys(reason);
  return { account, reason: name, details: reason[name] };
};

const cacheKey = 'validator set';

/** Whether this round has already asked for the set, which then costs nothing more. */
export const hasValidatorSet = ({ cache }: Endpoint): boolean => cache.has(cacheKey);

/** The validators of a round share the parsed response, which is about 350 kB on mainnet. */
export const fetchValidatorSet = ({
  url,
  signal,
  cache,
  request,
}: Endpoint): Promise<ValidatorSet> =>
  cache.once(cacheKey, async () => {
    const reply = response.parse(
      await createRpc(request)(url, { method: 'validators', params: [null] }, signal),
    );
    const current = reply.current_validators.map(toMember);
    const sum = (kind: WorkKind): Tally => sumTallies(current.map(({ work }) => work[kind]));
    return {
      epoch: reply.epoch_height,
      epochStart: reply.epoch_start_height,
      current,
      total: { block: sum('block'), chunk: sum('chunk'), endorsement: sum('endorsement') },
      next: reply.next_validators?.map((entry) => entry.account_id),
      proposals: reply.current_proposals.map((entry) => entry.account_id),
      kickouts: reply.prev_epoch_kickout.map(toKickout),
    };
  });

/** @throws Error if the set names the account more than once. */
export const findMember = ({ current }: ValidatorSet, account: string): Member | undefined => {
  const matches = current.filter((member) => member.account === account);
  if (matches.length > 1) throw new Error(`${account} is listed ${matches.length} times`);
  return matches[0];
};

export const findKickout = ({ kickouts }: ValidatorSet, account: string): Kickout | undefined =>
  kickouts.find((entry) => entry.account === account);

/** nearcore calls the reason `_UnusedSlashed` while slashing is off, and may keep that name. */
export const isSlashing = (reason = ''): boolean => /^(_Unused)?Slashed$/.test(reason);

export const getStakeShare = (set: ValidatorSet, account: string): number =>
  (findMember(set, account)?.stake ?? 0) / set.current.reduce((sum, { stake }) => sum + stake, 0);

/** Leaves out the account itself, whose own outage says nothing about the network. */
export const sumOthers = (
  set: ValidatorSet,
  account: string,
  kinds: readonly WorkKind[],
): Tally => {
  const work = findMember(set, account)?.work;
  const all = sumTallies(kinds.map((kind) => set.total[kind]));
  const own = sumTallies(work ? kinds.map((kind) => work[kind]) : []);
  return { produced: all.produced - own.produced, expected: all.expected - own.expected };
};

/** The network is sick if the others miss this share of their work. */
export const sickNetworkShare = 0.15;
