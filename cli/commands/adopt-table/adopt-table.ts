import { stoppedClientWarning } from '../../../core/approvals/attestation.ts';
import { describeRestore } from '../../../adapters/aws/stores/table.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { reportsDistress, findVoidNodes } from '../../../core/compat/legacy-text.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import { hasGivenUp } from '../../../core/safety/report.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { isAdmitted, needsAdoption } from '../../../core/safety/member-table.ts';
import {
  getAdoption,
  locateGuard,
  type Adoption,
  type GuardLocation,
  type ReportWithTable,
  type TableFacts,
} from '../../../core/safety/table-identity.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { formatDuty } from '../../../core/safety/watermark.ts';
import { readMembers, type Signer } from '../../../functions/queries/signers.ts';
import { readPlacedReports } from '../../../functions/queries/table-identity.ts';
import { checkAdmission, requireSilentKeys } from '../../operations/admission/admit.ts';
import type { AdmissionRequest } from '../../../core/admission/plan.ts';
import { formatNext } from '../../../core/format.ts';
import { getUnmaskCommand } from '../../../core/guard/installed-facts.ts';
import { getTakeoverWait } from '../../../core/guard/takeover-wait.ts';
import { requireNoKeyOnNodes } from '../../operations/admission/handed-over.ts';
import { explainsSignatures } from '../../operations/admission/own-signer.ts';
import { adviseUnconfirmed, type ChainNotSeenOption } from '../../operations/admission/silence.ts';
import { requireIdentity } from '../../operations/adopted-table.ts';
import { readArbiter } from '../../operations/arbiter-lanes.ts';
import { nodeLabel, type Context } from '../../operations/context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { CommandResult } from '../../io/output.ts';
import { diffFile } from '../../operations/plan/changes.ts';
import { isPrepared } from '../../operations/plan/monitored-changes.ts';
import { raiseArbiter } from './raise-arbiter.ts';
import { readFreeText } from '../../operations/free-text.ts';
import type { adoptJson } from './json.ts';

/**
 * `baton adopt-table`: shows which nodes use a restored table, allows key releases from it, and
 * prints the steps that get a holder signing again.
 */

export interface AdoptOptions extends ChainNotSeenOption {
  readonly yes?: boolean;
  /** The id or name of a machine that can never sign again. */
  readonly without?: string;
  readonly statement?: string;
}

type ExcludedNode = Adoption['without'][number];

interface ValidatorInTable {
  readonly config: ValidatorConfig;
  readonly lease: Lease | undefined;
  readonly reports: Readonly<Record<string, ReportWithTable | undefined>>;
  /** Active-active: the nodes whose membership is void in this table. */
  readonly voidMembers: readonly Signer[];
  /** Active-active: a member that is missing from the nodes, and may use the previous table. */
  readonly unlisted: Signer | undefined;
}

const readMs = durationMs(10_000);
const maxConcurrency = 20;
const minStatementLength = 20;

interface ConfigsToAdopt {
  readonly configs: readonly ValidatorConfig[];
  /** Messages about validators that are only in the file, or only in the table. */
  readonly others: readonly string[];
}

/**
 * Loads the file's configurations, which must equal those in the table.
 * @throws BatonError TableReplaced or InputInvalid.
 */
const loadMatchingConfigs = async (context: Context, file: string): Promise<ConfigsToAdopt> => {
  const { changes, monitored, kept } = await diffFile(context, file);
  const changed = changes.find(({ kind }) => kind === 'change');
  if (changed) {
    throw new BatonError(
      'TableReplaced',
      `${changed.config.id} is configured differently in this table: it may lack a node that was added after the backup`,
      { field: changed.config.id, fix: `baton apply ${file}` },
    );
  }
  const notInTable = changes.filter(({ kind }) => kind === 'enrol').map(({ config }) => config.id);
  return {
    configs: changes.filter(({ kind }) => kind === 'unchanged').map(({ config }) => config),
    others: [
      ...notInTable.map(
        (id) =>
          `${id}: not in this table. Stop its guards, then enrol it again: baton apply ${file}`,
      ),
      ...monitored
        .filter(isPrepared)
        .map(
          ({ validator }) =>
            `${validator}: only prepared in this table. If it was enrolled after the backup, stop its guards, then seal its key and enrol it again: baton apply ${file}`,
        ),
      ...monitored
        .filter((change) => !isPrepared(change))
        .flatMap(({ validator, kind }) =>
          kind === 'add' || kind === 'change' || kind === 'unprepare'
            ? [
                `${validator}: has no nodes, and needs no adoption. Store it again: baton apply ${file}`,
              ]
            : [],
        ),
      ...kept.map(
        (id) =>
          `${id}: not in ${file}. Baton will not release its key until you adopt the table with a file that lists it.`,
      ),
    ],
  };
};

