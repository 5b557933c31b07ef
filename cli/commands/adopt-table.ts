import { restoredText } from '../../adapters/aws/table.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { mayAsk } from '../../core/guard/member.ts';
import type { ValidatorId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { isAdmitted, needsAdoption, reportsVoid } from '../../core/safety/member-table.ts';
import {
  adoptedHere,
  placeOf,
  type Adoption,
  type GuardPlace,
  type PlacedReport,
  type TableFacts,
} from '../../core/safety/table-identity.ts';
import { durationMs } from '../../core/safety/time.ts';
import { dutyOf } from '../../core/safety/watermark.ts';
import { readPlacedReports } from '../../functions/queries/table-identity.ts';
import { checkAdmission, requireSilentKeys, type AdmissionRequest } from '../admission/admit.ts';
import { requireIdentity } from '../adopted-table.ts';
import { readWhole } from '../arbiter-lanes.ts';
import { nodeLabel, type Context } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import type { CommandResult } from '../output.ts';
import { changesOf } from '../plan/changes.ts';
import { raiseArbiter } from '../raise-arbiter.ts';
import { wordsFor } from '../stated.ts';

/**
 * A restored table becomes the one that releases: what it is, which node rests on it, and the way
 * back to a holder that signs.
 */

export interface AdoptOptions {
  readonly yes?: boolean;
  /** A machine that can never sign again, by its id or its name. */
  readonly without?: string;
  readonly statement?: string;
}

type Stated = Adoption['without'][number];

interface ValidatorInTable {
  readonly config: ValidatorConfig;
  readonly lease: Lease | undefined;
  readonly reports: Readonly<Record<string, PlacedReport | undefined>>;
  /** Custody `gate`: the nodes whose membership is void in this table. */
  readonly voidMembers: readonly ValidatorConfig['nodes'][number][];
}

const readMs = durationMs(10_000);
const shortestStatement = 20;

interface ConfigsToAdopt {
  readonly configs: readonly ValidatorConfig[];
  /** What is said of validators that only the file has, or only the table. */
  readonly others: readonly string[];
}

/**
 * The configurations of the file, which must be those of the table.
 * @throws BatonError TableReplaced or InputInvalid.
 */
const heldAgainst = async (context: Context, file: string): Promise<ConfigsToAdopt> => {
  const { changes, kept } = await changesOf(context, file);
  const other = changes.find(({ kind }) => kind === 'change');
  if (other) {
    throw new BatonError(
      'TableReplaced',
      `${other.config.id} is configured differently in this table: it may lack a node that was added after the backup`,
      { field: other.config.id, fix: `baton apply ${file}` },
    );
  }
  const later = changes.filter(({ kind }) => kind === 'enrol').map(({ config }) => config.id);
  return {
    configs: changes.filter(({ kind }) => kind === 'unchanged').map(({ config }) => config),
    others: [
      ...later.map(
        (id) =>
          `${id}: not in this table. Stop its guards, then enrol it again: baton apply ${file}`,
      ),
      ...kept.map(
        (id) =>
          `${id}: not in ${file}. Baton will not release its key until you adopt the table with a file that lists it.`,
      ),
    ],
  };
};

const readOne = async (
  context: Context,
  config: ValidatorConfig,
  table: TableFacts,
): Promise<ValidatorInTable> => {
  const signal = context.clock.timeout(readMs);
  const [lease, reports] = await Promise.all([
    context.lease.read(config.id, signal),
    readPlacedReports(context, config, signal),
  ]);
  const voidMembers = [];
  for (const node of config.custody === 'gate' ? config.nodes : []) {
    if (!mayAsk(await context.members.read(config.id, node.id, signal))) continue;
    const admission = await context.members.readAdmission(config.id, node.id, signal);
    if (!isAdmitted(table, admission) || reportsVoid(reports[node.id])) voidMembers.push(node);
  }
  return { config, lease, reports, voidMembers };
};

/** A closed arbiter signs nothing in either table, so there is nothing to adopt. */
const isClosed = async (context: Context, config: ValidatorConfig): Promise<boolean> =>
  config.custody === 'gate' && (await readWhole(context, config))?.phase === 'closed';

/**
 * Everywhere this machine is a node.
 * @throws BatonError HolderUnknown, InputInvalid or TableReplaced.
 */
const machineOf = (
  seen: readonly ValidatorInTable[],
  name: string,
  table: TableFacts,
): { readonly node: string; readonly of: readonly Pick<Stated, 'validator' | 'node'>[] } => {
  const found = seen.flatMap((one) =>
    one.config.nodes
      .filter((node) => node.id === name || node.name === name)
      .map(({ id }) => ({ one, id })),
  );
  const [first] = found;
  if (!first) {
    throw new BatonError('HolderUnknown', `${name} is not a node in the file`, {
      field: '--without',
      fix: 'Give its name or its id as the file has it.',
    });
  }
  if (found.some(({ id }) => id !== first.id)) {
    throw new BatonError('InputInvalid', `${name} is the name of several machines`, {
      field: '--without',
      fix: `Give the id, for example ${first.id}.`,
    });
  }
  const here = found.find(({ one, id }) => one.reports[id]?.rest?.table === table.id);
  if (here) {
    throw new BatonError(
      'InputInvalid',
      `${name} reports to this table, so it needs no statement`,
      {
        field: '--without',
        fix: `baton status ${here.one.config.id}`,
      },
    );
  }
  return {
    node: first.id,
    of: found.map(({ one, id }) => ({ validator: one.config.id, node: id })),
  };
};

/**
 * What a person states of a machine that is gone. Nothing that can be copied is enough: its name is
 * typed again.
 */
const stated = async (
  context: Context,
  of: { seen: readonly ValidatorInTable[]; table: TableFacts; by: string },
  options: AdoptOptions,
): Promise<Stated[]> => {
  const { without, statement } = options;
  if (without === undefined) return [];
  const question = 'Where is the machine now, and why can it never start again?';
  const words = (await wordsFor(context, statement, { option: '--statement', question })).trim();
  if (words.length < shortestStatement || /…|\.\.\./.test(words)) {
    throw new BatonError(
      'InputInvalid',
      'expected what was done with the machine, in at least 20 characters',
      {
        field: '--statement',
        fix: 'Say where the machine is now, and why it can never start again.',
      },
    );
  }
  const machine = machineOf(of.seen, without, of.table);
  const stake = `If ${without} can sign after all, two nodes sign and the stake is lost. Type ${machine.node} to state that it never can:`;
  if (!(await context.confirm(stake, machine.node))) {
    throw new BatonError('InputInvalid', `${machine.node} was not typed: nothing was written`, {
      field: '--without',
      fix: 'Run it again at a terminal.',
    });
  }
  return machine.of.map((one) => ({
    ...one,
    statement: words,
    by: of.by,
    atMs: context.clock.epochMs(),
  }));
};

const placeText: Readonly<Record<GuardPlace, string>> = {
  here: 'uses this table',
  elsewhere: 'uses ANOTHER table',
  unknown: 'has not reported that it uses this table',
};

interface AdoptionStatus {
  readonly validator: ValidatorId;
  readonly nodes: readonly {
    readonly name: string;
    readonly place: GuardPlace;
    readonly without: boolean;
  }[];
  /** What is left to do, or null. */
  readonly next: string | null;
}

const findMissing = (nodes: AdoptionStatus['nodes']): string | undefined =>
  nodes.find(({ place, without }) => place !== 'here' && !without)?.name;

/**
 * The recorded active was given its term before the copy, and gives it up when its guard starts
 * here.
 */
const nextOf = (
  { config, lease, reports, voidMembers }: ValidatorInTable,
  nodes: AdoptionStatus['nodes'],
  file: string,
): string | null => {
  const missing = findMissing(nodes);
  if (missing !== undefined) {
    const then = config.custody === 'gate' ? `adopt-table ${file}` : `status ${config.id}`;
    return `start the guard of ${missing} with this table, then: baton ${then}`;
  }
  const toAdd = voidMembers.filter(({ name }) =>
    nodes.some((node) => node.name === name && !node.without),
  );
  if (toAdd.length > 0) {
    return toAdd.map(({ name }) => `baton gate add ${config.id} ${name}`).join(' && ');
  }
  const gaveUp =
    lease !== undefined && (reports[lease.holder]?.relinquished?.term ?? 0) >= lease.term;
  const holder = config.nodes.find(({ id }) => id === lease?.holder);
  return gaveUp && holder
    ? `baton failover ${config.id} --to ${holder.name} --reason "the table was restored"`
    : null;
};

const tellOne = (
  seen: ValidatorInTable,
  { table, without, file }: { table: TableFacts; without: readonly Stated[]; file: string },
): AdoptionStatus => {
  const { config, reports } = seen;
  const nodes = config.nodes.map(({ id, name }) => ({
    name,
    place: placeOf(reports[id], table),
    without: without.some((one) => one.validator === config.id && one.node === id),
  }));
  return {
    validator: config.id,
    nodes,
    next: nextOf(seen, nodes, file),
  };
};

const linesOf = ({ config }: ValidatorInTable, { nodes, next }: AdoptionStatus): string[] => [
  `${config.id}:`,
  ...nodes.map(({ place, without }, index) => {
    const label = nodeLabel(config, config.nodes[index]?.id ?? '');
    return `  ${label} ${without ? 'can never sign again, as a person has stated' : placeText[place]}`;
  }),
  ...(next === null ? [] : [`  next: ${next}`]),
];

/**
 * The backup does not know of a key that has since gone to another id or stack. The chain shows that,
 * unless one of the validator's own nodes may still sign through the previous table.
 */
const admitKeys = async (
  context: Context,
  adopting: readonly ValidatorInTable[],
  statuses: readonly AdoptionStatus[],
): Promise<void> => {
  const requests = adopting.map(({ config, reports }): AdmissionRequest => {
    const nodes = statuses.find(({ validator }) => validator === config.id)?.nodes ?? [];
    const isSigning = config.nodes.some(
      ({ id }, index) => reports[id]?.signing === true && nodes[index]?.without !== true,
    );
    return { config, purpose: 'adopt', signsHere: isSigning || findMissing(nodes) !== undefined };
  });
  await requireSilentKeys(context, await checkAdmission(context, requests));
};

/**
 * Shows which table this is and who rests on it, asks, and then lets Baton release in it each
 * validator of which every node does.
 * @throws BatonError TableReplaced when the file is not what the table holds; nothing is written
 * then.
 */
export const adoptTable = async (
  context: Context,
  file: string,
  options: AdoptOptions,
): Promise<CommandResult<'adopt-table'>> => {
  const table = await requireIdentity(context);
  const { configs, others } = await heldAgainst(context, file);
  const seen: ValidatorInTable[] = [];
  for (const config of configs) {
    if (!(await isClosed(context, config))) seen.push(await readOne(context, config, table));
  }
  const found = await context.tableCheck.adoption(context.clock.timeout(readMs));
  const before = adoptedHere(table, found);
  const by = await context.whoAmI();
  const what = `This table is ${table.id}, ${table.restored ? restoredText(table.restored) : 'and was never restored'}.`;
  const added = await stated(context, { seen, table, by }, options);
  const without = [
    ...(before?.without ?? []).filter(
      (one) =>
        !added.some(({ validator, node }) => validator === one.validator && node === one.node),
    ),
    ...added,
  ];
  const told = seen.map((one) => tellOne(one, { table, without, file }));
  const unadopted = seen.filter(
    ({ config: { id, custody, nodes }, reports }) =>
      custody === 'gate' &&
      needsAdoption({ validator: id, nodes, table, adoption: found, reports }),
  );
  // An arbiter's floor holds only if no member can still sign through the previous table.
  const toRaise = unadopted.filter(({ config }) =>
    told.some(
      ({ validator, nodes }) => validator === config.id && findMissing(nodes) === undefined,
    ),
  );
  const leased = seen.filter(({ config }) => config.custody === 'release');
  const adopting = [...leased, ...toRaise].map(({ config }) => config.id);
  const validators = [...new Set([...(before?.validators ?? []), ...adopting])];
  const waiting = unadopted
    .filter((validator) => !toRaise.includes(validator))
    .map(({ config }) => `${config.id} is not adopted until each of its nodes uses this table.`);
  const status = waiting.length > 0 ? { exitCode: exitCodes.refused } : {};
  const lines = [
    what,
    ...seen.flatMap((one, index) => linesOf(one, told[index] as AdoptionStatus)),
    ...others,
  ];
  const json = { table: table.id, restored: table.restored !== null, validators: told };
  const known =
    added.length === 0 &&
    toRaise.length === 0 &&
    (table.restored === null || validators.length === before?.validators.length);
  if (known || (waiting.length > 0 && adopting.length === 0 && added.length === 0)) {
    const outcome = waiting.length > 0 ? waiting : ['There is nothing to adopt.'];
    return { lines: [...lines, ...outcome], json: { ...json, adopted: false }, ...status };
  }
  for (const line of lines) context.output.progress(line);
  if (
    !options.yes &&
    !(await context.confirm(
      'Have all guards on the previous table stopped, and should Baton use this table from now on?',
    ))
  ) {
    return {
      lines: ['Nothing was written. Add --yes to skip the confirmation.'],
      json: { ...json, adopted: false },
      exitCode: exitCodes.refused,
    };
  }
  const isNew = ({ config }: ValidatorInTable): boolean =>
    before?.validators.includes(config.id) !== true;
  await admitKeys(context, [...leased.filter(isNew), ...toRaise], told);
  const raised: string[] = [];
  for (const { config, reports } of toRaise) {
    const floor = await raiseArbiter(context, config, Object.values(reports));
    raised.push(`  ${config.id}: its arbiter allows nothing at or below ${dutyOf(floor)}.`);
  }
  if (
    !(await context.tableCheck.adopt(
      { table: table.id, validators, without, by, atMs: context.clock.epochMs() },
      found,
    ))
  ) {
    throw new BatonError('PlanChanged', 'somebody else adopted it in the meantime', {
      fix: `baton adopt-table ${file}`,
    });
  }
  const next = told.flatMap((one) =>
    one.next === null ? [] : [`  ${one.validator}, next: ${one.next}`],
  );
  return {
    lines: [
      `Adopted${adopting.length === 0 ? '' : ` for ${adopting.join(', ')}`}.`,
      ...raised,
      ...waiting,
      ...next,
    ],
    json: { ...json, adopted: true },
  };
};
