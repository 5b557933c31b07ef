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
 * once, through moves, terms that nobody opens, failed writes, and restored disks.
 */

export type InPlaceBug = 'stale-disk' | 'kept-record' | 'any-record';

const maxTerm = 6;

interface Signer {
  /** Its history forbids the duty. */
  readonly isCovered: boolean;
  readonly recorded: Term | null;
  readonly isOpen: boolean;
  readonly hasWatermark: boolean;
  /** The last term that it opened. This and the next are in its report, so no restore changes them. */
  readonly declared: number;
  readonly isGivenUp: boolean;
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

const unused: Signer = {
  isCovered: false,
  recorded: null,
  isOpen: false,
  hasWatermark: false,
  declared: 0,
  isGivenUp: true,
};
const openIn = (term: Term): Omit<Signer, 'isCovered'> => ({
  recorded: term,
  isOpen: true,
  hasWatermark: true,
  declared: term,
  isGivenUp: false,
});
const initialSigners: World['signers'] = {
  [amber]: { ...unused, ...openIn(1 as Term) },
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
  // The guard that starts on it (guard/reporting/reporter.ts).
  const restored = {
    isOpen: false,
    isCovered: false,
    isGivenUp: true,
    hasWatermark: signer.isGivenUp,
    recorded: bug === 'stale-disk' ? signer.recorded : null,
  };
  const steps = [
    act('closes its gate', { isOpen: false }),
    act('is restored from a snapshot', restored),
    act('gets an old history back, without its watermark', {
      isOpen: false,
      isCovered: false,
      hasWatermark: false,
    }),
  ];
  if (lease.term > signer.declared)
    steps.push(act('relinquishes', { isOpen: false, isGivenUp: true }));
  if (world.isDue && signer.isOpen && !signer.isCovered) {
    const { describe, to } = act('signs', { isCovered: true }, 1);
    // The margin of a starting watermark covers the moments until the holder sees the new term.
    const isForbidden = world.isForbidden || lease.term > signer.declared;
    steps.push({ describe, to: { ...to, isForbidden } });
  }
  const mayOpen = lease.term > signer.declared || (signer.hasWatermark && !signer.isGivenUp);
  if (lease.holder === id && lease.phase === 'RELEASED' && mayOpen) {
    // The driver's `prepare` writes the watermark, and only then the history.
    const recorded = signer.hasWatermark || bug === 'kept-record' ? signer.recorded : null;
    steps.push(act('fails to raise its history', { isOpen: false, hasWatermark: true, recorded }));
    const own = bug === 'any-record' && recorded ? from : recorded;
    const continues =
      signer.hasWatermark && from !== null && mayContinue({ from }, lease.term, own);
    const isCovered = signer.isCovered || (world.isForbidden && !continues);
    steps.push(act(`opens term ${lease.term}`, { ...openIn(lease.term), isCovered }));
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