const readValidator = async (
  context: Context,
  config: ValidatorConfig,
  table: TableFacts,
): Promise<ValidatorInTable> => {
  const signal = context.clock.timeout(readMs);
  const [lease, reports] = await Promise.all([
    context.lease.read(config.id, signal),
    readPlacedReports(context, config, signal),
  ]);
  const members = config.custody === 'gate' ? await readMembers(context, { config }) : [];
  const voidMembers = [];
  for (const node of members.filter(({ isListed }) => isListed)) {
    const admission = await context.members.readAdmission(config.id, node.id, signal);
    if (!isAdmitted(table, admission) || reportsDistress(reports[node.id], 'TableReplaced'))
      voidMembers.push(node);
  }
  const unlisted = members.find(({ isListed }) => !isListed);
  return { config, lease, reports, voidMembers, unlisted };
};

/** A closed arbiter signs nothing in either table, so there is nothing to adopt. */
const isClosed = async (context: Context, config: ValidatorConfig): Promise<boolean> =>
  config.custody === 'gate' && (await readArbiter(context, config))?.phase === 'closed';

/**
 * Finds the machine, and every validator that it is a node of.
 * @throws BatonError HolderUnknown, InputInvalid or TableReplaced.
 */
const findMachine = (
  validators: readonly ValidatorInTable[],
  name: string,
  table: TableFacts,
): {
  readonly node: string;
  readonly entries: readonly Pick<ExcludedNode, 'validator' | 'node'>[];
} => {
  const matches = validators.flatMap((validator) =>
    validator.config.nodes
      .filter((node) => node.id === name || node.name === name)
      .map(({ id }) => ({ validator, id })),
  );
  const [first] = matches;
  if (!first) {
    throw new BatonError('HolderUnknown', `${name} is not a node in the file`, {
      field: '--without',
      fix: 'Give its name or its id as it appears in the file.',
    });
  }
  if (matches.some(({ id }) => id !== first.id)) {
    throw new BatonError('InputInvalid', `${name} is the name of several machines`, {
      field: '--without',
      fix: `Give the id, for example ${first.id}.`,
    });
  }
  const reporting = matches.find(
    ({ validator, id }) => validator.reports[id]?.rest?.table === table.id,
  );
  if (reporting) {
    throw new BatonError(
      'InputInvalid',
      `${name} reports to this table, so it needs no statement`,
      {
        field: '--without',
        fix: `baton status ${reporting.validator.config.id}`,
      },
    );
  }
  return {
    node: first.id,
    entries: matches.map(({ validator, id }) => ({ validator: validator.config.id, node: id })),
  };
};

/**
 * Takes the operator's statement that a machine is gone. The operator must also type the machine's
 * id at a terminal, so a pasted command is not enough.
 */
const confirmExclusion = async (
  context: Context,
  input: { entries: readonly ValidatorInTable[]; table: TableFacts; by: string },
  options: AdoptOptions,
): Promise<ExcludedNode[]> => {
  const { without, statement } = options;
  if (without === undefined) return [];
  const question = 'Where is the machine now, and why can it never start again?';
  const text = (await readFreeText(context, statement, { option: '--statement', question })).trim();
  if (text.length < minStatementLength || /…|\.\.\./.test(text)) {
    throw new BatonError(
      'InputInvalid',
      'expected what was done with the machine, in at least 20 characters',
      {
        field: '--statement',
        fix: 'State where the machine is now, and why it can never start again.',
      },
    );
  }
  const machine = findMachine(input.entries, without, input.table);
  const warning = `If ${without} can sign after all, two nodes sign and the stake is lost. ${stoppedClientWarning} Type ${machine.node} to state that it never can:`;
  if (!(await context.confirm(warning, machine.node))) {
    throw new BatonError(
      'InputInvalid',
      `the confirmation did not match ${machine.node}: nothing was written`,
      {
        reason: 'NotConfirmed',
        field: '--without',
        fix: 'Run it again at a terminal.',
      },
    );
  }
  return machine.entries.map((entry) => ({
    ...entry,
    statement: text,
    by: input.by,
    atMs: context.clock.epochMs(),
  }));
};

