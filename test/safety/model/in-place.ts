import type { NodeId, Term } from '../../../core/safety/ids.ts';
import {
  applyWrite,
  recordProof,
  reinstate,
  release,
  takeTerm,
  type Lease,
  type LeaseWrite,
} from '../../../core/safety/lease.ts';
import { findContinuedTerm, mayContinue } from '../../../core/safety/term-keys.ts';
import { amber, attempt, birch, makeLease, proof, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeName } from './fence/world.ts';

/**
 * A holder that gets a term in place signs below that term's starting watermark. One key has one
 * duty, which every starting watermark forbids once it is due. It must be signed at most
 * once, through moves, terms that nobody opens, and restored disks.
 */

export type InPlaceBug = 'stale-disk' | 'any-record';

const maxTerm = 6;

interface Signer {
  /** Its history forbids the duty. */
  readonly isCovered: boolean;
  readonly recorded: Term | null;
  readonly isOpen: boolean;
  /** A guard that finds its disk restored gives up the terms so far. */
  readonly lostUntil: number;
}

interface World {
  readonly lease: Lease;
  readonly from: Term | null;
  readonly signers: Readonly<Record<string, Signer>>;
  readonly isDue: boolean;
  /** By the lease's starting watermark. */
  readonly isForbidden: boolean;
  readonly signatures: number;
}

const unused: Signer = { isCovered: false, recorded: null, isOpen: false, lostUntil: 0 };
const initialSigners: World['signers'] = {
  [amber]: { ...unused, recorded: 1 as Term, isOpen: true },
  [birch]: unused,
};

const listLeaseSteps = (world: World): Step<World>[] => {
  const { lease, signers } = world;
  const { holder, term } = lease;
  const candidate = holder === amber ? birch : amber;
  const options = { holder, candidate, claim: run('move'), attempt: attempt('write') };
  const writes: LeaseWrite[] = [
    release(lease, options),
    ...(term < maxTerm ? [takeTerm(lease, options), reinstate(lease, options)] : []),
    ...(signers[holder]?.isOpen
      ? []
      : [recordProof(lease, { ...options, evidence: proof({ node: holder, term }) })]),
  ];
  return writes.flatMap((write) => {
    const outcome = applyWrite(lease, write);
    if (outcome.outcome !== 'done' || outcome.earlier) return [];
    const from = write.transition === 'Reinstate' ? findContinuedTerm(lease) : null;
    return {
      describe: () => `${write.transition} is written.`,
      to: { ...world, lease: outcome.lease, from, isForbidden: world.isDue },
    };
  });
};

const listSignerSteps = (world: World, id: NodeId, bug: InPlaceBug | null): Step<World>[] => {
  const { lease, from } = world;
  const signer = world.signers[id] as Signer;
  const act = (text: string, changes: Partial<Signer>, signed = 0): Step<World> => ({
    describe: () => `${getNodeName(id)} ${text}.`,
    to: {
      ...world,
      signers: { ...world.signers, [id]: { ...signer, ...changes } },
      signatures: world.signatures + signed,
    },
  });
  const recorded = bug === 'stale-disk' ? (initialSigners[id]?.recorded ?? null) : null;
  const steps = [
    act('closes its gate', { isOpen: false }),
    act('is restored from a snapshot', { ...unused, recorded, lostUntil: lease.term }),
  ];
  if (world.isDue && signer.isOpen && !signer.isCovered)
    steps.push(act('signs', { isCovered: true }, 1));
  if (lease.holder === id && lease.phase === 'RELEASED' && lease.term > signer.lostUntil) {
    const own = bug === 'any-record' && signer.recorded ? from : signer.recorded;
    const continues = from !== null && mayContinue({ from }, lease.term, own);
    const isCovered = signer.isCovered || (world.isForbidden && !continues);
    steps.push(act(`opens term ${lease.term}`, { isOpen: true, isCovered, recorded: lease.term }));
  }
  return steps;
};

export const inPlaceModel = (name: string, bug: InPlaceBug | null): Model<World> => ({
  name,
  initial: {
    lease: makeLease({}),
    from: null,
    signers: initialSigners,
    isDue: false,
    isForbidden: false,
    signatures: 0,
  },
  steps: (world) => [
    { describe: () => 'The duty is due.', to: { ...world, isDue: true } },
    ...listLeaseSteps(world),
    ...[amber, birch].flatMap((id) => listSignerSteps(world, id, bug)),
  ],
  wrong: ({ signatures }) => (signatures > 1 ? 'The duty is signed twice.' : null),
  encode: ({ lease: { term, phase, holder, releasedTerm }, ...rest }) =>
    JSON.stringify([term, phase, holder, releasedTerm, rest]),
});
