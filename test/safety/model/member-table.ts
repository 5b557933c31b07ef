import {
  applyClaim,
  applyRaise,
  buildClaim,
  planRaise,
  type Arbiter,
} from '../../../core/safety/arbiter.ts';
import {
  bindToTable,
  needsAdoption,
  checkSoleArbiter,
  checkMembership,
  type MemberBinding,
  type MemberTableStatus,
} from '../../../core/safety/member-table.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import { locateGuard, type TableFacts } from '../../../core/safety/table-identity.ts';
import { getHeight, estimateWatermark, encodeWatermark } from '../../../core/safety/watermark.ts';
import { attempt, makeReport, v } from '../../support/core.ts';
import type { Model, Step } from './explorer.ts';
import { getNodeId, nodeNames } from './fence/world.ts';
import { replaceAt } from './intern.ts';

/**
 * Active-active signing with a restored table. The table is copied at any moment, and both arbiters
 * respond from then on. The operator switches to the copy once. Each guard restarts on either table
 * at any time, and may lose its disk when it moves to the copy. Each node requests a signature for
 * its own block, at any height that the chain has reached. No height may be signed by both.
 *
 * Assumed: once there is a copy, no member is added to the original, and no new disk starts on it.
 */

export interface MemberTableScope {
  readonly heights: number;
  /** Bounds how often a member is added again. */
  readonly maxVersion: number;
  /** The rule that is removed; test/safety/model/controls.ts describes each. */
  readonly broken:
    'copied-member' | 'returns' | 'unadopted' | 'adopted-early' | 'not-raised' | null;
}

type TableName = 'original' | 'copy';

interface NodeItems {
  readonly version: number;
  /** The table in its admission item. */
  readonly admittedTo: TableName | null;
  /** The table that its guard has reported. */
  readonly uses: TableName;
}

interface Items {
  readonly arbiter: Arbiter;
  readonly nodes: readonly NodeItems[];
  readonly isAdopted: boolean;
}

interface Guard {
  readonly table: TableName;
  readonly binding: MemberBinding | null;
  /** This process has read its membership, and stored `binding`. */
  readonly hasRead: boolean;
  readonly hasKey: boolean;
}

interface World {
  readonly original: Items;
  readonly copy: Items | null;
  readonly operatorUses: TableName;
  readonly guards: readonly Guard[];
  readonly head: number;
  /** The signer of each height, from 1. */
  readonly signedBy: readonly (number | null)[];
}

const facts: Readonly<Record<TableName, TableFacts>> = {
  original: { id: 'original', restored: null },
  copy: { id: 'copy', restored: { from: 'original', atMs: 0 } },
};
const duty = { kind: 'consensus' } as const;
const margin = 1;

const getItems = (world: World, table: TableName): Items => world[table] ?? world.original;

const withItems = (world: World, table: TableName, change: Partial<Items>): World => ({
  ...world,
  [table]: { ...getItems(world, table), ...change },
});

const withNode = (world: World, table: TableName, index: number, change: Partial<NodeItems>) => {
  const { nodes } = getItems(world, table);
  const node = { ...(nodes[index] as NodeItems), ...change };
  return withItems(world, table, { nodes: replaceAt(nodes, index, node) });
};

const withGuard = (world: World, index: number, change: Partial<Guard>): World => ({
  ...world,
  guards: replaceAt(world.guards, index, { ...(world.guards[index] as Guard), ...change }),
});

/** What `MemberTable.read` does. */
const readMembership = (world: World, index: number, { broken }: MemberTableScope): World => {
  const guard = world.guards[index] as Guard;
  const { version, admittedTo } = getItems(world, guard.table).nodes[index] as NodeItems;
  const table = facts[guard.table];
  const binding = bindToTable(table, broken === 'returns' ? null : guard.binding, version);
  const admitted = broken === 'copied-member' ? guard.table : admittedTo;
  const admission = admitted === null ? undefined : { table: admitted };
  const hasKey = checkMembership({ table, binding, version, admission }) === null;
  return withGuard(world, index, { binding, hasRead: true, hasKey });
};

const signSteps = (world: World, index: number): Step<World>[] => {
  const { table } = world.guards[index] as Guard;
  return world.signedBy.slice(0, world.head + 1).flatMap((signer, offset): Step<World>[] => {
    const height = offset + 1;
    const claim = buildClaim({
      validator: v,
      node: getNodeId(index),
      duty: { ...duty, height, round: 0, step: 2 },
      claimed: { content: String(index).repeat(64), signature: 'QQ==', time: null },
    });
    const result = applyClaim(getItems(world, table).arbiter, claim);
    if (result.outcome !== 'won') return [];
    const signedBy = replaceAt(world.signedBy, offset, index);
    return [
      {
        describe: () => `${nodeNames[index] ?? ''} signs height ${height} through the ${table}.`,
        to: { ...withItems(world, table, { arbiter: result.item }), signedBy },
        wrong: signer === null || signer === index ? null : `Height ${height} is signed twice.`,
      },
    ];
  });
};

