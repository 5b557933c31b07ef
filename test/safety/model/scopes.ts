import { approvalModel, type ApprovalScope } from './approval.ts';
import { arbiterModel, type ArbiterScope } from './arbiter.ts';
import { askModel } from './ask/model.ts';
import type { AskBreak, AskScope } from './ask/world.ts';
import { attestationBreaks, attestationModel, type AttestationBreak } from './attestation.ts';
import { batchModel, type BatchScope } from './batch.ts';
import type { CloneScope } from './clone-world.ts';
import { cloneModel } from './clone.ts';
import type { Model } from './explorer.ts';
import { createHealCheck } from './fence/liveness.ts';
import { fenceModel } from './fence/model.ts';
import { retireModel } from './fence/retire.ts';
import type { Assumption, Scope as FenceScope, World } from './fence/world.ts';
import { memberTableModel, type MemberTableScope } from './member-table.ts';
import { isVoteLost, neededModel, countStepsToBlock, type NeededScope } from './needed.ts';
import { commandBreaks, commandsModel, type CommandBreak } from './commands.ts';
import { orderBreaks, ordersModel, type OrderBreak } from './orders.ts';
import { providerBreaks, providerModel, type ProviderBreak } from './provider.ts';
import { tableModel, type TableScope } from './table.ts';
import { watermarkModel, type WatermarkScope } from './watermark.ts';
import { wayBackModel, type WayBackScope } from './way-back.ts';

/**
 * What the explorer checks: the scopes of `npm run explore`, smaller ones for the tests, and the
 * controls.
 */

export interface Scope {
  readonly name: string;
  /** A one-line description. */
  readonly about: string;
  readonly model: () => Model<unknown>;
  /** The search is cut off at this many states. */
  readonly maxStates: number;
  /**
   * The rounds until the system has recovered from this state, or null. Only for models with a
   * liveness check.
   */
  readonly heal?: (state: unknown) => number | null;
}

/** A scope with one rule or assumption broken: a violation must be found. */
export interface Control {
  readonly name: string;
  readonly about: string;
  readonly model: () => Model<unknown>;
  readonly maxStates: number;
}

const erase = <S>(model: Model<S>): Model<unknown> => model;

const base: FenceScope = {
  nodes: 2,
  executions: 1,
  terms: 2,
  driver: 'signer',
  accepts: ['relinquished'],
  armed: true,
  reads: 1,
  calm: false,
  blind: false,
  broken: [],
};

/**
 * The maximum rounds of reads by every guard until a node signs again, once faults have stopped.
 */
export const healsWithin = 20;

const fence = (name: string, about: string, overrides: Partial<FenceScope>): Scope => {
  const scope = { ...base, ...overrides };
  const countRounds = createHealCheck(scope, healsWithin);
  const heal = (state: unknown): number | null => countRounds(state as World);
  return {
    name,
    about,
    model: () => erase(fenceModel(name, scope)),
    heal,
    maxStates: defaultMaxStates,
  };
};

const defaultMaxStates = 20_000_000;

const baseWatermark: WatermarkScope = {
  nodes: 2,
  terms: 3,
  heights: 3,
  chain: 'cometbft',
  lag: 1,
  margin: 2,
  broken: null,
};
const baseApproval: ApprovalScope = { quorum: 2, wires: 2, broken: null };
const baseActiveActive: ArbiterScope = {
  signers: 2,
  heights: 3,
  contents: 2,
  wires: 3,
  closes: false,
  broken: null,
};

