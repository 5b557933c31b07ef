import type { Evidence } from '../../../../core/safety/evidence.ts';
import { nextTerm, type Term } from '../../../../core/safety/ids.ts';
import {
  applyWrite,
  meetsExpectation,
  recordProof,
  reinstate,
  release,
  settle,
  takeOver,
  takeTerm,
  type TermOwner,
  type Lease,
  type LeaseWrite,
  type Phase,
  type WriteOutcome,
} from '../../../../core/safety/lease.ts';
import { isMidMove } from '../../../../core/safety/resumption.ts';
import { attempt, run } from '../../../support/core.ts';
import type { StepKind, Step } from '../explorer.ts';
import { replaceAt } from '../intern.ts';
import { listProofs } from './evidence.ts';
import { canSign } from './guard.ts';
import { checkResponse, checkWrite } from './invariants.ts';
import {
  ends,
  getNodeId,
  getNodeIndex,
  getNodeName,
  newExecution,
  sealedFor,
  isTimed,
  type Execution,
  type Scope,
  type World,
} from './world.ts';

/**
 * One execution of the workflow, in the order of statemachines/failover.asl.json. Once sent, a
 * write may take effect at any time and any number of times, and its response may be lost. A
 * stalled execution needs no step of its own, because any step may be its last.
 */

const getOwner = (execution: Execution, world: World, term: Term): TermOwner => ({
  validator: world.lease.validator,
  term,
  claim: execution.claim,
});

const phaseOrder: readonly Phase[] = ['FENCING', 'FENCED', 'RELEASED', 'HELD'];

/**
 * False once this write can never take effect: the term never falls, and within a term the phase
 * only advances. The kernel evaluates the condition on every possible future lease, so that this
 * pruning cannot hide a condition that is too lax.
 */
const canStillApply = (write: LeaseWrite, lease: Lease, scope: Scope): boolean => {
  if (write.expect.absent) return false;
  const now = phaseOrder.indexOf(lease.phase);
  const { claim = lease.claim } = write.expect;
  for (let term = lease.term; term <= scope.terms; term = nextTerm(term)) {
    for (const phase of term === lease.term ? phaseOrder.slice(now) : phaseOrder) {
      if (
        meetsExpectation({ ...lease, term, phase }, write.expect) ||
        meetsExpectation({ ...lease, term, phase, claim }, write.expect)
      ) {
        return true;
      }
    }
  }
  return false;
};

/**
 * Drops the writes that can no longer take effect, and whose response the execution is not waiting
 * for.
 */
const pruneWrites = (execution: Execution, lease: Lease, scope: Scope): Execution => {
  const sent = execution.sent.filter(
    (write) =>
      canStillApply(write, lease, scope) ||
      (isOwn(execution, write) && waitingState[write.transition] === execution.at),
  );
  return sent.length === execution.sent.length ? execution : { ...execution, sent };
};

/** A slot outlives its executions, so writes of earlier ones may still be in flight. */
const isOwn = (execution: Execution, write: LeaseWrite): boolean =>
  write.attempt.startsWith(`${execution.claim}/`);

const addSent = (execution: Execution, write: LeaseWrite): readonly LeaseWrite[] => [
  ...execution.sent.filter(({ attempt: known }) => known !== write.attempt),
  write,
];

const afterReply = (
  execution: Execution,
  write: LeaseWrite,
  outcome: WriteOutcome,
  scope: Scope,
): Execution => {
  if (outcome.outcome !== 'done') return { ...execution, at: 'StaleTerm' };
  const { lease } = outcome;
  switch (write.transition) {
    case 'TakeTerm':
    case 'TakeOver':
      return {
        ...execution,
        at: 'Fence',
        from: 'Fence',
        plan: null,
        term: lease.term,
        holder: lease.holder,
        waitedMs: 0,
        haste: isTimed(scope) ? 1 : 0,
      };
    case 'RecordProof':
      return { ...execution, at: 'ReleaseKey', from: 'ReleaseKey' };
    case 'Release':
      return { ...execution, at: 'Verify', from: 'Verify', holder: lease.holder };
    case 'Reinstate':
      return { ...execution, at: 'Verify', from: 'Verify', term: lease.term, holder: lease.holder };
    case 'Settle':
      return { ...execution, at: 'Done' };
    case 'Enrol':
    case 'RaiseFloor':
    case 'End':
      return execution;
  }
};

/** The state in which an execution waits for the response to each write. */
const waitingState: Readonly<Record<LeaseWrite['transition'], Execution['at'] | null>> = {
  Enrol: null,
  RaiseFloor: null,
  End: null,
  TakeTerm: 'TakeTerm',
  TakeOver: 'TakeTerm',
  RecordProof: 'Fence',
  Release: 'ReleaseKey',
  Settle: 'Verify',
  Reinstate: 'Reinstate',
};

interface StepOptions {
  readonly lease?: Lease;
  readonly wrong?: string | null;
  readonly kind?: StepKind;
}
type AddStep = (description: string, execution: Execution, options?: StepOptions) => void;

