import {
  applyWrite,
  recordProof,
  reinstate,
  release,
  takeTerm,
  type Lease,
  type LeaseWrite,
} from '../../../../core/safety/lease.ts';
import {
  respondToRequest,
  hasLivePromise,
  buildPromiseFields,
  checkUnanimous,
  type PromiseResponse,
  type ResponderState,
} from '../../../../core/safety/peer-promises.ts';
import { proveLapsed, proveRelinquished } from '../../../../core/safety/proofs.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import {
  maySign,
  createHoldState,
  onDeadline,
  onPromises,
  onRead,
  onRelinquished,
} from '../../../../core/safety/right-to-sign.ts';
import { attempt, v } from '../../../support/core.ts';
import type { Step } from '../explorer.ts';
import { getNodeId, getNodeIndex, getNodeName, nodeNames } from '../fence/world.ts';
import { replaceAt } from '../intern.ts';
import {
  claim,
  nonce,
  now,
  listPeers,
  getInitialPromiseMs,
  getTiming,
  type AskScope,
  type AskWorld,
  type Node,
} from './world.ts';

const leaseStep = (world: AskWorld, write: LeaseWrite): AskWorld | null => {
  const outcome = applyWrite(world.lease, write);
  return outcome.outcome === 'done' && !outcome.earlier
    ? { ...world, lease: { ...outcome.lease, version: 0, attempt: attempt('x') } }
    : null;
};

/**
 * The candidate's report, as `proveLapsed` gets it. With `testimony` broken, it never blocks the
 * proof.
 */
const getCandidateReport = (world: AskWorld, scope: AskScope): NodeReport | undefined => {
  const report = world.nodes[getNodeIndex(world.lease.candidate)]?.report;
  return report && scope.broken === 'testimony'
    ? { ...report, floor: world.lease.term, promised: false }
    : report;
};

const getHolderReport = (world: AskWorld, scope: AskScope): NodeReport | undefined => {
  const report = world.nodes[getNodeIndex(world.lease.holder)]?.report;
  // A holder that declares peers from which it requests no promises.
  return report?.asks && (scope.broken === 'not-asked' || scope.broken === 'testimony')
    ? {
        ...report,
        asks: world.nodes
          .map((_, position) => getNodeId(position))
          .filter((id) => id !== world.lease.holder),
      }
    : report;
};

export const leaseSteps = (world: AskWorld, scope: AskScope): Step<AskWorld>[] => {
  const { lease } = world;
  const steps: Step<AskWorld>[] = [];
  const add = (description: string, to: AskWorld | null): void => {
    if (to) steps.push({ describe: () => description, to });
  };
  const owner = { validator: v, term: lease.term, claim };
  if (lease.term < scope.terms) {
    for (const [index, name] of nodeNames.slice(0, scope.nodes).entries()) {
      if (getNodeId(index) === lease.holder) continue;
      const taken = leaseStep(
        world,
        takeTerm(lease, { claim, candidate: getNodeId(index), attempt: attempt('TakeTerm') }),
      );
      add(
        `Term ${lease.term + 1} is taken, for ${name}.`,
        taken && { ...taken, proof: null, waitedMs: 0, haste: 1 },
      );
    }
  }
  if (lease.phase !== 'FENCING') return steps;
  const holderReport = getHolderReport(world, scope);
  for (const proof of [
    proveRelinquished(lease, holderReport, { atMs: 0 }),
    proveLapsed(lease, holderReport, {
      waitedMs: world.waitedMs,
      timing: getTiming(scope),
      atMs: 0,
      candidate: getCandidateReport(world, scope),
    }),
  ]) {
    if (world.proof !== null || proof.outcome === 'none') continue;
    add(`The failover finds it proven: ${proof.evidence.kind}.`, {
      ...world,
      proof: proof.evidence,
    });
  }
  if (world.proof) {
    const fenced = leaseStep(
      world,
      recordProof(owner, { evidence: world.proof, attempt: attempt('RecordProof') }),
    );
    const released =
      fenced &&
      leaseStep(
        fenced,
        release(owner, { candidate: lease.candidate, attempt: attempt('Release') }),
      );
    add(
      `${getNodeName(lease.candidate)} is released in term ${lease.term}.`,
      released && { ...released, proof: null },
    );
  }
  if (lease.term < scope.terms) {
    add(
      `${getNodeName(lease.holder)} is reinstated.`,
      leaseStep(
        { ...world, proof: null },
        reinstate(owner, { holder: lease.holder, attempt: attempt('Reinstate') }),
      ),
    );
  }
  return steps;
};