const guardSteps = (world: World, index: number, scope: MemberTableScope): Step<World>[] => {
  const guard = world.guards[index] as Guard;
  const name = nodeNames[index] ?? '';
  const restart = (table: TableName, binding = guard.binding): World =>
    withGuard(world, index, { table, binding, hasRead: false, hasKey: false });
  const steps: Step<World>[] = [
    { describe: () => `${name} reads its membership.`, to: readMembership(world, index, scope) },
    { describe: () => `${name} restarts on the original.`, to: restart('original') },
  ];
  if (world.copy) {
    steps.push(
      { describe: () => `${name} restarts on the copy.`, to: restart('copy') },
      {
        describe: () => `${name} starts on the copy with a new disk, and reads its membership.`,
        to: readMembership(restart('copy', null), index, scope),
      },
    );
  }
  if (guard.hasRead) {
    steps.push({
      describe: () => `${name} reports that it uses the ${guard.table}.`,
      to: withNode(world, guard.table, index, { uses: guard.table }),
    });
  }
  return guard.hasKey ? [...steps, ...signSteps(world, index)] : steps;
};

const readStatus = (world: World): MemberTableStatus => {
  const table = facts[world.operatorUses];
  const { nodes, isAdopted } = getItems(world, world.operatorUses);
  const adoption = { table: table.id, validators: [v], without: [], by: 'kim', atMs: 0 };
  const reports = nodes.map(({ uses }, index) =>
    makeReport({ node: getNodeId(index), rest: { table: uses, term: 0 } }),
  );
  return {
    validator: v,
    nodes: nodes.map((_, index) => ({ id: getNodeId(index), name: nodeNames[index] ?? '' })),
    table,
    adoption: isAdopted ? adoption : undefined,
    voidNodes: [],
    reports: Object.fromEntries(reports.map((report) => [report.node, report])),
  };
};

/** What `baton adopt-table` does. */
const adoptSteps = (world: World, { broken }: MemberTableScope): Step<World>[] => {
  const status = readStatus(world);
  const isMissing = status.nodes.some(
    ({ id }) => locateGuard(status.reports[id], status.table) !== 'here',
  );
  const { watermark: startingWatermark } = chooseStartingWatermark({
    duty,
    head: world.head,
    margin,
  });
  if (!needsAdoption(status) || (isMissing && broken !== 'adopted-early') || !startingWatermark)
    return [];
  const { arbiter } = getItems(world, world.operatorUses);
  const raiseRequest = planRaise(arbiter, { startingWatermark, attempt: attempt('adopt') });
  const result = raiseRequest && broken !== 'not-raised' ? applyRaise(arbiter, raiseRequest) : null;
  const raised = result?.outcome === 'done' ? result.item : arbiter;
  return [
    {
      describe: () =>
        `The operator adopts the table; its arbiter is at ${getHeight(raised.watermark)}.`,
      to: withItems(world, world.operatorUses, { arbiter: raised, isAdopted: true }),
    },
  ];
};

/** What `baton gate add` does. */
const addSteps = (world: World, { broken, maxVersion }: MemberTableScope): Step<World>[] => {
  const table = world.operatorUses;
  if (world.copy && table === 'original') return [];
  if (broken !== 'unadopted' && checkSoleArbiter(readStatus(world)) !== null) return [];
  return getItems(world, table).nodes.flatMap(({ version }, index): Step<World>[] => {
    if (version >= maxVersion) return [];
    const admittedTo = facts[table].restored ? table : null;
    return [
      {
        describe: () => `The operator adds ${nodeNames[index] ?? ''} to the ${table}.`,
        to: withNode(world, table, index, { version: version + 1, admittedTo }),
      },
    ];
  });
};

const worldSteps = (world: World, { heights }: MemberTableScope): Step<World>[] => {
  const steps: Step<World>[] = [];
  if (world.head + 1 < heights) {
    steps.push({
      describe: () => 'The chain makes a block.',
      to: { ...world, head: world.head + 1 },
    });
  }
  if (!world.copy) {
    steps.push({ describe: () => 'The table is copied.', to: { ...world, copy: world.original } });
  } else if (world.operatorUses === 'original') {
    steps.push({
      describe: () => 'The operator uses the copy.',
      to: { ...world, operatorUses: 'copy' },
    });
  }
  return steps;
};

const encodeItems = (items: Items | null): string =>
  items === null
    ? ''
    : [
        encodeWatermark(items.arbiter.watermark),
        items.isAdopted,
        ...items.nodes.map(({ version, admittedTo, uses }) => [version, admittedTo, uses].join()),
      ].join('/');

export const memberTableModel = (name: string, scope: MemberTableScope): Model<World> => ({
  name,
  initial: {
    original: {
      arbiter: {
        validator: v,
        phase: 'open',
        watermark: estimateWatermark(0, duty),
        claimed: null,
        version: 1,
        attempt: attempt('enrol'),
      },
      nodes: [0, 1].map(() => ({ version: 1, admittedTo: null, uses: 'original' })),
      isAdopted: false,
    },
    copy: null,
    operatorUses: 'original',
    guards: [0, 1].map(() => ({
      table: 'original',
      binding: { table: 'original', voidVersion: 0 },
      hasRead: true,
      hasKey: true,
    })),
    head: 0,
    signedBy: Array.from({ length: scope.heights }, () => null),
  },
  steps: (world) => [
    ...worldSteps(world, scope),
    ...world.guards.flatMap((_, index) => guardSteps(world, index, scope)),
    ...adoptSteps(world, scope),
    ...addSteps(world, scope),
  ],
  wrong: () => null,
  encode: ({ original, copy, operatorUses, guards, head, signedBy }) =>
    [
      encodeItems(original),
      encodeItems(copy),
      operatorUses,
      ...guards.map(({ table, binding, hasRead, hasKey }) =>
        [table, binding?.table, binding?.voidVersion, hasRead, hasKey].join(),
      ),
      head,
      signedBy.join(),
    ].join(';'),
});