const writeSteps = (world: World, execution: Execution, scope: Scope, add: AddStep): void => {
  for (const write of execution.sent) {
    const outcome = applyWrite(world.lease, write);
    const after = outcome.outcome === 'done' ? outcome.lease : world.lease;
    const changed = outcome.outcome === 'done' && !outcome.earlier;
    const violation = changed
      ? checkWrite(world.lease, after, write, scope)
      : checkResponse(world.lease, write, outcome);
    const writeLabel = `${write.transition} of execution ${execution.claim}`;
    if (isOwn(execution, write) && waitingState[write.transition] === execution.at) {
      const result = changed
        ? 'is written'
        : outcome.outcome === 'done'
          ? 'was written before'
          : 'is refused';
      add(
        `${writeLabel} ${result}, and it knows: term ${after.term}, ${after.phase}.`,
        afterReply(execution, write, outcome, scope),
        {
          lease: after,
          wrong: violation,
        },
      );
    }
    if (changed && (scope.blind || !scope.calm)) {
      add(
        `${writeLabel} is written: term ${after.term}, ${after.phase}; its reply is lost.`,
        execution,
        {
          lease: after,
          wrong: violation,
          kind: 'trouble',
        },
      );
    }
  }
};

const send = (
  execution: Execution,
  write: LeaseWrite,
  add: AddStep,
  options?: StepOptions,
): void => {
  add(
    `Execution ${execution.claim} sends ${write.transition}.`,
    { ...execution, sent: addSent(execution, write) },
    options,
  );
};

const hasSent = (execution: Execution, transition: LeaseWrite['transition']): boolean =>
  execution.sent.some((write) => write.transition === transition && isOwn(execution, write));

const slots = ['one', 'two'] as const;

const assess = (
  world: World,
  execution: Execution,
  slot: number,
  scope: Scope,
  add: AddStep,
): void => {
  for (const index of world.nodes.keys()) {
    const { lease } = world;
    const candidate = getNodeId(index);
    if (candidate === lease.holder) continue;
    // A name is used only once: no two executions of a slot can plan from the same term and phase.
    const options = (transition: string, suffix = '') => {
      const claim = run(`${slots[slot] ?? ''}${suffix}.t${lease.term}.${lease.phase}`);
      return { claim, candidate, attempt: attempt(`${claim}/${transition}/${lease.term}`) };
    };
    const successor = options('TakeOver', '-over');
    const isNewName = ![execution.claim, lease.claim].includes(successor.claim);
    const mayTakeOver = scope.resumes === true && isMidMove(lease) && isNewName;
    const plans = [
      ...(lease.term < scope.terms ? [takeTerm(lease, options('TakeTerm'))] : []),
      ...(mayTakeOver ? [takeOver(lease, successor)] : []),
    ];
    for (const plan of plans) {
      const { claim = execution.claim } = plan.set;
      add(
        `Execution ${claim} plans to move from ${getNodeName(lease.holder)} to ${getNodeName(candidate)}, and sends ${plan.transition} from term ${lease.term}.`,
        { ...newExecution(), claim, plan, at: 'TakeTerm', sent: addSent(execution, plan) },
        { kind: 'operator' },
      );
    }
  }
};

const sendProof = (
  execution: Execution,
  owner: TermOwner,
  evidence: Evidence,
  add: AddStep,
): void => {
  const write = recordProof(owner, {
    evidence,
    attempt: attempt(`${execution.claim}/RecordProof/${owner.term}`),
  });
  add(
    `Execution ${execution.claim} takes as proof that ${getNodeName(evidence.node)} is fenced: ${evidence.kind}; it sends RecordProof.`,
    {
      ...execution,
      sent: addSent(execution, write),
    },
  );
};

/** An execution that acts on stale knowledge. Only the conditions of its writes hold it back. */
const sendBlindWrites = (world: World, execution: Execution, scope: Scope, add: AddStep): void => {
  if (!scope.blind || execution.term === null || execution.holder === null) return;
  const owner = getOwner(execution, world, execution.term);
  const attemptFor = (transition: string) =>
    attempt(`${execution.claim}/${transition}/${owner.term}`);
  const candidate = getNodeId(1 - getNodeIndex(execution.holder));
  const [now, next] = [owner.term, nextTerm(owner.term)];
  const writes = [
    release(owner, {
      candidate,
      sealed: sealedFor(candidate, now),
      attempt: attemptFor('Release'),
    }),
    settle(owner, { attempt: attemptFor('Settle') }),
    ...(now < scope.terms
      ? [
          reinstate(owner, {
            holder: execution.holder,
            sealed: sealedFor(execution.holder, next),
            attempt: attemptFor('Reinstate'),
          }),
        ]
      : []),
  ];
  for (const write of writes) {
    if (!hasSent(execution, write.transition)) send(execution, write, add, { kind: 'trouble' });
  }
};

const sendReinstate = (execution: Execution, owner: TermOwner, add: AddStep): void => {
  if (execution.holder === null) return;
  const options = {
    holder: execution.holder,
    sealed: sealedFor(execution.holder, nextTerm(owner.term)),
    attempt: attempt(`${execution.claim}/Reinstate/${owner.term}`),
  };
  send({ ...execution, at: 'Reinstate' }, reinstate(owner, options), add, { kind: 'resort' });
};

