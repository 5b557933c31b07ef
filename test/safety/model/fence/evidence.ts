import { deriveFenceNonce } from '../../../../core/failover/fencing/fence-nonce.ts';
import type { ApprovalRecord, Decision } from '../../../../core/safety/approval.ts';
import type { Evidence, EvidenceKind } from '../../../../core/safety/evidence.ts';
import { validatorId, type NodeId, type Term } from '../../../../core/safety/ids.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import {
  provePoweredOff,
  type OrderedTerm,
  type PowerReading,
} from '../../../../core/safety/power-proof.ts';
import {
  proveAttested,
  proveLapsed,
  proveRelinquished,
  proveStopped,
  type Proof,
} from '../../../../core/safety/proofs.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import {
  alex,
  makeFenceOutput,
  makeApproval,
  makeReport,
  robin,
  run,
} from '../../../support/core.ts';
import type { StepKind, Step } from '../explorer.ts';
import { memoize, replaceAt } from '../intern.ts';
import { cannotSign, crash } from './guard.ts';
import {
  getNodeId,
  getNodeIndex,
  lapsedMs,
  nodeNames,
  timing,
  type Execution,
  type Node,
  type Scope,
  type World,
} from './world.ts';

/**
 * The effects of fence commands, power-offs and attestations, and which of them an execution
 * accepts as proof.
 */

const buildFenceOutput = (lease: Lease): Record<string, unknown> =>
  makeFenceOutput({ validator: lease.validator, term: lease.term, nonce: deriveFenceNonce(lease) });

const attestationBy = (by: string): Decision => ({
  by,
  answer: 'approve',
  statement: 'I pulled the plug.',
  atMs: 0,
});

const buildAttestation = (
  world: World,
  execution: Execution,
  term: Execution['attested'][number],
): ApprovalRecord =>
  makeApproval({
    purpose: 'attestation',
    state: 'approved',
    term,
    node: world.lease.holder,
    execution: execution.claim,
    decisions: [attestationBy(alex)],
  });

/**
 * EC2's description of an instance, which may be stale, and its response to a stop request, which
 * is current.
 */
const buildEc2Reading = (
  node: NodeId,
  options: { state: string; answered?: string | null; hibernates?: boolean },
): PowerReading => ({
  kind: 'ec2',
  node,
  instance: {
    state: options.state,
    hibernates: options.hibernates ?? false,
    reason: '',
    spot: false,
  },
  stopResponse: options.answered === undefined ? options.state : options.answered,
});

const proveByEc2 = (
  lease: Lease,
  node: NodeId,
  options: Parameters<typeof buildEc2Reading>[1],
): Proof => {
  const ask = {
    validator: lease.validator,
    node,
    term: lease.term,
    power: { kind: 'ec2' },
  } as const;
  return provePoweredOff(lease, {
    request: ask,
    ordered: true,
    reading: buildEc2Reading(node, options),
    atMs: 0,
  });
};

const uuid = '38947555-7742-3448-3784-823347823834';

/**
 * A controller that reported a running machine as off before any request, as one does just after
 * its own restart.
 */
const proveByFaultyController = (
  lease: Lease,
  options: {
    chassis: string | null;
    report: NodeReport | undefined;
    orderedTerms?: readonly OrderedTerm[];
  },
): Proof => {
  const power = {
    kind: 'redfish',
    url: 'https://10.0.0.9',
    system: '1',
    uuid,
    parameter: 'amber',
  } as const;
  const reading = {
    kind: 'redfish',
    node: lease.holder,
    host: '10.0.0.9',
    system: '1',
    uuid,
    state: 'Off',
    wasOn: false,
  } as const;
  const ask = { validator: lease.validator, node: lease.holder, term: lease.term, power };
  return provePoweredOff(lease, {
    request: ask,
    ordered: options.orderedTerms === undefined,
    orderedTerms: options.orderedTerms,
    reading: { ...reading, chassis: options.chassis },
    atMs: 0,
    report: options.report,
  });
};

const unverified = [
  { unitActive: 'active' },
  { unitMasked: false },
  { guardActive: 'active' },
  { tasks: 1 },
  { keyFiles: 1 },
  { ok: false },
];

/**
 * Offers false evidence to the kernel and returns whatever it accepts: a standby's report about
 * itself, a command that ran elsewhere or failed its checks, a machine that is still stopping,
 * operators who may not attest. This runs in every state, so any acceptance is found.
 */
