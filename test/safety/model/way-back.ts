import { findWayBack, type ApprovedTerm } from '../../../core/safety/approved-term.ts';
import type { ExecutionName, NodeId } from '../../../core/safety/ids.ts';
import {
  applyWrite,
  recordProof,
  reinstate,
  release,
  settle,
  takeTerm,
  type Lease,
  type LeaseWrite,
} from '../../../core/safety/lease.ts';
import { amber, attempt, birch, cedar, makeLease, proof, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeName } from './fence/world.ts';

/**
 * The way back of an approved move. Any execution may plan any move at any time, and the record of
 * an approval may be written late or never. A term without an approval of its own must undo exactly
 * the approved move before it. The fence scopes cover that term like any other.
 */

export interface WayBackScope {
  readonly terms: number;
  /** `stale`: a record counts for every term. `repeated`: a way back gets a record too. */
  readonly broken: 'stale' | 'repeated' | null;
}

/** What approvers really agreed to for the current term. */
interface Agreement {
  readonly from: NodeId;
  readonly to: NodeId;
  readonly isPlanned: boolean;
  readonly config: string;
}

interface World {
  readonly lease: Lease;
  readonly config: string;
  readonly stored: ApprovedTerm | undefined;
  readonly inFlight: ApprovedTerm | undefined;
  readonly agreed: Agreement | null;
}

interface Move {
  readonly execution: ExecutionName;
  readonly kind: string;
  readonly cause: { readonly kind: string };
  readonly to: NodeId;
  readonly isLate: boolean;
}

const probationMs = 10;
const requests = [
  { kind: 'switchover', cause: { kind: 'operator' } },
  { kind: 'failover', cause: { kind: 'operator' } },
  { kind: 'failover', cause: { kind: 'verdict' } },
];
const moves: readonly Move[] = [run('one'), run('two')].flatMap((execution) =>
  [amber, birch, cedar].flatMap((to) =>
    requests.flatMap((request) =>
      [false, true].map((isLate) => ({ ...request, execution, to, isLate })),
    ),
  ),
);

const write = (lease: Lease, change: LeaseWrite): Lease => {
  const outcome = applyWrite(lease, change);
  if (outcome.outcome !== 'done') throw new Error(`${change.transition} was refused`);
  return outcome.lease;
};

/** An independent oracle: it does not use the function under test. */
const isAgreed = ({ agreed, lease, config }: World, move: Move): boolean =>
  agreed?.from === move.to &&
  agreed.to === lease.holder &&
  agreed.config === config &&
  move.kind === 'failover' &&
  (move.execution === lease.claim ||
    (agreed.isPlanned && !move.isLate && move.cause.kind === 'verdict'));

const takeSteps = (world: World, move: Move, { broken }: WayBackScope): Step<World>[] => {
  const { lease, config, stored } = world;
  const { execution: claim, to, kind } = move;
  const options = { claim, candidate: to, attempt: attempt(`${claim}/TakeTerm/${lease.term}`) };
  const taken = write(lease, takeTerm(lease, options));
  const isPlanned = kind === 'switchover';
  const inFlight = {
    term: taken.term,
    claim,
    config,
    wayBack: true,
    probationMs: isPlanned ? probationMs : 0,
    fewVantages: false,
  };
  const describe = (how: string) => () =>
    `${claim} takes term ${taken.term} for a ${kind} to ${getNodeName(to)}, ${how}.`;
  const agreed = { from: lease.holder, to, isPlanned, config };
  const withApproval = {
    describe: describe('which was approved'),
    to: { ...world, lease: taken, inFlight, agreed },
  };
  const approved = broken === 'stale' && stored ? { ...stored, term: lease.term } : stored;
  const nowMs = move.isLate ? probationMs : 0;
  if (findWayBack({ approved, lease, configHash: config }, move, nowMs) !== to) {
    return [withApproval];
  }
  const wayBack = {
    describe: describe('as the way back'),
    to: { ...world, lease: taken, agreed: null, ...(broken === 'repeated' && { inFlight }) },
    wrong: isAgreed(world, move) ? null : `No approval covers term ${taken.term}.`,
  };
  return [withApproval, wayBack];
};

const listNextWrites = (lease: Lease, { terms }: WayBackScope): LeaseWrite[] => {
  const { phase, holder, candidate, term } = lease;
  const options = { holder, candidate, attempt: attempt(`${lease.claim}/${phase}/${term}`) };
  const back = term < terms ? [reinstate(lease, options)] : [];
  const evidence = proof({ node: holder, term, atMs: 0 });
  if (phase === 'FENCING') return [recordProof(lease, { ...options, evidence }), ...back];
  if (phase === 'FENCED') return [release(lease, options), ...back];
  return phase === 'RELEASED' ? [settle(lease, options)] : [];
};

export const wayBackModel = (name: string, scope: WayBackScope): Model<World> => ({
  name,
  initial: {
    lease: makeLease({}),
    config: 'first',
    stored: undefined,
    inFlight: undefined,
    agreed: null,
  },
  steps: (world) => [
    ...moves
      .filter(({ to }) => world.lease.term < scope.terms && to !== world.lease.holder)
      .flatMap((move) => takeSteps(world, move, scope)),
    ...listNextWrites(world.lease, scope).map((change) => ({
      describe: () => `${change.transition} is written.`,
      to: { ...world, lease: write(world.lease, change) },
    })),
    {
      describe: () => 'The record of the approval is stored.',
      to: { ...world, stored: world.inFlight ?? world.stored, inFlight: undefined },
    },
    { describe: () => 'The configuration is changed.', to: { ...world, config: 'second' } },
  ],
  wrong: () => null,
  encode: ({ lease: { term, phase, holder, candidate, claim, evidence }, ...rest }) =>
    JSON.stringify([term, phase, holder, candidate, claim, evidence?.node, rest]),
});
