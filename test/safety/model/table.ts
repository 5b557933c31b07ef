import type { EvidenceKind } from '../../../core/safety/evidence.ts';
import { nextTerm } from '../../../core/safety/ids.ts';
import {
  applyWrite,
  recordProof,
  reinstate,
  release,
  settle,
  takeTerm,
  type Lease,
  type LeaseWrite,
} from '../../../core/safety/lease.ts';
import { findLostTerm } from '../../../core/safety/sole-writer.ts';
import {
  findAbandonedTerm,
  computeNextTerm,
  checkLapseAllowed,
  checkTableIdentity,
  type ReportWithTable,
  type TableFacts,
} from '../../../core/safety/table-identity.ts';
import { attempt, makeLease, proof, makeReport, run, t, v } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeId, nodeNames } from './fence/world.ts';
import { replaceAt } from './intern.ts';

/**
 * The lease table is copied at any moment, and both tables respond from then on. The functions and
 * operators switch to the copy once. Guards are restarted on it one at a time, or stay on the
 * original. Machines that were stopped by force come back with their old configuration.
 */

export interface TableScope {
  readonly nodes: 2 | 3;
  readonly terms: number;
  /**
   * The rule to break.
   * - `asks-nobody`: a release does not check which table the nodes use.
   * - `lapse`: a lapse counts regardless of which table the guard reads.
   * - `goes-on`: a guard that starts on a copy continues in the copied term.
   */
  readonly broken: 'asks-nobody' | 'lapse' | 'goes-on' | null;
}

type TableName = 'before' | 'copy';

interface Node {
  /** The table that its guard is configured for. */
  readonly rests: TableName;
  /** The table that its disk last used. */
  readonly kept: TableName;
  readonly up: boolean;
  /** The highest term that its disk has seen. */
  readonly seen: number;
  /** The term in which it is signing. */
  readonly signs: number | null;
}

interface Items {
  readonly lease: Lease;
  readonly reports: readonly ReportWithTable[];
}

interface TableWorld {
  readonly before: Items;
  readonly copy: Items | null;
  /** The table that the functions and operators use. */
  readonly stack: TableName;
  readonly nodes: readonly Node[];
}

const facts: Readonly<Record<TableName, TableFacts>> = {
  before: { id: 'before', restored: null },
  copy: { id: 'copy', restored: { from: 'before', atMs: 0 } },
};
const adoption = { table: 'copy', validators: [v], without: [], by: 'a person', atMs: 0 };

const getItems = (world: TableWorld, table: TableName): Items =>
  table === 'copy' && world.copy ? world.copy : world.before;
const withItems = (world: TableWorld, table: TableName, changes: Partial<Items>): TableWorld => ({
  ...world,
  [table]: { ...getItems(world, table), ...changes },
});
const withNode = (world: TableWorld, index: number, changes: Partial<Node>): TableWorld => ({
  ...world,
  nodes: replaceAt(world.nodes, index, { ...(world.nodes[index] as Node), ...changes }),
});
const withReport = (
  world: TableWorld,
  table: TableName,
  index: number,
  changes: Partial<ReportWithTable>,
): TableWorld => {
  const { reports } = getItems(world, table);
  return withItems(world, table, {
    reports: replaceAt(reports, index, { ...(reports[index] as ReportWithTable), ...changes }),
  });
};

/** Restarts a guard on a table, like `Reporter.start` and its first report. */
const restartGuard = (
  world: TableWorld,
  index: number,
  table: TableName,
  { broken }: TableScope,
): TableWorld => {
  const node = world.nodes[index] as Node;
  const { lease, reports } = getItems(world, table);
  const report = reports[index] as ReportWithTable;
  const moved = broken !== 'goes-on' && node.kept !== table;
  const abandonedTerm = findAbandonedTerm({
    node: getNodeId(index),
    moved,
    highestTermSeen: Math.max(report.floor, node.seen),
    report,
    lease,
  });
  const reported = withReport(
    world,
    table,
    index,
    abandonedTerm === 0 ? {} : findLostTerm(report, null, abandonedTerm),
  );
  return withNode(reported, index, { rests: table, kept: table, up: true, signs: null });
};