const placeText: Readonly<Record<GuardLocation, string>> = {
  here: 'uses this table',
  elsewhere: 'uses ANOTHER table',
  unknown: 'has not reported that it uses this table',
};

interface AdoptionStatus {
  readonly validator: ValidatorId;
  readonly nodes: readonly {
    readonly name: string;
    readonly place: GuardLocation;
    readonly without: boolean;
  }[];
  /** What is left to do, or null. */
  readonly next: string | null;
}

const findMissing = (nodes: AdoptionStatus['nodes']): string | undefined =>
  nodes.find(({ place, without }) => place !== 'here' && !without)?.name;

/** Such a guard has started with this table. A restart would begin its wait again. */
const isWaiting = ({ config, reports }: ValidatorInTable, name: string): boolean =>
  config.nodes.some((node) => node.name === name && getTakeoverWait(reports[node.id]) !== null);

/**
 * The holder got its term before the backup, and relinquishes it when its guard starts with this
 * table. It then needs a new term.
 */
const findNextCommand = (
  entry: ValidatorInTable,
  nodes: AdoptionStatus['nodes'],
  file: string,
): string | null => {
  const { config, lease, reports, voidMembers, unlisted } = entry;
  if (unlisted) {
    return `add the member ${unlisted.id} to the nodes in ${file}, then: baton apply ${file} && baton adopt-table ${file}`;
  }
  const missing = findMissing(nodes);
  if (missing !== undefined && isWaiting(entry, missing)) {
    return `the guard of ${missing} waits for the previous one, and a restart begins that wait again. To see what ends that wait: baton status ${config.id}`;
  }
  if (missing !== undefined) {
    const command = config.custody === 'gate' ? `adopt-table ${file}` : `status ${config.id}`;
    return `start the guard of ${missing} with this table, then: baton ${command}`;
  }
  const toAdd = voidMembers.filter(({ name }) =>
    nodes.some((node) => node.name === name && !node.without),
  );
  if (toAdd.length > 0) {
    return toAdd.map(({ name }) => `baton gate add ${config.id} ${name}`).join(' && ');
  }
  const gaveUp = lease !== undefined && hasGivenUp(reports[lease.holder], lease);
  const holder = config.nodes.find(({ id }) => id === lease?.holder);
  return gaveUp && holder
    ? `baton failover ${config.id} --to ${holder.name} --reason "the table was restored"`
    : null;
};

const buildStatus = (
  validator: ValidatorInTable,
  { table, without, file }: { table: TableFacts; without: readonly ExcludedNode[]; file: string },
): AdoptionStatus => {
  const { config, reports } = validator;
  const nodes = config.nodes.map(({ id, name }) => ({
    name,
    place: locateGuard(reports[id], table),
    without: without.some((excluded) => excluded.validator === config.id && excluded.node === id),
  }));
  return {
    validator: config.id,
    nodes,
    next: findNextCommand(validator, nodes, file),
  };
};

/** A fence from after the backup may have masked both units, and this table does not know of it. */
const adviseMissing = (
  entry: ValidatorInTable,
  { validator, nodes }: AdoptionStatus,
  file: string,
): string[] => {
  const name = findMissing(nodes);
  if (name === undefined) return [];
  return [
    ...(isWaiting(entry, name) ? ['    only if the guard stays silent:'] : []),
    `    on ${name}: ${getUnmaskCommand(validator)}`,
    `    on ${name}: if the client's unit is masked too, restore it as after a quarantine (docs/runbooks/StandbyNotReady.md)`,
    `    only if it can never start again: baton adopt-table ${file} --without ${name}`,
  ];
};

const formatStatus = ({ config }: ValidatorInTable, { nodes, next }: AdoptionStatus): string[] => [
  `${config.id}:`,
  ...nodes.map(({ place, without }, index) => {
    const label = nodeLabel(config, config.nodes[index]?.id ?? '');
    return `  ${label} ${without ? 'can never sign again, as an operator has stated' : placeText[place]}`;
  }),
  ...(next === null ? [] : [formatNext(next)]),
];

/** The backup does not know of a key that has since left this validator. Only the chain shows that. */
const admitKeys = async (
  context: Context,
  adopting: readonly ValidatorInTable[],
  without: readonly ExcludedNode[],
  options: AdoptOptions,
): Promise<void> => {
  const toRequest = async ({ config }: ValidatorInTable): Promise<AdmissionRequest> => {
    const nodes = config.nodes.filter(
      ({ id }) => !without.some(({ validator, node }) => validator === config.id && node === id),
    );
    await requireNoKeyOnNodes(context, { id: config.id, nodes });
    return { config, purpose: 'adopt', maySignHere: await explainsSignatures(context, config) };
  };
  const requests = await mapConcurrently(adopting, maxConcurrency, toRequest);
  await requireSilentKeys(
    context,
    await checkAdmission(context, requests),
    adviseUnconfirmed(options),
  );
};

