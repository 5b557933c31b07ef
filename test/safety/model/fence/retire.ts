import {
  applyWrite,
  end,
  endClaim,
  isEnded,
  recordProof,
  takeTerm,
  type LeaseWrite,
} from '../../../../core/safety/lease.ts';
import { attempt, proof } from '../../../support/core.ts';
import type { Model, Step } from '../explorer.ts';
import { listProofs } from './evidence.ts';
import { canSign } from './guard.ts';
import { fenceModel } from './model.ts';
import { getNodeName, newExecution, type Scope, type World } from './world.ts';

/**
 * An operator ends the lease (cli/operations/retire/end-lease.ts) while executions run. The key may then leave
 * the stack, so no node may sign, and only a new term may revive the lease.
 */

export interface RetireScope extends Scope {
  /** The control: the operator records a proof that does not exist. */
  readonly skipsProof: boolean;
}

interface RetireWorld {
  readonly world: World;
  /** The operator's write, built from an earlier read. */
  readonly pending: LeaseWrite | null;
}

const planWrites = (world: World, scope: RetireScope): LeaseWrite[] => {
  const { lease } = world;
  const options = { attempt: attempt(`${endClaim}/${lease.term}/${lease.phase}`) };
  if (isEnded(lease)) return [];
  if (lease.phase === 'FENCED') return [end(lease, options)];
  if (lease.claim !== endClaim) {
    const write = takeTerm(lease, { ...options, claim: endClaim, candidate: lease.holder });
    return lease.term < scope.terms ? [write] : [];
  }
  const proofs = scope.skipsProof
    ? [proof({ node: lease.holder, term: lease.term })]
    : listProofs(world, newExecution(), scope);
  return proofs.map((evidence) => recordProof(lease, { ...options, evidence }));
};

const operatorSteps = (
  { world, pending }: RetireWorld,
  scope: RetireScope,
): Step<RetireWorld>[] => {
  if (pending === null) {
    return planWrites(world, scope).map((write) => ({
      describe: () => `The operator sends ${write.transition}.`,
      to: { world, pending: write },
    }));
  }
  const result = applyWrite(world.lease, pending);
  const lease = result.outcome === 'done' ? result.lease : world.lease;
  return [
    {
      describe: () => `The operator's ${pending.transition} is ${result.outcome}.`,
      to: { world: { ...world, lease }, pending: null },
    },
  ];
};

export const retireModel = (name: string, scope: RetireScope): Model<RetireWorld> => {
  const failover = fenceModel(name, scope);
  return {
    name,
    initial: { world: failover.initial, pending: null },
    steps: (state) => [
      ...failover.steps(state.world).map((step): Step<RetireWorld> => {
        const { lease } = step.to;
        const isRevived =
          isEnded(state.world.lease) && !['FENCING', 'FENCED'].includes(lease.phase);
        const violation = isRevived
          ? `An ended lease became ${lease.phase}.`
          : (step.wrong ?? null);
        return { ...step, to: { world: step.to, pending: state.pending }, wrong: violation };
      }),
      ...operatorSteps(state, scope),
    ],
    wrong: ({ world }) => {
      const signer = world.nodes.find((node) => canSign(scope, node));
      return signer && isEnded(world.lease)
        ? `The lease has ended, and ${getNodeName(signer.hold.node)} can still sign.`
        : failover.wrong(world);
    },
    encode: ({ world, pending }) =>
      `${failover.encode(world)};${pending?.attempt ?? ''};${pending?.set.candidate ?? ''}`,
  };
};
