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
import { attempt, makeLease, proof, reportOf, run, t, v } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { idOf, nodeNames } from './fence/world.ts';
import { replaced } from './intern.ts';

/**
 * The lease table is copied at any moment, and both tables answer from then on. Functions and
 * people go over to the copy once; guards are started there one by one, or go on with the table
 * before. Machines that were stopped by force come back with the configuration that they had.
 */

export interface TableScope {
  readonly nodes: 2 | 3;
  readonly terms: number;
  /**
   * `asks-nobody`: nobody looks who rests on the table before a release. `lapse`: time is taken for
   * proof whatever table the guard reads. `goes-on`: a guard that starts in a copy goes on in the
   * term that the copy gives it.
   */
  readonly broken: 'asks-nobody' | 'lapse' | 'goes-on' | null;
}

type Which = 'before' | 'copy';

interface Node {
  /** The table that its guard is configured for. */
  readonly rests: Which;
  /** The table that its disk rested on last. */
  readonly kept: Which;
  readonly up: boolean;
  /** The highest term that its disk has seen. */
  readonly seen: number;
  /** The term by which it signs now. */
  readonly signs: number | null;
}

interface Items {
  readonly lease: Lease;
  readonly reports: readonly ReportWithTable[];
}

interface TableWorld {
  readonly before: Items;
  readonly copy: Items | null;
  /** Which table functions and people use. */
  readonly stack: Which;
  readonly nodes: readonly Node[];
}

const facts: Readonly<Record<Which, TableFacts>> = {
  before: { id: 'before', restored: null },
  copy: { id: 'copy', restored: { from: 'before', atMs: 0 } },
};
const adoption = { table: 'copy', validators: [v], without: [], by: 'a person', atMs: 0 };

const itemsOf = (world: TableWorld, which: Which): Items =>
  which === 'copy' && world.copy ? world.copy : world.before;
const withItems = (world: TableWorld, which: Which, of: Partial<Items>): TableWorld => ({
  ...world,
  [which]: { ...itemsOf(world, which), ...of },
});
const withNode = (world: TableWorld, index: number, of: Partial<Node>): TableWorld => ({
  ...world,
  nodes: replaced(world.nodes, index, { ...(world.nodes[index] as Node), ...of }),
});
const withReport = (
  world: TableWorld,
  which: Which,
  index: number,
  of: Partial<ReportWithTable>,
): TableWorld => {
  const { reports } = itemsOf(world, which);
  return withItems(world, which, {
    reports: replaced(reports, index, { ...(reports[index] as ReportWithTable), ...of }),
  });
};

/**
 * It stops, and starts anew with the table that its configuration names: what `Reporter.start` and
 * the first report of it do.
 */
const started = (
  world: TableWorld,
  index: number,
  rests: Which,
  { broken }: TableScope,
): TableWorld => {
  const node = world.nodes[index] as Node;
  const { lease, reports } = itemsOf(world, rests);
  const report = reports[index] as ReportWithTable;
  const moved = broken !== 'goes-on' && node.kept !== rests;
  const past = findAbandonedTerm({
    node: idOf(index),
    moved,
    highestTermSeen: Math.max(report.floor, node.seen),
    report,
    lease,
  });
  const told = withReport(world, rests, index, past === 0 ? {} : findLostTerm(report, null, past));
  return withNode(told, index, { rests, kept: rests, up: true, signs: null });
};

const guardSteps = (world: TableWorld, scope: TableScope, index: number): Step<TableWorld>[] => {
  const node = world.nodes[index] as Node;
  const name = nodeNames[index] ?? '';
  const steps: Step<TableWorld>[] = [
    {
      say: () =>
        `The guard of ${name} starts anew, with the table ${node.rests === 'copy' ? 'that is the copy' : 'before'}.`,
      to: started(world, index, node.rests, scope),
    },
  ];
  if (world.copy && node.rests === 'before') {
    steps.push({
      say: () => `The guard of ${name} is started with the copy.`,
      to: started(world, index, 'copy', scope),
    });
  }
  if (!node.up) return steps;
  const { lease, reports } = itemsOf(world, node.rests);
  const report = reports[index] as ReportWithTable;
  const rest = { table: facts[node.rests].id, term: node.seen };
  if (report.rest?.table !== rest.table) {
    steps.push({
      say: () => `The guard of ${name} names its table.`,
      to: withReport(world, node.rests, index, { rest }),
    });
  }
  const settled = lease.phase === 'HELD' || lease.phase === 'RELEASED';
  const given = lease.holder === idOf(index) && lease.term > (report.relinquished?.term ?? 0);
  if (lease.term < report.floor) return steps;
  if (given && settled && node.signs !== lease.term) {
    const opened = withReport(world, node.rests, index, {
      armedTerm: lease.term,
      floor: lease.term,
    });
    steps.push({
      say: () => `${name} reads that it holds term ${lease.term}, and signs.`,
      to: withNode(opened, index, { signs: lease.term, seen: lease.term }),
    });
  }
  if (given && !settled) {
    const over = withReport(world, node.rests, index, {
      relinquished: { term: lease.term, watermark: null },
      floor: lease.term,
    });
    steps.push({
      say: () => `${name} reads that it is to be fenced, stops, and gives up term ${lease.term}.`,
      to: withNode(over, index, { signs: null }),
    });
  }
  if (!given && node.signs !== null) {
    steps.push({
      say: () => `${name} reads that it holds nothing, and stops.`,
      to: withNode(withReport(world, node.rests, index, { floor: lease.term }), index, {
        signs: null,
      }),
    });
  }
  return steps;
};