/**
 * Shows which nodes use this table and asks for confirmation. Baton may then release a validator's
 * key from this table, once all of its nodes use it.
 * @throws BatonError TableReplaced if the file differs from the table. Nothing is written then.
 */
export const adoptTable = async (
  context: Context,
  file: string,
  options: AdoptOptions,
): Promise<CommandResult<typeof adoptJson>> => {
  const table = await requireIdentity(context);
  const { configs, others } = await loadMatchingConfigs(context, file);
  const entries: ValidatorInTable[] = [];
  for (const config of configs) {
    if (!(await isClosed(context, config)))
      entries.push(await readValidator(context, config, table));
  }
  const adoption = await context.tableCheck.adoption(context.clock.timeout(readMs));
  const before = getAdoption(table, adoption);
  const by = await context.whoAmI();
  const tableLine = `This table is ${table.id}, ${table.restored ? describeRestore(table.restored) : 'and was never restored'}.`;
  const added = await confirmExclusion(context, { entries, table, by }, options);
  const without = [
    ...(before?.without ?? []).filter(
      (earlier) =>
        !added.some(
          ({ validator, node }) => validator === earlier.validator && node === earlier.node,
        ),
    ),
    ...added,
  ];
  const statuses = entries.map((entry) => buildStatus(entry, { table, without, file }));
  const unadopted = entries.filter(
    ({ config: { id, custody, nodes }, reports }) =>
      custody === 'gate' &&
      needsAdoption({
        validator: id,
        nodes,
        table,
        adoption,
        reports,
        voidNodes: findVoidNodes(reports),
      }),
  );
  // A raised arbiter is safe only if no member can still sign through the previous table.
  const toRaise = unadopted.filter(
    ({ config, unlisted }) =>
      !unlisted &&
      statuses.some(
        ({ validator, nodes }) => validator === config.id && findMissing(nodes) === undefined,
      ),
  );
  const leased = entries.filter(({ config }) => config.custody === 'release');
  const adopting = [...leased, ...toRaise].map(({ config }) => config.id);
  const validators = [...new Set([...(before?.validators ?? []), ...adopting])];
  const waiting = unadopted
    .filter((validator) => !toRaise.includes(validator))
    .map(({ config }) => `${config.id} is not adopted until each of its nodes uses this table.`);
  const exit = waiting.length > 0 ? { exitCode: exitCodes.refused } : {};
  const lines = [
    tableLine,
    ...entries.flatMap((entry, index) => {
      const status = statuses[index] as AdoptionStatus;
      return [...formatStatus(entry, status), ...adviseMissing(entry, status, file)];
    }),
    ...others,
  ];
  const json = { table: table.id, restored: table.restored !== null, validators: statuses };
  const isAlreadyAdopted =
    added.length === 0 &&
    toRaise.length === 0 &&
    (table.restored === null || validators.length === before?.validators.length);
  if (isAlreadyAdopted || (waiting.length > 0 && adopting.length === 0 && added.length === 0)) {
    const outcome = waiting.length > 0 ? waiting : ['There is nothing to adopt.'];
    return { lines: [...lines, ...outcome], json: { ...json, adopted: false }, ...exit };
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
  // A statement about a machine is checked against the chain too.
  const isAffected = ({ config }: ValidatorInTable): boolean =>
    before?.validators.includes(config.id) !== true ||
    added.some(({ validator }) => validator === config.id);
  await admitKeys(context, [...leased.filter(isAffected), ...toRaise], without, options);
  const raised: string[] = [];
  for (const { config, reports } of toRaise) {
    const floor = await raiseArbiter(context, config, Object.values(reports));
    raised.push(`  ${config.id}: its arbiter allows nothing at or below ${formatDuty(floor)}.`);
  }
  if (
    !(await context.tableCheck.adopt(
      { table: table.id, validators, without, by, atMs: context.clock.epochMs() },
      adoption,
    ))
  ) {
    throw new BatonError('PlanChanged', 'somebody else adopted it in the meantime', {
      fix: `baton adopt-table ${file}`,
    });
  }
  const next = statuses.flatMap((result) =>
    result.next === null
      ? []
      : [`  ${result.validator}, ${formatNext(result.next, { indent: 0 })}`],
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