const watermark = (name: string, about: string, overrides: Partial<WatermarkScope>): Scope => ({
  name,
  about,
  model: () => erase(watermarkModel(name, { ...baseWatermark, ...overrides })),
  maxStates: defaultMaxStates,
});
const baseNeeded: NeededScope = { terms: 6, heights: 2, broken: null };
const needed: Scope = {
  name: 'needed',
  about:
    'a chain that makes no block without this validator: no duty is signed twice, and it comes back',
  model: () => erase(neededModel('needed', baseNeeded)),
  heal: (state) => (isVoteLost(state) ? 0 : countStepsToBlock(state, baseNeeded)),
  maxStates: defaultMaxStates,
};
const baseMemberTable: MemberTableScope = { heights: 2, maxVersion: 2, broken: null };
const activeActiveTable: Scope = {
  name: 'gate-table',
  about: 'active-active: the table is copied, and members move between both arbiters',
  model: () => erase(memberTableModel('gate-table', baseMemberTable)),
  maxStates: defaultMaxStates,
};
const memberTableBreaks: Readonly<Record<NonNullable<MemberTableScope['broken']>, string>> = {
  'copied-member': 'a guard signs by a membership that was restored from a backup',
  returns: 'a guard that returns to the previous table signs by its membership there',
  unadopted: 'a member is added to a restored table before it is adopted',
  'adopted-early': 'a restored table is adopted while a member still uses the previous one',
  'not-raised': 'adoption leaves the restored arbiter where the backup had it',
};
const approval = (
  name: string,
  about: string,
  overrides: Partial<ApprovalScope>,
  maxStates = defaultMaxStates,
): Scope => ({
  name,
  about,
  model: () => erase(approvalModel(name, { ...baseApproval, ...overrides })),
  maxStates,
});
const list = (name: string, about: string, scope: BatchScope): Scope => ({
  name,
  about,
  model: () => erase(batchModel(name, scope)),
  maxStates: defaultMaxStates,
});
const wayBack = (name: string, about: string, broken: WayBackScope['broken']): Scope => ({
  name,
  about,
  model: () => erase(wayBackModel(name, { terms: 4, broken })),
  maxStates: defaultMaxStates,
});
const listApproval = list(
  'list',
  'one approval for a list of moves: three validators, two lists, any plan',
  { quorum: 1, broken: null },
);
const activeActive = (
  name: string,
  about: string,
  overrides: Partial<ArbiterScope>,
  maxStates = defaultMaxStates,
): Scope => ({
  name,
  about,
  model: () => erase(arbiterModel(name, { ...baseActiveActive, ...overrides })),
  maxStates,
});

const baseClone: CloneScope = {
  copy: 'disk',
  armed: true,
  reports: 3,
  starts: 2,
  meetMs: 0,
  broken: null,
};
/** Of two memory clones, only one can still sign after two lease lengths on the slowest clock. */
const memoryClone: CloneScope = { ...baseClone, copy: 'memory', starts: 1, meetMs: 6 };
const rebootClone: CloneScope = { ...baseClone, armed: false, identified: true, shutdowns: true };
/** Each of these breaks one assumption of a guard that takes over from an unarmed one. */
const rebootBreaks = {
  closed: 'a guard records that it has closed, but it or its client can still sign',
  identity: 'the copy of a machine shows the same instance id or firmware UUID',
  hibernation: 'a machine resumes from a hibernation image after it has booted again',
  rollback: "a disk is rolled back to a snapshot from after the holder's last report",
  fence: 'the fence command reaches a copy, while the original signs without AWS',
} as const;

const clone = (
  name: string,
  about: string,
  overrides: CloneScope,
  maxStates = defaultMaxStates,
): Scope => ({
  name,
  about,
  model: () => erase(cloneModel(name, overrides)),
  maxStates,
});

const baseTable: TableScope = { nodes: 2, terms: 2, broken: null };
const table = (name: string, about: string, overrides: Partial<TableScope>): Scope => ({
  name,
  about,
  model: () => erase(tableModel(name, { ...baseTable, ...overrides })),
  maxStates: defaultMaxStates,
});
const tableBreaks: Readonly<Record<NonNullable<TableScope['broken']>, string>> = {
  'asks-nobody': 'a restored table releases before every node uses it',
  lapse: 'a lapse is accepted for a guard that reads another table',
  'goes-on': 'a guard that starts on a copy continues in the copied term',
};

const baseAsk: AskScope = { nodes: 2, terms: 2, added: false, deaths: 1, odd: 0, broken: null };
const ask = (name: string, about: string, overrides: Partial<AskScope>): Scope => ({
  name,
  about,
  model: () => erase(askModel(name, { ...baseAsk, ...overrides })),
  maxStates: defaultMaxStates,
});

const askBreakDetails: Readonly<Record<AskBreak, readonly [about: string, of: Partial<AskScope>]>> =
  {
    testimony: [
      'a promise keeps a guard from opening, and a lapse needs no report from the candidate',
      { nodes: 3, terms: 3, added: true, deaths: 0 },
    ],
    forgets: ['a starting guard assumes that it has promised nothing', {}],
    'late-word': ['a guard promises before its first report is stored', {}],
    instants: [
      'a guard reads its promise flag before a promise, and its highest term after it',
      { deaths: 0 },
    ],
    'not-asked': [
      'a holder declares a peer from which it requests no promise',
      { nodes: 3, added: true, deaths: 0 },
    ],
    clock: ['a clock is slower than the drift that is allowed for', { deaths: 0, odd: 3 }],
  };