type AddStep = (description: string, node: Partial<Node>, others?: readonly Node[]) => void;

const applyRead = (node: Node, lease: Lease, scope: AskScope): Partial<Node> => {
  const step = onRead(node.hold, { sentMs: now, lease }, getTiming(scope));
  // With `testimony` broken, a guard that has promised delays opening instead.
  if (
    step.action === 'open' &&
    scope.broken === 'testimony' &&
    hasLivePromise(node.promises, now)
  ) {
    return {};
  }
  const { state } = step;
  const slack = state.deadlineMs === node.hold.deadlineMs ? node.slack : 1;
  const closed = state.term === null ? { gate: null, slack: 0, asking: null } : { slack };
  return { hold: state, owed: step.relinquish ?? node.owed, ...closed };
};

const buildReport = (node: Node, index: number, scope: AskScope): NodeReport => {
  const { term } = node.hold;
  // A guard's first report inherits the highest term of the report that it replaces. If another
  // report lands first, this one is refused.
  const before = node.wrote ? 0 : node.report.floor;
  const promiseFields = buildPromiseFields(
    { highestTermSeen: Math.max(node.hold.highestTermSeen, before) },
    node.promises,
    now,
  );
  const armed =
    term === null ? {} : { armedTerm: term, asks: listPeers(index, scope).map(getNodeId) };
  const owed =
    node.owed !== null && node.gate === null
      ? { relinquished: { term: node.owed, watermark: null } }
      : {};
  return {
    ...node.report,
    ...armed,
    ...owed,
    ...promiseFields,
    promised: node.glimpse ?? promiseFields.promised ?? true,
  };
};

/** The report is stored and acknowledged. A term's declaration is stored before its gate opens. */
const acknowledgeReport = (node: Node): Partial<Node> => {
  const { posted, hold, owed } = node;
  if (!posted) return {};
  const isRelinquished = owed !== null && posted.relinquished?.term === owed;
  const gate = hold.term !== null && posted.armedTerm === hold.term ? hold.term : node.gate;
  const updated = { ...hold, highestTermSeen: Math.max(hold.highestTermSeen, posted.floor) };
  const changes = isRelinquished
    ? { hold: onRelinquished(updated, owed), owed: null }
    : { hold: updated };
  return { report: posted, posted: null, late: null, wrote: true, gate, ...changes };
};

const respond = (
  world: AskWorld,
  scope: AskScope,
  asker: number,
  to: number,
): { given: PromiseResponse; peer: Node } | null => {
  const [asking, peer] = [world.nodes[asker]?.asking, world.nodes[to]];
  const request = asking?.round.requests.find(({ asked }) => asked === getNodeId(to));
  if (!peer?.up || !request) return null;
  const isWriter = scope.broken === 'late-word' || peer.wrote;
  const responder: ResponderState = {
    validator: v,
    hold: peer.hold,
    promises: peer.promises,
    writer: { mode: isWriter ? 'writer' : 'new', ackedMs: now },
    idle: peer.gate === null,
    peers: nodeNames.map((_, position) => getNodeId(position)),
  };
  const { answer: response, promises } = respondToRequest(responder, request, now);
  return response.outcome === 'promised'
    ? { given: response, peer: { ...peer, promises, haste: 1 } }
    : null;
};

