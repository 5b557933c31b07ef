import type { Lease, LeaseWrite } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import type { Model, Step } from '../explorer.ts';
import { Codes, memoize } from '../intern.ts';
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
const encodeLease = memoize((lease: Lease): string =>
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

const encodeWrite = (write: LeaseWrite): string =>
  [
    write.attempt,
    write.expect.absent ? '' : write.expect.phases.join('/'),
    write.set.evidence?.kind ?? '',
    write.set.candidate ?? '',
    write.set.holder ?? '',
  ].join(',');

// Templates and loops instead of arrays and `join`, which took a third of the run time.
const encodeReport = ({ armedTerm, armed, leaseMs, relinquished, floor }: NodeReport): string =>
  `${armedTerm ?? 0},${armed},${leaseMs},${relinquished?.term ?? 0},${floor}`;

const encodeNode = (node: Node): string => {
  const { hold, opening, posted } = node;
  const flags = `${+node.on}${+node.frozen}${+node.up}${+node.stopping}${+node.switchedOff}${+node.loose}`;
  let text = `${hold.node};${flags};${hold.highestTermSeen};${hold.relinquished};${hold.term};${hold.deadlineMs}`;
  text += `;${node.slack};${node.gate};${node.owed};${opening ? `${opening.term}/${opening.declared}` : ''}`;
  text += `;${encodeReport(node.report)};${posted ? encodeReport(posted) : ''};`;
  for (const read of node.reads) text += `${read.ageMs}/${read.slack}/${encodeLease(read.lease)}+`;
  text += ';';
  for (const { lease, ran } of node.commands) text += `${lease.term}/${lease.claim}/${ran}+`;
  return text;
};

const encodeExecution = (execution: Execution): string => {
  const { claim, at, from, term, holder, waitedMs, haste, plan, sent, attested } = execution;
  const writes = `${plan ? encodeWrite(plan) : ''};${sent.map(encodeWrite).sort().join('+')}`;
  return `${claim};${at};${from};${term};${holder};${waitedMs};${haste};${writes};${attested.join('+')}`;
};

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