const listAcceptedFalseProofs = memoize((lease: Lease): Evidence[] => {
  const others = [0, 1, 2].map(getNodeId).filter((id) => id !== lease.holder);
  const report = (fields: Partial<NodeReport>): NodeReport =>
    makeReport({ leaseMs: timing.leaseMs, armedTerm: lease.releasedTerm, ...fields });
  const stop = (instance: NodeId, nonce: string, output: unknown): Proof =>
    proveStopped(
      lease,
      { instance, nonce, commandId: 'c', output, report: undefined, atMs: 0 },
      deriveFenceNonce,
    );
  const attest = (fields: Partial<ApprovalRecord>): Proof =>
    proveAttested(
      lease,
      makeApproval({
        purpose: 'attestation',
        state: 'approved',
        term: lease.term,
        node: lease.holder,
        execution: lease.claim,
        decisions: [attestationBy(alex)],
        ...fields,
      }),
      { atMs: 0 },
    );
  const nonce = deriveFenceNonce(lease);
  const earlier = { ...lease, term: (lease.term - 1) as Term };
  const ordered = { validator: lease.validator, node: lease.holder, term: lease.term, wasOn: true };
  // A neighbour's order that was sent before this term, or for another validator or machine.
  const otherOrders = [
    { ...ordered, term: earlier.term },
    { ...ordered, validator: validatorId.parse('neighbour') },
    ...others.map((node) => ({ ...ordered, node })),
  ];
  const silent = report({ node: lease.holder, floor: earlier.term });
  const offered: Proof[] = [
    proveByFaultyController(lease, { chassis: 'Off', report: silent, orderedTerms: otherOrders }),
    proveByFaultyController(lease, {
      chassis: 'On',
      report: silent,
      orderedTerms: [...otherOrders, { ...ordered, wasOn: false }],
    }),
    ...others.flatMap((node) => [
      proveRelinquished(
        lease,
        report({ node, relinquished: { term: lease.term, watermark: null } }),
        { atMs: 0 },
      ),
      proveLapsed(lease, report({ node }), { waitedMs: lapsedMs, timing, atMs: 0 }),
      proveByEc2(lease, node, { state: 'stopped' }),
      stop(node, nonce, buildFenceOutput(lease)),
      attest({ node }),
    ]),
    proveLapsed(lease, report({ node: lease.holder, armed: false }), {
      waitedMs: lapsedMs,
      timing,
      atMs: 0,
    }),
    proveLapsed(
      lease,
      report({ node: lease.holder, armedTerm: (lease.releasedTerm - 1) as Term }),
      { waitedMs: lapsedMs, timing, atMs: 0 },
    ),
    ...['pending', 'running', 'stopping', 'shutting-down', 'unknown'].map((state) =>
      proveByEc2(lease, lease.holder, { state }),
    ),
    ...['running', 'stopping', 'unknown', null].map((stopResponse) =>
      proveByEc2(lease, lease.holder, { state: 'stopped', answered: stopResponse }),
    ),
    proveByEc2(lease, lease.holder, { state: 'stopped', hibernates: true }),
    ...['On', null].map((chassis) =>
      proveByFaultyController(lease, { chassis, report: report({ node: lease.holder }) }),
    ),
    ...[undefined, report({ node: lease.holder, floor: lease.term })].map((last) =>
      proveByFaultyController(lease, { chassis: 'Off', report: last }),
    ),
    ...unverified.map((fields) =>
      stop(lease.holder, nonce, { ...buildFenceOutput(lease), ...fields }),
    ),
    ...[undefined, null, {}, 'TimedOut'].map((output) => stop(lease.holder, nonce, output)),
    stop(lease.holder, deriveFenceNonce(earlier), buildFenceOutput(earlier)),
    attest({ decisions: [attestationBy(robin)] }),
    attest({ decisions: [attestationBy(robin.replace('requester', 'approver'))] }),
    attest({ decisions: [{ by: alex, answer: 'approve', atMs: 0 }] }),
    attest({ decisions: [{ ...attestationBy(alex), answer: 'deny' }], state: 'denied' }),
    attest({ state: 'pending' }),
    attest({ purpose: 'approval' }),
    attest({ quorum: 2 }),
    attest({
      quorum: 2,
      decisions: [attestationBy(alex), attestationBy(alex.replace('approver', 'admin'))],
    }),
    attest({ term: earlier.term, execution: run('earlier') }),
    attest({ execution: run('another') }),
  ];
  return offered.flatMap((proof) => (proof.outcome === 'proof' ? [proof.evidence] : []));
});

/** Hibernated: powered off, but able to resume with its memory. */
const keepsMemory = (node: Node): boolean => !node.on && (node.up || node.gate !== null);

/**
 * Every proof that the kernel accepts now. All reports, command results and power states are
 * offered, including those of other nodes, terms and executions, because the kernel must reject
 * them.
 */