const assumptionBreaks: Readonly<Record<Assumption, string>> = {
  relinquished: 'a guard reports that it relinquished its term, and keeps signing',
  stopped: 'a fence command falsely reports that it stopped the node',
  'powered-off':
    'EC2 shows a running instance as stopped, and confirms that in its response to the stop request',
  'powered-off-view': 'a description from EC2 counts alone, however old it is',
  'powered-off-memory': 'a hibernated instance counts as one that is off',
  'lapsed-clock': 'a clock is slower than the drift that is allowed for',
  'lapsed-pause': 'a signer is paused between the check and the moment when the signature leaves',
  attested: 'an operator attests falsely',
  'restart-record': 'a new guard takes a client that signs for one without a key',
  'restart-start': 'a client starts before its guard is ready, with a key from before a power cut',
};

const unarmedDaemon = { driver: 'daemon', armed: false } as const;
const guardRestart = (accepts: FenceScope['accepts']): Scope =>
  fence('guard-restart', 'a daemon signs on without its guard, and the next guard may adopt it', {
    ...unarmedDaemon,
    accepts,
  });

export const scopes: readonly Scope[] = [
  fence('relinquish', 'a guard gives up its term; three terms, one failover after the other', {
    terms: 3,
  }),
  fence('relinquish-again', 'a node that gave up an earlier term', { terms: 4, calm: true }),
  fence('blind', 'executions that write without having looked', { terms: 3, blind: true }),
  fence('ladder', 'relinquished, stopped, powered-off and attested in parallel', {
    accepts: ['relinquished', 'stopped', 'powered-off', 'attested'],
  }),
  fence('stop', 'fence commands that come late, across three terms', {
    accepts: ['stopped'],
    terms: 3,
  }),
  fence('power', 'machines that are powered off and on, across three terms', {
    accepts: ['powered-off'],
    terms: 3,
  }),
  fence('two-executions', 'two executions at once: stolen, redriven, started twice', {
    executions: 2,
  }),
  fence('take-over', 'one execution takes over the term of another, which may still be running', {
    executions: 2,
    calm: true,
    resumes: true,
  }),
  fence('give-back', 'the holder is reinstated while a release is in flight', {
    terms: 3,
    calm: true,
    resumes: true,
  }),
  fence('three-nodes', 'three nodes', { nodes: 3 }),
  fence('late-reads', 'two reads of a guard at once, answered in any order', { reads: 2 }),
  fence('lapse', 'time, slow clocks and armed guards', { accepts: ['lapsed'] }),
  fence('lapse-or-relinquish', 'a lapse and a relinquish race', {
    accepts: ['relinquished', 'lapsed'],
  }),
  fence('unarmed', 'guards that sign on through an outage never lapse', {
    accepts: ['relinquished', 'lapsed'],
    armed: false,
  }),
  fence('daemon', 'a daemon that signs by itself until it is stopped', {
    accepts: ['relinquished', 'stopped', 'powered-off'],
    driver: 'daemon',
  }),
  guardRestart(['relinquished', 'stopped', 'powered-off', 'attested']),
  watermark(
    'watermark',
    'no duty is signed twice, whoever holds the lease; three heights, three terms, exact and unknown last duties',
    {},
  ),
  watermark(
    'watermark-daemon',
    'the same for a daemon, whose guard has no record of its last duty',
    { chain: 'systemd' },
  ),
  watermark('watermark-three-nodes', 'the same with three nodes', { nodes: 3 }),
  watermark('few-vantages', 'the same with an estimate from one vantage and the standby', {
    few: { lag: 2, maxLag: 1 },
  }),
  wayBack('way-back', 'an approval covers one return to the previous holder, and no more', null),
  {
    name: 'retire',
    about: 'an operator ends the lease beside a running execution: nobody signs after that',
    model: () =>
      erase(
        retireModel('retire', { ...base, terms: 3, calm: true, resumes: true, skipsProof: false }),
      ),
    maxStates: defaultMaxStates,
  },
  needed,
  activeActiveTable,
  {
    name: 'orders',
    about: "a key moves to a machine while a neighbour's power order is under way",
    model: () => erase(ordersModel('orders', null)),
    maxStates: defaultMaxStates,
  },
  {
    name: 'commands',
    about: 'a node gets the key while a fence command of an earlier term is under way',
    model: () => erase(commandsModel('commands', null)),
    maxStates: defaultMaxStates,
  },
  {
    name: 'cut-off',
    about:
      'an operator attests a holder that is cut off: by either fact, or only its stopped client',
    model: () => erase(attestationModel('cut-off', null)),
    maxStates: defaultMaxStates,
  },
  {
    name: 'provider',
    about: "a rented server's switch toggles, loses orders, and shows stale or false states",
    model: () => erase(providerModel('provider', null)),
    maxStates: defaultMaxStates,
  },
  approval(
    'approval',
    'one approver: late, doubled, by the requester in another role, by a stranger',
    { quorum: 1 },
  ),
  approval('approval-of-two', 'a quorum of two', { wires: 1 }),
  approval('approval-alone', 'the requester may approve, until SingleOperator is switched off', {
    quorum: 1,
    wires: 1,
    singleOperator: true,
  }),
  approval('approval-alone-of-two', 'SingleOperator with a quorum of two', {
    wires: 1,
    singleOperator: true,
  }),
  listApproval,
  list('list-of-two', 'the same with a quorum of two for one validator', {
    quorum: 2,
    broken: null,
  }),
  clone('clone', 'one node identity on a machine and on a copy of its disk', baseClone),
  clone('clone-unarmed', 'the same with guards that sign on through an outage', {
    ...baseClone,
    armed: false,
  }),
  clone('clone-memory', 'a machine that is resumed twice from its memory', memoryClone),
  clone('clone-memory-restart', 'the same, and one guard is killed with a report in flight', {
    ...memoryClone,
    starts: 2,
    exactClocks: true,
    meetMs: 4,
  }),
  clone(
    'reboot',
    'unarmed guards crash and shut down; machines reboot and are copied',
    rebootClone,
  ),
  clone('reboot-fenced', 'machines without an identity reboot, and a fence ends the wait', {
    ...rebootClone,
    identified: false,
    fences: true,
  }),
  ask('ask', 'holders that keep signing on promises; guards die, their last reports land late', {}),
  ask('ask-drift', 'the same with slow and fast clocks', { deaths: 0, odd: 2 }),
  ask('ask-three', 'three nodes, one of which was added in this term and is not asked', {
    nodes: 3,
    added: true,
    deaths: 0,
  }),
  table(
    'table',
    'the lease table is copied at any moment, and guards go over to the copy one by one',
    { terms: 3 },
  ),
  table('table-three-nodes', 'the same with three nodes', { nodes: 3 }),
  activeActive('gate', 'active-active: three signers, one arbiter', { signers: 3, heights: 2 }),
  activeActive('gate-heights', 'two signers, three heights above the starting watermark', {
    heights: 4,
    wires: 2,
  }),
  activeActive(
    'gate-closes',
    'the arbiter is closed while claims are in flight, and a new holder signs',
    { closes: true },
  ),
];