const claim = run('one');

const written = (world: TableWorld, write: LeaseWrite): TableWorld => {
  const outcome = applyWrite(itemsOf(world, world.stack).lease, write);
  return outcome.outcome === 'done'
    ? withItems(world, world.stack, { lease: outcome.lease })
    : world;
};

/** What each kind of evidence takes: the world is made so that it is true of this very machine. */
const proven = (world: TableWorld, kind: EvidenceKind, scope: TableScope): TableWorld | null => {
  const { lease, reports } = itemsOf(world, world.stack);
  const index = world.nodes.findIndex((_, at) => idOf(at) === lease.holder);
  const [node, report] = [world.nodes[index] as Node, reports[index] as ReportWithTable];
  if (kind === 'relinquished') return report.relinquished?.term === lease.term ? world : null;
  if (kind === 'stopped') return withNode(world, index, { up: false, signs: null });
  if (scope.broken !== 'lapse' && checkLapseAllowed(report, facts[world.stack]) !== null)
    return null;
  // A guard that cannot read the term closes by itself; one that reads another table is not cut
  // off.
  return node.rests === world.stack ? withNode(world, index, { signs: null }) : world;
};

const functionSteps = (world: TableWorld, scope: TableScope): Step<TableWorld>[] => {
  const { lease, reports } = itemsOf(world, world.stack);
  const nodes = world.nodes.map((_, index) => ({ id: idOf(index), name: nodeNames[index] ?? '' }));
  const here = (relinquishes: boolean): boolean => {
    if (scope.broken === 'asks-nobody' || scope.broken === 'lapse') return true;
    const named = Object.fromEntries(reports.map((report) => [report.node, report]));
    return (
      checkTableIdentity({
        validator: v,
        nodes,
        table: facts[world.stack],
        adoption,
        reports: named,
        lease,
        relinquishes,
      }) === null
    );
  };
  const driven = { validator: v, term: lease.term, claim };
  const at = (what: string) => attempt(`one/${what}/${lease.term}/${lease.version}`);
  if (lease.phase === 'RELEASED') {
    return [
      {
        say: () => `The lease of term ${lease.term} is settled.`,
        to: written(world, settle(driven, { attempt: at('Settle') })),
      },
    ];
  }
  if (lease.phase === 'HELD') {
    const next = computeNextTerm(lease, reports);
    if (next > scope.terms || !here(true)) return [];
    return nodes.map(({ id, name }) => {
      const write = takeTerm(lease, { claim, candidate: id, attempt: at('TakeTerm'), reports });
      return {
        say: () => `A person moves the right to sign to ${name}: term ${next} is taken.`,
        to: written(world, write),
      };
    });
  }
  const steps: Step<TableWorld>[] = [];
  if (lease.phase === 'FENCING') {
    for (const kind of ['relinquished', 'stopped', 'lapsed'] as const) {
      const to = proven(world, kind, scope);
      if (!to) continue;
      const evidence = proof({ kind, node: lease.holder, term: lease.term });
      steps.push({
        say: () => `The recorded active is proven fenced: ${kind}.`,
        to: written(to, recordProof(driven, { evidence, attempt: at('RecordProof') })),
      });
    }
    if (lease.candidate === lease.holder && nextTerm(lease.term) <= scope.terms && here(true)) {
      steps.push({
        say: () => `The recorded active gets term ${lease.term + 1}.`,
        to: written(world, reinstate(driven, { holder: lease.holder, attempt: at('Reinstate') })),
      });
    }
  }
  if (
    lease.phase === 'FENCED' &&
    lease.candidate !== lease.holder &&
    here(lease.evidence?.kind === 'relinquished')
  ) {
    steps.push({
      say: () => `The key is released in term ${lease.term}.`,
      to: written(world, release(driven, { candidate: lease.candidate, attempt: at('Release') })),
    });
  }
  return steps;
};

const personSteps = (world: TableWorld): Step<TableWorld>[] => {
  if (!world.copy) {
    return [{ say: () => 'The table is copied.', to: { ...world, copy: world.before } }];
  }
  return world.stack === 'copy'
    ? []
    : [
        {
          say: () => 'Functions and people use the copy from now on, and adopt it.',
          to: { ...world, stack: 'copy' },
        },
      ];
};

const itemsText = (items: Items | null): string =>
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
        const { armedTerm: _armed, ...blank } = reportOf({ node: idOf(index), floor: 1 });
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
    ...personSteps(world),
  ],
  wrong: ({ nodes }) => {
    const signing = nodes.flatMap(({ signs }, index) =>
      signs === null ? [] : [nodeNames[index] ?? ''],
    );
    return signing.length > 1 ? `${signing.join(' and ')} sign at once.` : null;
  },
  encode: ({ before, copy, stack, nodes }) =>
    [
      itemsText(before),
      itemsText(copy),
      stack,
      ...nodes.map(({ rests, kept, up, seen, signs }) => [rests, kept, up, seen, signs].join('.')),
    ].join(';'),
});