export const listProofs = (world: World, execution: Execution, scope: Scope): Evidence[] => {
  const { lease } = world;
  const found: Evidence[] = [];
  const take = (kind: EvidenceKind, proof: () => Proof): void => {
    if (!scope.accepts.includes(kind) || found.some((evidence) => evidence.kind === kind)) return;
    const outcome = proof();
    if (outcome.outcome === 'proof') found.push(outcome.evidence);
  };
  for (const [index, node] of world.nodes.entries()) {
    take('relinquished', () => proveRelinquished(lease, node.report, { atMs: 0 }));
    take('lapsed', () =>
      proveLapsed(lease, node.report, { waitedMs: execution.waitedMs, timing, atMs: 0 }),
    );
    const off =
      !node.on ||
      scope.broken.includes('powered-off-view') ||
      (scope.broken.includes('powered-off') && node.switchedOff);
    // A description may be arbitrarily stale, so the worst case is offered.
    const reading = {
      state: 'stopped',
      answered: off ? 'stopped' : 'stopping',
      hibernates: keepsMemory(node),
    };
    take('powered-off', () =>
      proveByEc2(
        lease,
        getNodeId(index),
        scope.broken.includes('powered-off-memory') ? { ...reading, hibernates: false } : reading,
      ),
    );
    for (const command of node.commands) {
      const reportsSuccess = command.ran || scope.broken.includes('stopped');
      const options = {
        instance: getNodeId(index),
        nonce: deriveFenceNonce(command.lease),
        commandId: 'c',
        report: node.report,
        atMs: 0,
      };
      if (reportsSuccess) {
        take('stopped', () =>
          proveStopped(
            lease,
            { ...options, output: buildFenceOutput(command.lease) },
            deriveFenceNonce,
          ),
        );
      }
    }
  }
  found.push(...listAcceptedFalseProofs(lease).filter(({ kind }) => scope.accepts.includes(kind)));
  for (const term of execution.attested) {
    take('attested', () =>
      proveAttested(lease, buildAttestation(world, execution, term), { atMs: 0 }),
    );
  }
  return found;
};

const isFencing = (world: World, execution: Execution): boolean =>
  execution.at === 'Fence' &&
  world.lease.term === execution.term &&
  world.lease.claim === execution.claim &&
  world.lease.phase === 'FENCING';

const hasSentCommand = (node: Node, world: World): boolean =>
  node.commands.some(
    ({ lease }) => lease.term === world.lease.term && lease.claim === world.lease.claim,
  );

/** The actions that executions start outside the table. */
const fenceActionSteps = (world: World, scope: Scope, steps: Step<World>[]): void => {
  for (const [slot, execution] of world.executions.entries()) {
    if (!isFencing(world, execution)) continue;
    const index = getNodeIndex(world.lease.holder);
    const node = world.nodes[index];
    if (!node) continue;
    const name = nodeNames[index] ?? '';
    const withNode = (after: Node): World => ({
      ...world,
      nodes: replaceAt(world.nodes, index, after),
    });
    if (scope.accepts.includes('stopped') && !hasSentCommand(node, world)) {
      // One older command is kept, because neither its result nor its late arrival may count.
      const commands = [...node.commands.slice(-1), { lease: world.lease, ran: false }];
      steps.push({
        describe: () => `Execution ${execution.claim} sends the fence command to ${name}.`,
        to: withNode({ ...node, commands }),
      });
    }
    if (scope.accepts.includes('powered-off') && !node.switchedOff) {
      steps.push({
        describe: () => `Execution ${execution.claim} tells EC2 to power ${name} off.`,
        to: withNode({ ...node, switchedOff: true }),
        kind: 'trouble',
      });
    }
    const { term } = execution;
    const truthful = (cannotSign(node) && !keepsMemory(node)) || scope.broken.includes('attested');
    if (
      scope.accepts.includes('attested') &&
      truthful &&
      term !== null &&
      !execution.attested.includes(term)
    ) {
      const executions = replaceAt(world.executions, slot, {
        ...execution,
        attested: [...execution.attested, term],
      });
      steps.push({
        describe: () => `A person attests in term ${term} that ${name} cannot sign.`,
        to: { ...world, executions },
      });
    }
  }
};

/** Hibernation matters only if a power-off counts as proof. Otherwise it is just another stall. */
const canHibernate = ({ accepts }: Scope): boolean => accepts.includes('powered-off');

const machineSteps = (world: World, scope: Scope, steps: Step<World>[]): void => {
  for (const [index, node] of world.nodes.entries()) {
    const name = nodeNames[index] ?? '';
    const add = (description: string, after: Node, kind: StepKind = 'itself'): void => {
      steps.push({
        describe: () => description,
        to: { ...world, nodes: replaceAt(world.nodes, index, after) },
        kind,
      });
    };
    const off: Node = { ...crash(node), on: false, frozen: false, switchedOff: false };
    if (node.on && node.switchedOff) add(`EC2 powers ${name} off.`, off, 'trouble');
    if (!node.on) {
      add(
        `${name} is powered on; ${keepsMemory(node) ? 'it goes on where it was' : 'its guard has not started'}.`,
        { ...node, on: true },
      );
    }
    if (!node.on || node.frozen) continue;
    // With a closed gate, hibernation is the same as a stall.
    if (canHibernate(scope) && node.gate !== null) {
      add(`${name} hibernates.`, { ...node, on: false, switchedOff: false }, 'trouble');
    }
    for (const [commandIndex, command] of node.commands.entries()) {
      if (command.ran) continue;
      const commands = replaceAt(node.commands, commandIndex, { ...command, ran: true });
      add(
        `The fence command of term ${command.lease.term} runs on ${name}: unit stopped, guard stopped, key wiped.`,
        {
          ...crash(node),
          commands,
        },
      );
    }
  }
};

export const evidenceSteps = (world: World, scope: Scope): Step<World>[] => {
  const steps: Step<World>[] = [];
  fenceActionSteps(world, scope, steps);
  machineSteps(world, scope, steps);
  return steps;
};