/**
 * The same rules with smaller bounds, for the tests. All but `clone` and `approval` run to
 * completion.
 */
export const quickScopes: readonly Scope[] = [
  fence('relinquish', 'a guard gives up its term', {}),
  fence('relinquish-calm', 'three terms, one failover after the other', { terms: 3, calm: true }),
  fence('blind', 'executions that write without having looked', {
    terms: 3,
    calm: true,
    blind: true,
  }),
  fence('power', 'machines that are powered off and on', { accepts: ['powered-off'], calm: true }),
  fence('stop', 'fence commands that come late', { accepts: ['stopped'] }),
  fence('attest', 'an operator who attests truthfully', { accepts: ['attested'] }),
  fence('two-executions', 'two executions at once: stolen, redriven, started twice', {
    executions: 2,
  }),
  fence('give-back', 'the holder is reinstated while a release is in flight', {
    terms: 3,
    calm: true,
    resumes: true,
  }),
  fence('late-reads', 'two reads of a guard at once, answered in any order', {
    reads: 2,
    calm: true,
  }),
  fence('lapse', 'time, slow clocks and armed guards', { accepts: ['lapsed'], calm: true }),
  fence('daemon', 'a daemon that signs by itself until it is stopped', {
    accepts: ['relinquished', 'stopped'],
    driver: 'daemon',
    calm: true,
  }),
  guardRestart(['relinquished']),
  watermark('watermark', 'no duty is signed twice, whoever holds the lease', {}),
  watermark('watermark-daemon', 'the same for a daemon', { chain: 'systemd' }),
  clone('clone', 'one node identity on a machine and on a copy of its disk', baseClone, 60_000),
  clone('clone-unarmed', 'the same with guards that sign on through an outage', {
    ...baseClone,
    armed: false,
  }),
  ask('ask', 'holders that keep signing on promises', { deaths: 0 }),
  table(
    'table',
    'the lease table is copied at any moment, and guards go over to the copy one by one',
    {},
  ),
  activeActive('gate', 'active-active: two signers, one arbiter', { heights: 2 }),
  activeActive('gate-closes', 'the arbiter is closed while claims are on their way', {
    heights: 2,
    closes: true,
  }),
  approval(
    'approval',
    'approvals that are late, doubled, or not theirs to give',
    { quorum: 1 },
    15_000,
  ),
  approval(
    'approval-alone',
    'the requester may approve, until SingleOperator is switched off',
    { quorum: 1, wires: 1, singleOperator: true },
    15_000,
  ),
  listApproval,
];

