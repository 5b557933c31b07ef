import type { Lease, LeaseWrite } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import type { Model, Step } from '../explorer.ts';
import { Codes, intern, memoize, type Field } from '../intern.ts';
import { evidenceSteps } from './evidence.ts';
import { executionSteps } from './execution.ts';
import { faultSteps } from './faults.ts';
import { canSign, guardSteps } from './guard.ts';
import { newWorld, nodeNames, type Execution, type Node, type Scope, type World } from './world.ts';

/**
 * Fence and release: at most one node may sign, even if anything stalls, is lost, or arrives late
 * or twice.
 */

// The encodings omit whatever is constant or implied by another field, because it cannot
// distinguish two states.
const encodeLease = memoize(
  intern((lease: Lease) => [
    lease.term,
    lease.holder,
    lease.phase,
    lease.claim,
    lease.candidate,
    lease.releasedTerm,
    lease.evidence?.kind,
    lease.evidence?.node,
    lease.evidence?.term,
    lease.sealed?.node,
    lease.sealed?.term,
    lease.attempt,
  ]),
);

const encodeWrite = intern((write: LeaseWrite) => [
  write.attempt,
  write.set.evidence?.kind,
  write.set.candidate,
  write.set.holder,
  ...(write.expect.absent ? [] : write.expect.phases),
]);

const encodeReport = intern(({ armedTerm, armed, leaseMs, relinquished, floor }: NodeReport) => [
  armedTerm ?? 0,
  armed,
  leaseMs,
  relinquished?.term ?? 0,
  floor,
]);

const encodeNode = intern((node: Node) => {
  const { hold, opening, posted } = node;
  const fields: Field[] = [
    hold.node,
    node.on,
    node.frozen,
    node.up,
    node.stopping,
    node.switchedOff,
    node.loose,
    hold.highestTermSeen,
    hold.relinquished,
    hold.term,
    hold.deadlineMs,
    node.slack,
    node.gate,
    node.owed,
    opening?.term,
    opening?.declared,
    encodeReport(node.report),
    posted && encodeReport(posted),
    node.reads.length,
  ];
  for (const read of node.reads) fields.push(read.ageMs, read.slack, encodeLease(read.lease));
  for (const { lease, ran } of node.commands) fields.push(lease.term, lease.claim, ran);
  return fields;
});

const encodeExecution = intern((execution: Execution) => {
  const { claim, at, from, term, holder, waitedMs, haste, plan, sent, attested } = execution;
  const fields: Field[] = [claim, at, from, term, holder, waitedMs, haste];
  const writes = sent.map(encodeWrite).sort((a, b) => a - b);
  fields.push(plan && encodeWrite(plan), writes.length, ...writes, ...attested);
  return fields;
});

/** Equal for exactly those worlds that the search treats as one state. */
export const encodeWorld = intern(({ lease, nodes, executions }: World) => [
  encodeLease(lease),
  nodes.length,
  ...nodes.map(encodeNode),
  ...executions.map(encodeExecution),
]);

export const fenceModel = (name: string, scope: Scope): Model<World> => {
  const leases = new Codes<Lease>(encodeLease);
  const nodes = new Codes<Node>(encodeNode);
  const executions = new Codes<Execution>(encodeExecution);
  return {
    name,
    initial: newWorld(scope),
    steps: (world): Step<World>[] => {
      leases.base([world.lease]);
      nodes.base(world.nodes);
      executions.base(world.executions);
      return [
        ...executionSteps(world, scope),
        ...guardSteps(world, scope),
        ...evidenceSteps(world, scope),
        ...faultSteps(world, scope),
      ];
    },
    wrong: (world) => {
      const signers = world.nodes.flatMap((node, index) =>
        canSign(scope, node) ? [nodeNames[index] ?? ''] : [],
      );
      return signers.length > 1 ? `${signers.join(' and ')} can both sign.` : null;
    },
    encode: (world) =>
      leases.of([world.lease]) + nodes.of(world.nodes) + executions.of(world.executions),
  };
};
