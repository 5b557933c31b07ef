import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import {
  validatorStatuses,
  type Condition,
  type Conditions,
  type ValidatorStatus,
} from '../../../core/health/reading.ts';
import { formatUtc } from '../../../core/safety/time.ts';
import { formatPercent } from '../../../core/view/format.ts';
import type { HealthQuery } from '../../monitor.ts';
import type { Commit } from '../commit.ts';
import { getIdentity } from '../identity.ts';
import type { SigningInfo } from '../sdk/slashing.ts';
import { readStakingSet, type StakingSet, type StakingValidator } from '../sdk/staking.ts';
import { findSetMember } from '../vantage-rpc.ts';
import type { ChainFacts } from './chain-facts.ts';
import type { Findings } from './findings.ts';

/** Whether the validator is in the active set, why not, and how safe its seat is. */

/** Near the edge: in the last part of a full set, with little more stake than the last seat. */
const edge = { raise: { rank: 0.9, lead: 0.1 }, clear: { rank: 0.85, lead: 0.15 } };
/** A node behind a load balancer may lag. Beyond this, its state is too old to report. */
export const maxStateLagBlocks = 30;

export interface SetStatus extends Findings {
  readonly status: ValidatorStatus;
}

interface SetQuery {
  readonly facts: ChainFacts;
  readonly final: Commit;
  readonly info: SigningInfo | undefined;
}

const none: Conditions = { Tombstoned: null, Jailed: null, NotInSet: null, NearSetEdge: null };

const tombstoned: SetStatus = {
  status: 'tombstoned',
  summary: 'signed twice',
  conditions: {
    // An open `Jailed` stays open: the validator will never be unjailed.
    NotInSet: null,
    NearSetEdge: null,
    Tombstoned: {
      severity: 'critical',
      message:
        'The chain has slashed and tombstoned it for signing twice. It can never be unjailed.',
      action:
        'Find and stop the second signer, which may hold other keys too. Tell the delegators to redelegate.',
    },
  },
};

const jailed = (message: string, action: string): SetStatus => ({
  status: 'jailed',
  summary: 'earns no rewards',
  conditions: { ...none, Jailed: { severity: 'critical', message, action } },
});

const inactive = (summary: string, NotInSet: Condition): SetStatus => ({
  status: 'inactive',
  summary,
  conditions: { ...none, NotInSet },
});

/** Jailing for downtime resets the count of blocks. */
const isJailedForDowntime = ({ jailedUntilMs, counted }: SigningInfo): boolean =>
  jailedUntilMs > 0 && counted === 0;

const describeJail = (info: SigningInfo | undefined): SetStatus => {
  if (info && isJailedForDowntime(info)) {
    return jailed(
      'The chain has jailed it for missing too many blocks.',
      `Get the node signing, then send "tx slashing unjail" from ${formatUtc(info.jailedUntilMs)} on.`,
    );
  }
  return jailed(
    'The chain has jailed it, though not for missed blocks.',
    'Check its self-delegation, and other duties such as oracle votes. Then send "tx slashing unjail".',
  );
};

const checkEdge = (
  { rank, tokens }: StakingValidator,
  { ranked }: StakingSet,
  { seats, isOpen }: { readonly seats: number; readonly isOpen: boolean },
): Condition | null => {
  const limits = isOpen ? edge.clear : edge.raise;
  // A seat that is free for a while, because its holder is jailed, does not end the alert.
  const last = ranked[seats - 1] ?? (isOpen ? ranked[seats - 2] : undefined);
  if (!last || rank <= seats * limits.rank || tokens > last.tokens * (1 + limits.lead)) return null;
  const next = ranked[seats];
  const lead = next
    ? ` The first validator outside has ${formatPercent(next.tokens / tokens)} of its stake.`
    : '';
  return {
    severity: 'warning',
    message: `It ranks ${rank} in a full set of ${seats}.${lead}`,
    action: 'Add stake before another validator takes its seat.',
  };
};

const checkStaking = async (
  query: HealthQuery,
  { facts, final, info }: SetQuery,
): Promise<SetStatus> => {
  const set = await readStakingSet(query.endpoint);
  if (set.height < final.height - maxStateLagBlocks) throw new Error('its state is out of date');
  const { address } = getIdentity(query.config);
  const own = set.validators.get(address);
  if (!own) {
    return inactive('no validator has this key', {
      severity: 'warning',
      message: 'No validator on this chain has this consensus key.',
      action: 'Check chain.publicKey, which changes when the key is rotated.',
    });
  }
  if (own.isJailed) return describeJail(info);
  const { seats } = facts;
  const memory = { rank: own.rank };
  if (own.isBonded && (own.rank <= seats || final.signers.has(address))) {
    const NearSetEdge = checkEdge(own, set, { seats, isOpen: query.open.has('NearSetEdge') });
    return { status: 'active', conditions: { ...none, NearSetEdge }, memory };
  }
  const last = set.ranked[seats - 1];
  const gap = last
    ? `, with ${formatPercent(own.tokens / last.tokens)} of the last seat's stake`
    : '';
  const NotInSet: Condition = {
    severity: 'warning',
    message: `It is outside the active set, and earns no rewards. It ranks ${own.rank} for ${seats} seats${gap}.`,
    action: 'Add stake, and keep the node running: it must sign as soon as it has a seat.',
  };
  return { ...inactive('earns no rewards', NotInSet), memory };
};

