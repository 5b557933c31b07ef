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
import {
  decideRestart,
  findRestart,
  markRestart,
  readRestartMark,
} from '../../../core/safety/restart.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import { getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import { amber, attempt, birch, makeLease, proof, run } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeName } from './fence/world.ts';

/**
 * A holder is reinstated at any moment, also while it signs on in its old term. Reinstate reads and
 * writes in two steps. A client signs any slot up to the head that it does not know to be signed.
 * No slot may be signed twice, and a holder that signs on may lose none to the new watermark.
 */

export interface RestartScope {
  /**
   * - `daemon`: each stop erases its record, so a restart begins above the head.
   * - `signer`: its record is durable, and the watermark raises it.
   * - `tower`: its record replaces the watermark, if no other node has signed since.
   */
  readonly client: 'daemon' | 'signer' | 'tower';
  readonly terms: number;
  /** Reinstate always estimates, as it does before release 0.7.0. */
  readonly hasOldFunctions?: true;
  /**
   * - `as-new`: the guard opens a term that returns as if another node had signed last.
   * - `unmarked`: the guard trusts its own relinquish, which may come after Reinstate has read.
   * - `lost-record`: a restored disk opens a term that returns.
   * - `any-tower`: a node trusts its record of any earlier term.
   */
  readonly bug?: 'as-new' | 'unmarked' | 'lost-record' | 'any-tower';
}

const lastSlot = 2;

interface Node {
  /** The term in which it signs, or null. */
  readonly open: Term | null;
  /** Its client signs only above this slot. */
  readonly above: number;
  /** The term of its record on disk. Null if it has none. */
  readonly recorded: Term | null;
  /** This and the next two are in the table. */
  readonly declared: Term | undefined;
  readonly relinquished: number;
  readonly replacedTerm: number;
}

interface World {
  readonly lease: Lease;
  readonly nodes: Readonly<Record<string, Node>>;
  readonly head: number;
  readonly signed: readonly number[];
  /** The current term has replaced one that was interrupted. */
  readonly isResumed: boolean;
  /** Reinstate has read, and is about to write this. */
  readonly pending: LeaseWrite | null;
}

const first = 1 as Term;
const toWatermark = (slot: number): Watermark => ({ kind: 'slot', slot });
const getSlot = ({ watermark }: Partial<Lease>): number => (watermark ? getHeight(watermark) : -1);
const getNode = (world: World, id: NodeId): Node => world.nodes[id] as Node;

const withNode = (world: World, id: NodeId, changes: Partial<Node>): World => ({
  ...world,
  nodes: { ...world.nodes, [id]: { ...getNode(world, id), ...changes } },
});

const toReport = ({ declared, relinquished }: Node) => ({
  armedTerm: declared,
  ...(relinquished > 0 && { relinquished: { term: relinquished as Term, watermark: null } }),
});

const estimate = ({ head, lease }: World): Watermark =>
  chooseStartingWatermark({
    duty: { kind: 'slot' },
    head,
    margin: 0,
    before: lease.watermark ?? null,
  }).watermark as Watermark;

const planReinstatement = (world: World, scope: RestartScope): Step<World> => {
  const { lease, isResumed } = world;
  const { holder, term } = lease;
  const node = getNode(world, holder);
  const facts = { lease, report: toReport(node), replacedTerm: node.replacedTerm, isResumed };
  const restart = scope.hasOldFunctions ? null : decideRestart({ ...facts, changesKeys: false });
  const since = restart?.since ?? null;
  const key = { node: holder, term: (term + 1) as Term, box: '', dataKey: '', grantToken: '' };
  const pending = reinstate(lease, {
    holder,
    attempt: attempt(`reinstate/${term}`),
    sealed: restart && scope.bug !== 'unmarked' ? markRestart(key, restart) : key,
    ...(since === null && { watermark: estimate(world) }),
  });
  const signsOn = node.open === lease.releasedTerm && term === lease.releasedTerm + 1;
  const isNeedless = signsOn && since === null && !scope.hasOldFunctions;
  return {
    describe: () => `Reinstate reads the report of ${getNodeName(holder)}, and the head.`,
    to: { ...world, pending },
    wrong: isNeedless ? 'A holder that signs on gets an estimate.' : null,
  };
};