const guardSteps = (world: TableWorld, scope: TableScope, index: number): Step<TableWorld>[] => {
  const node = world.nodes[index] as Node;
  const name = nodeNames[index] ?? '';
  const steps: Step<TableWorld>[] = [
    {
      describe: () =>
        `The guard of ${name} starts anew, with the table ${node.rests === 'copy' ? 'that is the copy' : 'before'}.`,
      to: restartGuard(world, index, node.rests, scope),
    },
  ];
  if (world.copy && node.rests === 'before') {
    steps.push({
      describe: () => `The guard of ${name} is started with the copy.`,
      to: restartGuard(world, index, 'copy', scope),
    });
  }
  if (!node.up) return steps;
  const { lease, reports } = getItems(world, node.rests);
  const report = reports[index] as ReportWithTable;
  const tableClaim = { table: facts[node.rests].id, term: node.seen };
  if (report.rest?.table !== tableClaim.table) {
    steps.push({
      describe: () => `The guard of ${name} names its table.`,
      to: withReport(world, node.rests, index, { rest: tableClaim }),
    });
  }
  const settled = lease.phase === 'HELD' || lease.phase === 'RELEASED';
  const isHolder =
    lease.holder === getNodeId(index) && lease.term > (report.relinquished?.term ?? 0);
  if (lease.term < report.floor) return steps;
  if (isHolder && settled && node.signs !== lease.term) {
    const opened = withReport(world, node.rests, index, {
      armedTerm: lease.term,
      floor: lease.term,
    });
    steps.push({
      describe: () => `${name} reads that it holds term ${lease.term}, and signs.`,
      to: withNode(opened, index, { signs: lease.term, seen: lease.term }),
    });
  }
  if (isHolder && !settled) {
    const relinquished = withReport(world, node.rests, index, {
      relinquished: { term: lease.term, watermark: null },
      floor: lease.term,
    });
    steps.push({
      describe: () =>
        `${name} reads that it is to be fenced, stops, and gives up term ${lease.term}.`,
      to: withNode(relinquished, index, { signs: null }),
    });
  }
  if (!isHolder && node.signs !== null) {
    steps.push({
      describe: () => `${name} reads that it holds nothing, and stops.`,
      to: withNode(withReport(world, node.rests, index, { floor: lease.term }), index, {
        signs: null,
      }),
    });
  }
  return steps;
};

const claim = run('one');

const applyToStack = (world: TableWorld, write: LeaseWrite): TableWorld => {
  const outcome = applyWrite(getItems(world, world.stack).lease, write);
  return outcome.outcome === 'done'
    ? withItems(world, world.stack, { lease: outcome.lease })
    : world;
};

/**
 * Changes the world so that this kind of evidence is true of the holder, or returns null if it
 * cannot be.
 */
const establishEvidence = (
  world: TableWorld,
  kind: EvidenceKind,
  scope: TableScope,
): TableWorld | null => {
  const { lease, reports } = getItems(world, world.stack);
  const index = world.nodes.findIndex((_, at) => getNodeId(at) === lease.holder);
  const [node, report] = [world.nodes[index] as Node, reports[index] as ReportWithTable];
  if (kind === 'relinquished') return report.relinquished?.term === lease.term ? world : null;
  if (kind === 'stopped') return withNode(world, index, { up: false, signs: null });
  if (scope.broken !== 'lapse' && checkLapseAllowed(report, facts[world.stack]) !== null)
    return null;
  // A guard that cannot read the lease closes on its own. One that reads another table is not cut
  // off.
  return node.rests === world.stack ? withNode(world, index, { signs: null }) : world;
};