/** The blocks that a consumer chain may count between the provider's reply and the new set. */
const maxBlocksAfterReport = 3;

/** A consumer chain reports downtime to the provider, and stops counting the validator's blocks. */
const isReported = ({ final, info }: SetQuery): boolean =>
  info !== undefined &&
  info.jailedUntilMs > 0 &&
  info.counted <= maxBlocksAfterReport &&
  final.height - info.startHeight > maxStateLagBlocks;

const checkConsensusSet = async (query: HealthQuery, set: SetQuery): Promise<SetStatus> => {
  const { facts, final, info } = set;
  const { address } = getIdentity(query.config);
  if (facts.isConsumer && isReported(set)) {
    return jailed(
      'This consumer chain has reported it for missing too many blocks. The provider chain jails it for that, on all its chains.',
      'Get the node signing, then send "tx slashing unjail" on the provider chain.',
    );
  }
  const isMember =
    final.signers.has(address) ||
    (final.absent > 0 && (await findSetMember(query.endpoint, final.height, address)) !== null);
  if (isMember) return { status: 'active', conditions: none };
  if (!facts.isConsumer) {
    if (info && isJailedForDowntime(info)) return describeJail(info);
    return inactive('has no duties', {
      severity: 'warning',
      message: 'Its key is not in the validator set.',
      action: "Check chain.publicKey, and the chain's rules for joining the set.",
    });
  }
  return inactive('see the provider chain', {
    severity: 'critical',
    message: "Its key is not in this consumer chain's validator set.",
    action:
      'On the provider chain, check whether it is jailed, has opted out, or has assigned another consumer key.',
  });
};

/** The list of all validators is large. It is read only if the validator may have lost its seat. */
const readSetStatus = async (query: HealthQuery, set: SetQuery): Promise<SetStatus | null> => {
  const { facts, final, info } = set;
  if (info?.isTombstoned) return tombstoned;
  if (facts.seats === 0) return checkConsensusSet(query, set);
  const { memory } = query;
  const isUnchanged =
    memory['status'] === 'active' &&
    memory['ranked'] === facts.period &&
    facts.period > 0 &&
    final.signers.has(getIdentity(query.config).address);
  if (isUnchanged) return null;
  const status = await checkStaking(query, set);
  return { ...status, memory: { ...status.memory, ranked: facts.period } };
};

/** @throws Error if the status can be neither read nor remembered. */
export const checkSetStatus = async (query: HealthQuery, set: SetQuery): Promise<SetStatus> => {
  const { rank = 0, ranked = 0, status: before } = query.memory;
  const isSigning = set.final.signers.has(getIdentity(query.config).address);
  const fallback =
    validatorStatuses.find((name) => name === before) ?? (isSigning ? 'active' : null);
  const reading = readSetStatus(query, set);
  const read = await (fallback
    ? reading.catch(logAndReturn('Reading the validator set', null))
    : reading);
  const found: SetStatus = read ?? { status: fallback ?? 'active', memory: { rank, ranked } };
  const memory = { ...found.memory, status: found.status };
  const setRank = Number(found.memory?.['rank'] ?? 0);
  if (setRank === 0) return { ...found, memory };
  const setSeats = set.facts.seats;
  return {
    ...found,
    memory,
    summary:
      setRank > setSeats
        ? `rank ${setRank} for ${setSeats} seats`
        : `rank ${setRank} of ${setSeats}`,
    gauges: { setRank, setSeats },
  };
};

/** Only a chain with its own stake tombstones. Elsewhere the evidence in a block is all there is. */
export const checkDoubleSigning = ({ probe }: HealthQuery, facts: ChainFacts): Findings => {
  const memories = Object.values(probe?.memories ?? {});
  const [height] = memories.flatMap((memory) => memory?.counts?.['accused'] ?? []);
  if (height === undefined || facts.seats > 0) return { conditions: { Slashed: null } };
  const penalty = facts.isConsumer
    ? ' The provider chain can slash and tombstone it for that.'
    : '';
  const Slashed: Condition = {
    severity: 'critical',
    message: `Block ${height} holds evidence that it signed twice.${penalty}`,
    action: 'Find and stop the second signer, which may hold other keys too.',
  };
  return { conditions: { Slashed } };
};