const listLeaseSteps = (world: World, scope: RestartScope): Step<World>[] => {
  const { lease, pending } = world;
  const { holder, term, phase } = lease;
  const candidate = holder === amber ? birch : amber;
  const options = { candidate, claim: run('move'), attempt: attempt(`move/${term}/${phase}`) };
  const write = (change: LeaseWrite, after: World): Step<World>[] => {
    const outcome = applyWrite(lease, change);
    if (outcome.outcome !== 'done' || outcome.earlier) return [];
    const to = { ...after, lease: outcome.lease };
    return [{ describe: () => `${change.transition} is written in term ${to.lease.term}.`, to }];
  };
  const isMidMove = phase === 'FENCING' || phase === 'FENCED';
  const hasTerms = term < scope.terms;
  const idle = { ...world, pending: null, isResumed: false };
  const evidence = proof({ node: holder, term });
  return [
    ...(hasTerms ? write(takeTerm(lease, options), { ...idle, isResumed: isMidMove }) : []),
    ...write(recordProof(lease, { ...options, evidence }), withNode(world, holder, { open: null })),
    ...write(
      release(lease, { ...options, watermark: estimate(world) }),
      withNode(idle, holder, { replacedTerm: term }),
    ),
    ...(hasTerms && isMidMove && !pending ? [planReinstatement(world, scope)] : []),
    ...(pending ? write(pending, idle) : []),
  ];
};

/** @returns the slot above which the client starts, or null if its guard refuses the term. */
const findStart = (world: World, node: Node, { client, bug }: RestartScope): number | null => {
  const { lease, head } = world;
  const restart = bug === 'as-new' ? null : findRestart(lease, toReport(node));
  const isReopening = node.declared === lease.term;
  const isResumed = isReopening || restart !== null;
  const watermark = getSlot(lease);
  if (client === 'daemon') return isResumed ? Math.max(watermark, head) : watermark;
  const needsRecord = bug === 'lost-record' ? isReopening : isResumed;
  if (node.recorded === null) return needsRecord ? null : watermark;
  if (client === 'signer') return Math.max(watermark, node.above);
  const since = bug === 'any-tower' && readRestartMark(lease.sealed) ? first : restart?.since;
  if (node.recorded >= (since ?? lease.term)) return node.above;
  return isResumed ? Math.max(watermark, head) : watermark;
};

const listNodeSteps = (world: World, id: NodeId, scope: RestartScope): Step<World>[] => {
  const { lease, head, signed } = world;
  const node = getNode(world, id);
  const steps: Step<World>[] = [];
  const act = (text: string, changes: Partial<Node>): void => {
    steps.push({ describe: () => `${getNodeName(id)} ${text}.`, to: withNode(world, id, changes) });
  };
  if (node.open !== null) {
    act('stops signing', { open: null, ...(scope.client === 'daemon' && { above: 0 }) });
    for (let slot = node.above + 1; slot <= head; slot += 1) {
      steps.push({
        describe: () => `${getNodeName(id)} signs slot ${slot} in term ${node.open}.`,
        to: { ...withNode(world, id, { above: slot }), signed: [...signed, slot].toSorted() },
        wrong: signed.includes(slot) ? `Slot ${slot} is signed twice.` : null,
      });
    }
    return steps;
  }
  if (scope.client === 'signer') act('loses its record', { recorded: null, above: 0 });
  if (lease.holder !== id || lease.term <= node.relinquished) return steps;
  if (lease.phase !== 'RELEASED') {
    act(`relinquishes term ${lease.term}`, { relinquished: lease.term });
    return steps;
  }
  const above = findStart(world, node, scope);
  const { term } = lease;
  if (above !== null) {
    act(`opens term ${term}, above ${above}`, {
      open: term,
      declared: term,
      recorded: term,
      above,
    });
  }
  return steps;
};

const standby: Node = {
  open: null,
  above: 0,
  recorded: null,
  declared: undefined,
  relinquished: 0,
  replacedTerm: 0,
};

export const restartModel = (name: string, scope: RestartScope): Model<World> => ({
  name,
  initial: {
    lease: makeLease({ phase: 'RELEASED', watermark: toWatermark(0) }),
    nodes: {
      [amber]: { ...standby, open: first, recorded: first, declared: first },
      [birch]: standby,
    },
    head: 0,
    signed: [],
    isResumed: false,
    pending: null,
  },
  steps: (world) => [
    ...(world.head < lastSlot
      ? [{ describe: () => 'A slot begins.', to: { ...world, head: world.head + 1 } }]
      : []),
    ...listLeaseSteps(world, scope),
    ...[amber, birch].flatMap((id) => listNodeSteps(world, id, scope)),
  ],
  wrong: () => null,
  encode: ({ lease, pending, ...rest }) =>
    JSON.stringify([
      [lease.term, lease.phase, lease.holder, lease.releasedTerm, lease.evidence !== undefined],
      [getSlot(lease), readRestartMark(lease.sealed)],
      pending && [getSlot(pending.set), readRestartMark(pending.set.sealed)],
      rest,
    ]),
});