const functionSteps = (world: TableWorld, scope: TableScope): Step<TableWorld>[] => {
  const { lease, reports } = getItems(world, world.stack);
  const nodes = world.nodes.map((_, index) => ({
    id: getNodeId(index),
    name: nodeNames[index] ?? '',
  }));
  const mayRelease = (relinquishes: boolean): boolean => {
    if (scope.broken === 'asks-nobody' || scope.broken === 'lapse') return true;
    const reportsByNode = Object.fromEntries(reports.map((report) => [report.node, report]));
    return (
      checkTableIdentity({
        validator: v,
        nodes,
        table: facts[world.stack],
        adoption,
        reports: reportsByNode,
        lease,
        relinquishes,
      }) === null
    );
  };
  const owner = { validator: v, term: lease.term, claim };
  const attemptFor = (transition: string) =>
    attempt(`one/${transition}/${lease.term}/${lease.version}`);
  if (lease.phase === 'RELEASED') {
    return [
      {
        describe: () => `The lease of term ${lease.term} is settled.`,
        to: applyToStack(world, settle(owner, { attempt: attemptFor('Settle') })),
      },
    ];
  }
  if (lease.phase === 'HELD') {
    const next = computeNextTerm(lease, reports);
    if (next > scope.terms || !mayRelease(true)) return [];
    return nodes.map(({ id, name }) => {
      const write = takeTerm(lease, {
        claim,
        candidate: id,
        attempt: attemptFor('TakeTerm'),
        reports,
      });
      return {
        describe: () => `A person moves the right to sign to ${name}: term ${next} is taken.`,
        to: applyToStack(world, write),
      };
    });
  }
  const steps: Step<TableWorld>[] = [];
  if (lease.phase === 'FENCING') {
    for (const kind of ['relinquished', 'stopped', 'lapsed'] as const) {
      const to = establishEvidence(world, kind, scope);
      if (!to) continue;
      const evidence = proof({ kind, node: lease.holder, term: lease.term });
      steps.push({
        describe: () => `The holder is proven fenced: ${kind}.`,
        to: applyToStack(to, recordProof(owner, { evidence, attempt: attemptFor('RecordProof') })),
      });
    }
    if (
      lease.candidate === lease.holder &&
      nextTerm(lease.term) <= scope.terms &&
      mayRelease(true)
    ) {
      steps.push({
        describe: () => `The holder gets term ${lease.term + 1}.`,
        to: applyToStack(
          world,
          reinstate(owner, { holder: lease.holder, attempt: attemptFor('Reinstate') }),
        ),
      });
    }
  }
  if (
    lease.phase === 'FENCED' &&
    lease.candidate !== lease.holder &&
    mayRelease(lease.evidence?.kind === 'relinquished')
  ) {
    steps.push({
      describe: () => `The key is released in term ${lease.term}.`,
      to: applyToStack(
        world,
        release(owner, { candidate: lease.candidate, attempt: attemptFor('Release') }),
      ),
    });
  }
  return steps;
};

const restoreSteps = (world: TableWorld): Step<TableWorld>[] => {
  if (!world.copy) {
    return [{ describe: () => 'The table is copied.', to: { ...world, copy: world.before } }];
  }
  return world.stack === 'copy'
    ? []
    : [
        {
          describe: () => 'Functions and people use the copy from now on, and adopt it.',
          to: { ...world, stack: 'copy' },
        },
      ];
};

const encodeItems = (items: Items | null): string =>
  items === null
    ? ''
    : [
        items.lease.term,
        items.lease.phase,
        items.lease.holder,
        items.lease.candidate,
        items.lease.releasedTerm,
        items.lease.evidence?.kind,
        ...items.reports.map(({ armedTerm, relinquished, floor, rest }) =>
          [armedTerm, relinquished?.term, floor, rest?.table, rest?.term].join('.'),
        ),
      ].join(',');

export const tableModel = (name: string, scope: TableScope): Model<TableWorld> => ({
  name,
  initial: {
    before: {
      lease: makeLease({ term: t(1) }),
      reports: Array.from({ length: scope.nodes }, (_, index) => {
        const { armedTerm: _armed, ...blank } = makeReport({ node: getNodeId(index), floor: 1 });
        return { ...blank, rest: { table: 'before', term: 1 } };
      }),
    },
    copy: null,
    stack: 'before',
    nodes: Array.from({ length: scope.nodes }, (): Node => ({
      rests: 'before',
      kept: 'before',
      up: true,
      seen: 1,
      signs: null,
    })),
  },
  steps: (world) => [
    ...functionSteps(world, scope),
    ...world.nodes.flatMap((_, index) => guardSteps(world, scope, index)),
    ...restoreSteps(world),
  ],
  wrong: ({ nodes }) => {
    const signing = nodes.flatMap(({ signs }, index) =>
      signs === null ? [] : [nodeNames[index] ?? ''],
    );
    return signing.length > 1 ? `${signing.join(' and ')} sign at once.` : null;
  },
  encode: ({ before, copy, stack, nodes }) =>
    [
      encodeItems(before),
      encodeItems(copy),
      stack,
      ...nodes.map(({ rests, kept, up, seen, signs }) => [rests, kept, up, seen, signs].join('.')),
    ].join(';'),
});
