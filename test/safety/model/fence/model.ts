import type { Lease, LeaseWrite } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import type { Model, Step } from '../explorer.ts';
import { Codes, once } from '../intern.ts';
import { evidenceSteps } from './evidence.ts';
import { executionSteps } from './execution.ts';
import { faultSteps } from './faults.ts';
import { canSign, guardSteps } from './guard.ts';
import { newWorld, nodeNames, type Execution, type Node, type Scope, type World } from './world.ts';

/** Fence and release: at most one node may sign, whatever stalls, is lost, comes late or twice. */

// What never changes, or is told by something else that is written, is left out: it cannot make two
// states differ.
const leaseText = once((lease: Lease): string =>
  [
    lease.term,
    lease.holder,
    lease.phase,
    lease.claim,
    lease.candidate,
    lease.releasedTerm,
    lease.evidence ? `${lease.evidence.kind}/${lease.evidence.node}/${lease.evidence.term}` : '',
    lease.sealed ? `${lease.sealed.node}/${lease.sealed.term}` : '',
    lease.attempt,
  ].join(','),
);

const writeText = (write: LeaseWrite): string =>
  [
    write.attempt,
    write.expect.absent ? '' : write.expect.phases.join('/'),
    write.set.evidence?.kind ?? '',
    write.set.candidate ?? '',
    write.set.holder ?? '',
  ].join(',');

// Templates and loops, not arrays and `join`: these run for every step, and took a third of the time.
const reportText = ({ armedTerm, armed, leaseMs, relinquished, floor }: NodeReport): string =>
  `${armedTerm ?? 0},${armed},${leaseMs},${relinquished?.term ?? 0},${floor}`;

const nodeText = (node: Node): string => {
  const { hold, opening, posted } = node;
  const flags = `${+node.on}${+node.frozen}${+node.up}${+node.stopping}${+node.switchedOff}${+node.loose}`;
  let text = `${hold.node};${flags};${hold.highestTermSeen};${hold.relinquished};${hold.term};${hold.deadlineMs}`;
  text += `;${node.slack};${node.gate};${node.owed};${opening ? `${opening.term}/${opening.declared}` : ''}`;
  text += `;${reportText(node.report)};${posted ? reportText(posted) : ''};`;
  for (const read of node.reads) text += `${read.ageMs}/${read.slack}/${leaseText(read.lease)}+`;
  text += ';';
  for (const { lease, ran } of node.commands) text += `${lease.term}/${lease.claim}/${ran}+`;
  return text;
};

const executionText = (execution: Execution): string => {
  const { claim, at, from, term, holder, waitedMs, haste, plan, sent, attested } = execution;
  const writes = `${plan ? writeText(plan) : ''};${sent.map(writeText).sort().join('+')}`;
  return `${claim};${at};${from};${term};${holder};${waitedMs};${haste};${writes};${attested.join('+')}`;
};

export const fenceModel = (name: string, scope: Scope): Model<World> => {
  const leases = new Codes<Lease>(leaseText);
  const nodes = new Codes<Node>(nodeText);
  const executions = new Codes<Execution>(executionText);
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