const fence = (world: World, execution: Execution, scope: Scope, add: AddStep): void => {
  const { lease } = world;
  if (execution.term === null || execution.holder === null) return;
  const owner = getOwner(execution, world, execution.term);
  sendBlindWrites(world, execution, scope, add);
  if (lease.term !== owner.term || lease.claim !== owner.claim) {
    add(`Execution ${execution.claim} reads that term ${owner.term} is over.`, {
      ...execution,
      at: 'StaleTerm',
    });
    return;
  }
  if (lease.phase !== 'FENCING') {
    add(`Execution ${execution.claim} reads that the node is fenced already.`, {
      ...execution,
      at: 'ReleaseKey',
      from: 'ReleaseKey',
    });
    return;
  }
  for (const evidence of listProofs(world, execution, scope)) {
    sendProof(execution, owner, evidence, add);
  }
  add(
    `Execution ${execution.claim} gives up fencing: no proof is to be had.`,
    { ...execution, at: 'Unfenceable' },
    { kind: 'trouble' },
  );
  if (lease.term < scope.terms) sendReinstate(execution, owner, add);
};

const releaseKey = (world: World, execution: Execution, scope: Scope, add: AddStep): void => {
  const { lease } = world;
  if (execution.term === null) return;
  const owner = getOwner(execution, world, execution.term);
  if (lease.term !== owner.term || lease.claim !== owner.claim) {
    add(`Execution ${execution.claim} reads that term ${owner.term} is over.`, {
      ...execution,
      at: 'StaleTerm',
    });
    return;
  }
  if (lease.phase === 'RELEASED') {
    add(`Execution ${execution.claim} reads that the key is released already.`, {
      ...execution,
      at: 'Verify',
      from: 'Verify',
      holder: lease.holder,
    });
    return;
  }
  if (lease.phase !== 'FENCED') {
    add(`Execution ${execution.claim} finds no proof to release on.`, {
      ...execution,
      at: 'EvidenceRefused',
    });
    return;
  }
  // A release that seems to have failed may still be in flight.
  if (scope.resumes === true && lease.term < scope.terms) sendReinstate(execution, owner, add);
  if (hasSent(execution, 'Release')) return;
  const options = {
    candidate: lease.candidate,
    sealed: sealedFor(lease.candidate, owner.term),
    attempt: attempt(`${execution.claim}/Release/${owner.term}`),
  };
  send(execution, release(owner, options), add);
};

const verify = (world: World, execution: Execution, scope: Scope, add: AddStep): void => {
  const { lease } = world;
  if (execution.term === null || execution.holder === null) return;
  if (lease.term !== execution.term || lease.claim !== execution.claim) {
    add(`Execution ${execution.claim} reads that term ${execution.term} is over.`, {
      ...execution,
      at: 'StaleTerm',
    });
    return;
  }
  add(
    `Execution ${execution.claim} does not see ${getNodeName(execution.holder)} sign in time.`,
    { ...execution, at: 'NotSigning' },
    { kind: 'trouble' },
  );
  const node = world.nodes[getNodeIndex(execution.holder)];
  if (!node || !canSign(scope, node) || hasSent(execution, 'Settle')) return;
  send(
    execution,
    settle(getOwner(execution, world, execution.term), {
      attempt: attempt(`${execution.claim}/Settle/${execution.term}`),
    }),
    add,
  );
};

export const isEnd = (at: Execution['at']): boolean => (ends as readonly string[]).includes(at);

/** Step Functions resumes at the failed state, with the input that it had then. */
const redrive = (execution: Execution): Execution => ({
  ...execution,
  at: execution.from,
  sent:
    execution.from === 'TakeTerm' && execution.plan
      ? addSent(execution, execution.plan)
      : execution.sent,
});

/** Everything the executions, and the network between them and the table, may do next. */
export const executionSteps = (world: World, scope: Scope): Step<World>[] => {
  const steps: Step<World>[] = [];
  for (const [index, execution] of world.executions.entries()) {
    const add: AddStep = (
      description,
      after,
      { lease = world.lease, wrong: violation = null, kind = 'itself' } = {},
    ) => {
      const executions = replaceAt(world.executions, index, after).map((other) =>
        pruneWrites(other, lease, scope),
      );
      steps.push({
        describe: () => description,
        to: { ...world, lease, executions },
        wrong: violation,
        kind,
      });
    };
    writeSteps(world, execution, scope, add);
    if (execution.at === 'Assess' || isEnd(execution.at)) {
      assess(world, execution, index, scope, add);
    }
    if (execution.at === 'Fence') fence(world, execution, scope, add);
    if (execution.at === 'ReleaseKey') releaseKey(world, execution, scope, add);
    if (execution.at === 'Verify') verify(world, execution, scope, add);
    if (isEnd(execution.at) && execution.at !== 'Done') {
      add(`Execution ${execution.claim} is redriven from ${execution.from}.`, redrive(execution), {
        kind: 'trouble',
      });
    }
  }
  return steps;
};