const promiseSteps = (world: AskWorld, scope: AskScope, index: number, add: AddStep): void => {
  const node = world.nodes[index];
  const name = nodeNames[index] ?? '';
  if (!node || node.gate === null) return;
  const { asking, hold } = node;
  const { term } = hold;
  const { promiseMs } = getTiming(scope);
  if (asking === null && term !== null && maySign(hold, now)) {
    const peers = listPeers(index, scope).map(getNodeId);
    const requests = peers.map((asked) => ({
      validator: v,
      asker: getNodeId(index),
      asked,
      term,
      promiseMs,
      nonce,
    }));
    add(`${name} asks ${peers.map(getNodeName).join(' and ')}.`, {
      asking: {
        round: { term, sentMs: now, promiseMs, requests },
        slack: 1,
        given: peers.map(() => null),
      },
    });
  }
  if (asking === null) return;
  for (const [position, peer] of listPeers(index, scope).entries()) {
    const promised = asking.given[position] === null ? respond(world, scope, index, peer) : null;
    if (promised) {
      add(
        `${nodeNames[peer] ?? ''} promises ${name}.`,
        { asking: { ...asking, given: replaceAt(asking.given, position, promised.given) } },
        replaceAt(world.nodes, peer, promised.peer),
      );
    }
  }
  const declaredPeers = node.report.asks ?? [];
  if (checkUnanimous(asking.round, declaredPeers, asking.given) !== null) return;
  const state = onPromises(hold, asking.round, getTiming(scope), now);
  const renewed = state.deadlineMs !== hold.deadlineMs;
  add(`All have promised: ${name} goes on.`, {
    hold: state,
    slack: renewed ? asking.slack : node.slack,
    asking: null,
  });
};

const crash = (node: Node): Partial<Node> => ({
  up: false,
  hold: createHoldState(node.hold.node, { relinquished: 0, highestTermSeen: 0 }),
  slack: 0,
  gate: null,
  owed: null,
  asking: null,
  promises: null,
  wrote: false,
  posted: null,
  late: node.posted ?? node.late,
  glimpse: null,
});

export const encodeReport = ({
  armedTerm,
  asks: declaredPeers,
  relinquished,
  floor,
  promised,
}: NodeReport): string =>
  [
    armedTerm,
    declaredPeers?.map(getNodeName).join('/') ?? '',
    relinquished?.term ?? 0,
    floor,
    promised,
  ].join(',');

export const nodeSteps = (world: AskWorld, scope: AskScope, index: number): Step<AskWorld>[] => {
  const node = world.nodes[index];
  const name = nodeNames[index] ?? '';
  const steps: Step<AskWorld>[] = [];
  if (!node) return steps;
  const add: AddStep = (description, after, others = world.nodes) => {
    steps.push({
      describe: () => description,
      to: { ...world, nodes: replaceAt(others, index, { ...(others[index] ?? node), ...after }) },
    });
  };
  if (node.late) {
    add(`A report of an earlier life of ${name} is written.`, {
      report: node.late,
      late: null,
      posted: null,
    });
  }
  if (!node.up) {
    const persisted = {
      relinquished: node.report.relinquished?.term ?? 0,
      highestTermSeen: node.report.floor,
    };
    add(`The guard of ${name} starts.`, {
      up: true,
      hold: createHoldState(node.hold.node, persisted),
      promises: { untilMs: getInitialPromiseMs(scope) },
      haste: 1,
    });
    return steps;
  }
  add(
    `${name} reads term ${world.lease.term}, ${world.lease.phase}.`,
    applyRead(node, world.lease, scope),
  );
  if (node.hold.term !== null && !maySign(node.hold, now)) {
    add(`The deadline of ${name} has passed.`, {
      hold: onDeadline(node.hold, now).state,
      slack: 0,
      gate: null,
      asking: null,
    });
  }
  const report = buildReport(node, index, scope);
  const torn = scope.broken === 'instants';
  const opens = !node.wrote || (node.hold.term !== null && node.gate === null);
  if (torn && node.glimpse === null) {
    add(`${name} looks at its promises.`, { glimpse: hasLivePromise(node.promises, now) });
  }
  if (
    node.posted === null &&
    (!torn || node.glimpse !== null) &&
    (opens || encodeReport(report) !== encodeReport(node.report))
  ) {
    add(
      `${name} sends its report: floor ${report.floor}, ${report.promised === true ? 'promised' : 'nothing promised'}.`,
      {
        posted: report,
        glimpse: null,
      },
    );
  }
  if (node.posted) add(`The report of ${name} is written, and it knows.`, acknowledgeReport(node));
  promiseSteps(world, scope, index, add);
  if (world.deaths < scope.deaths) {
    add(`The guard of ${name} dies.`, crash(node));
    const last = steps.pop();
    if (last) steps.push({ ...last, to: { ...last.to, deaths: world.deaths + 1 } });
  }
  return steps;
};