const brokenFence = (broken: Assumption, overrides: Partial<FenceScope>): Control => ({
  name: broken,
  about: assumptionBreaks[broken],
  model: () => erase(fenceModel(broken, { ...base, ...overrides, broken: [broken] })),
  maxStates: defaultMaxStates,
});

/** Each control breaks one assumption or rule, and the explorer must then find a violation. */
export const controls: readonly Control[] = [
  brokenFence('relinquished', { accepts: ['relinquished'] }),
  brokenFence('stopped', { accepts: ['stopped'] }),
  brokenFence('powered-off', { accepts: ['powered-off'] }),
  brokenFence('powered-off-view', { accepts: ['powered-off'] }),
  brokenFence('powered-off-memory', { accepts: ['powered-off'] }),
  brokenFence('lapsed-clock', { accepts: ['lapsed'] }),
  brokenFence('lapsed-pause', { accepts: ['lapsed'] }),
  brokenFence('attested', { accepts: ['attested'] }),
  brokenFence('restart-record', { ...unarmedDaemon, accepts: ['relinquished'] }),
  brokenFence('restart-start', { ...unarmedDaemon, accepts: ['powered-off'] }),
  clone('restart-armed', 'under policy stop, a client signs on after its guard has died', {
    ...baseClone,
    broken: 'outlives',
  }),
  {
    name: 'lapsed-daemon',
    about: 'lapsed is taken for a daemon that signs by itself (the configuration refuses it)',
    model: () =>
      erase(fenceModel('lapsed-daemon', { ...base, accepts: ['lapsed'], driver: 'daemon' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'retire-unproven',
    about: 'an operator ends the lease without proof that its holder has stopped',
    model: () => erase(retireModel('retire-unproven', { ...base, skipsProof: true })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'vantage-lag',
    about: 'the vantages are further behind the head than the margin',
    model: () => erase(watermarkModel('vantage-lag', { ...baseWatermark, lag: 2 })),
    maxStates: defaultMaxStates,
  },
  watermark('few-vantages-narrow', 'an estimate from one vantage has only the usual margin', {
    few: { lag: 2, maxLag: 1, isNarrow: true },
  }),
  watermark('few-vantages-lag', 'the one vantage and the standby both lag beyond the wide margin', {
    few: { lag: 3, maxLag: 1 },
  }),
  wayBack('way-back-stale', 'the record of an approval counts in a later term', 'stale'),
  wayBack('way-back-repeated', 'a way back has a way back of its own', 'repeated'),
  {
    name: 'no-floor',
    about: 'a new term begins without a starting watermark',
    model: () => erase(watermarkModel('no-floor', { ...baseWatermark, broken: 'floor' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'record-lost',
    about: 'a signer continues in the same term after its record is lost',
    model: () => erase(watermarkModel('record-lost', { ...baseWatermark, broken: 'record-lost' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'lowered-wrongly',
    about:
      'operators lower a watermark, and a vote of the previous holder still reaches the network',
    model: () => erase(neededModel('lowered-wrongly', { ...baseNeeded, broken: 'person' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'lowered-below-own',
    about: 'a node lowers its watermark below its own votes',
    model: () => erase(neededModel('lowered-below-own', { ...baseNeeded, broken: 'own' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'lowered-below-proof',
    about: 'a new term drops a proof without logging its vote, and the watermark is then lowered',
    model: () => erase(neededModel('lowered-below-proof', { ...baseNeeded, broken: 'unlogged' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'blind-approval',
    about: 'TakeTerm checks only the state of an approval',
    model: () => erase(approvalModel('blind-approval', { ...baseApproval, broken: 'blind' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'unversioned-approval',
    about: 'a decision is written unconditionally',
    model: () =>
      erase(approvalModel('unversioned-approval', { ...baseApproval, broken: 'unversioned' })),
    maxStates: defaultMaxStates,
  },
  list('list-unlisted', 'TakeTerm does not check that the plan is on the approved list', {
    quorum: 1,
    broken: 'unlisted',
  }),
  list('list-uncounted', 'TakeTerm does not count who approved the list', {
    quorum: 1,
    broken: 'uncounted',
  }),
  {
    name: 'clone-clock',
    about:
      'a clock is slower than the drift that is allowed for, and its guard is written over meanwhile',
    model: () => erase(cloneModel('clone-clock', { ...baseClone, broken: 'clock' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'clone-memory-at-once',
    about: 'a machine that is resumed twice from its memory is checked before both have written',
    model: () => erase(cloneModel('clone-memory-at-once', { ...memoryClone, meetMs: 1 })),
    maxStates: defaultMaxStates,
  },
  ...(Object.keys(rebootBreaks) as (keyof typeof rebootBreaks)[]).map((broken) =>
    clone(`reboot-${broken}`, rebootBreaks[broken], {
      ...rebootClone,
      fences: broken === 'fence',
      broken,
    }),
  ),
  ...Object.entries(askBreakDetails).map(([broken, [about, overrides]]) => ({
    name: `ask-${broken}`,
    about,
    model: () =>
      erase(askModel(`ask-${broken}`, { ...baseAsk, ...overrides, broken: broken as AskBreak })),
    maxStates: defaultMaxStates,
  })),
  ...Object.entries(tableBreaks).map(([broken, about]) => ({
    name: `table-${broken}`,
    about,
    model: () =>
      erase(
        tableModel(`table-${broken}`, {
          ...baseTable,
          terms: 3,
          broken: broken as TableScope['broken'],
        }),
      ),
    maxStates: defaultMaxStates,
  })),
  ...Object.entries(orderBreaks).map(([broken, about]) => ({
    name: `orders-${broken}`,
    about,
    model: () => erase(ordersModel(`orders-${broken}`, broken as OrderBreak)),
    maxStates: defaultMaxStates,
  })),
  ...Object.entries(commandBreaks).map(([broken, about]) => ({
    name: `commands-${broken}`,
    about,
    model: () => erase(commandsModel(`commands-${broken}`, broken as CommandBreak)),
    maxStates: defaultMaxStates,
  })),
  ...Object.entries(attestationBreaks).map(([broken, about]) => ({
    name: `cut-off-${broken}`,
    about,
    model: () => erase(attestationModel(`cut-off-${broken}`, broken as AttestationBreak)),
    maxStates: defaultMaxStates,
  })),
  ...Object.entries(providerBreaks).map(([broken, about]) => ({
    name: `provider-${broken}`,
    about,
    model: () => erase(providerModel(`provider-${broken}`, broken as ProviderBreak)),
    maxStates: defaultMaxStates,
  })),
  ...Object.entries(memberTableBreaks).map(([broken, about]) => ({
    name: `gate-table-${broken}`,
    about,
    model: () =>
      erase(
        memberTableModel(`gate-table-${broken}`, {
          ...baseMemberTable,
          broken: broken as MemberTableScope['broken'],
        }),
      ),
    maxStates: defaultMaxStates,
  })),
  {
    name: 'publish-first',
    about: 'a signature leaves before the arbiter has responded',
    model: () =>
      erase(arbiterModel('publish-first', { ...baseActiveActive, broken: 'publish-first' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'own-signature',
    about:
      'a signer whose very message is stored publishes its own signature of it, with another time',
    model: () =>
      erase(arbiterModel('own-signature', { ...baseActiveActive, broken: 'own-signature' })),
    maxStates: defaultMaxStates,
  },
  {
    name: 'claims-after-close',
    about: 'a closed arbiter still takes claims',
    model: () =>
      erase(
        arbiterModel('claims-after-close', {
          ...baseActiveActive,
          closes: true,
          broken: 'claims-after-close',
        }),
      ),
    maxStates: defaultMaxStates,
  },
  {
    name: 'early-mark',
    about: 'the next holder uses a watermark that was read before the arbiter was closed',
    model: () =>
      erase(
        arbiterModel('early-mark', { ...baseActiveActive, closes: true, broken: 'early-mark' }),
      ),
    maxStates: defaultMaxStates,
  },
];
