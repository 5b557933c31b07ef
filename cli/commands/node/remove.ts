import { registry } from '../../../chains/registries/chains.ts';
import { checkValidator } from '../../../core/config/check.ts';
import { hasId } from '../../../core/config/draft.ts';
import { listDrainedMachines } from '../../../core/drain/record.ts';
import { BatonError } from '../../../core/errors.ts';
import { getKeyState } from '../../../core/failover/readiness/own-key.ts';
import { formatPeersRepair } from '../../../core/problems/peer-problems.ts';
import type { NodeId, ValidatorId } from '../../../core/safety/ids.ts';
import { mapConcurrently } from '../../../adapters/os/map-concurrently.ts';
import { listPrepared } from '../../../functions/queries/monitored.ts';
import { readSigners } from '../../../functions/queries/signers.ts';
import { readNodesConfig } from '../../../functions/queries/validator.ts';
import { requireRemovable } from '../../operations/admission/handed-over.ts';
import { type Context, requireYes } from '../../operations/context.ts';
import { sendDrainRequest } from '../../operations/drain/request.ts';
import { formatFileOption } from '../../operations/draft/next-steps.ts';
import { endLease } from '../../operations/retire/end-lease.ts';
import {
  type Admin,
  type AdminOptions,
  connectAdmin,
  requireInstalls,
} from '../../operations/nodes/admin.ts';
import {
  chooseNodes,
  dropEntry,
  entryLabel,
  groupByMachine,
  machineLabel,
  type MachineEntries,
  type NodeChoice,
  type NodeEntry,
} from '../../operations/nodes/entries.ts';
import { fenceByCommand } from '../../operations/nodes/fence.ts';
import { requireAgent } from '../../operations/nodes/agents.ts';
import { runJob } from '../../operations/nodes/installer.ts';
import { hasOwnRole, removeFromRole } from '../../operations/nodes/node-role.ts';
import {
  dropAllNodes,
  hasNeverHadKey,
  planPreparedRemoval,
  writePreparedRemoval,
  type PreparedRemoval,
} from './remove-prepared.ts';
import { deploySite, machineRole, listSites } from '../../operations/nodes/sites.ts';
import { requireGuardIsSpare } from '../../operations/spare-guard.ts';
import { runStep } from '../../operations/nodes/step.ts';
import type { CommandResult } from '../../io/output.ts';
import { diffValidator } from '../../operations/plan/changes.ts';
import { describeSigner } from '../../operations/plan/leaving-signers.ts';
import { replaceConfig } from '../../operations/apply/write.ts';
import type { nodeJson } from '../../operations/nodes/json.ts';

export interface RemoveOptions extends AdminOptions, NodeChoice {
  /** The machine is lost, so nothing is run on it. */
  readonly gone?: boolean;
}

const maxConcurrency = 20;

/** A node that may sign must stay within reach of a fence. @throws BatonError StillInUse. */
const requireStandby = async (context: Context, entry: NodeEntry): Promise<void> => {
  const { id } = entry.config;
  if (await context.records.past.retirement(id)) return;
  const stored = await context.records.readConfig(id);
  // The file may list a member that the stored configuration lacks.
  const config = { ...entry.config, custody: stored?.config.custody ?? entry.config.custody };
  const signers = await readSigners(context, { config, allowsPartial: true });
  const signer = signers.find((found) => found.id === entry.node.id);
  if (!signer) return;
  const { reason, step } = describeSigner(id, signer);
  throw new BatonError('StillInUse', `${entryLabel(entry)} ${reason}`, {
    fix: signer.role === 'holder' ? `${step}, or to end its protection: baton retire ${id}` : step,
  });
};

/** Changes only the stored configuration, so other edits of the file wait for their own apply. */
export const removeFromConfig = async (context: Context, entry: NodeEntry): Promise<void> => {
  const stored = await context.records.readConfig(entry.config.id);
  const nodes = stored?.config.nodes.filter(({ id }) => id !== entry.node.id) ?? [];
  if (!stored || nodes.length === stored.config.nodes.length) return;
  const holder = (nodes.find(({ name }) => name === stored.config.holder) ?? nodes[0])?.name ?? '';
  const config = checkValidator({ ...stored.config, nodes, holder }, registry);
  try {
    const { change } = await diffValidator(context, config);
    await replaceConfig(context, { ...change, storedHash: stored.hash });
  } catch (error) {
    // If a failover has just chosen this node, this command's own refusal says so.
    await requireStandby(context, entry);
    throw error;
  }
};

const isListed = async ({ records }: Context, node: NodeId): Promise<boolean> => {
  const fleet = await records.readFleet();
  const enrolled = await mapConcurrently(fleet, maxConcurrency, (validator) =>
    records.readConfig(validator),
  );
  const prepared = await listPrepared({ records }, fleet);
  return [...enrolled.flatMap((stored) => stored?.config ?? []), ...prepared].some(({ nodes }) =>
    nodes.some(({ id }) => id === node),
  );
};

const untouched = 'Nothing was run on the machine.';

/**
 * The installer leaves a validator alone that still has its own key, restores a standby that never
 * had the key, and masks any other.
 * @returns what became of the validator's unit.
 */
const uninstall = async (admin: Admin, entry: NodeEntry): Promise<string> => {
  const machine = await admin.at(entry.node).machines.find(entry.node.id);
  // If the role and the tag are gone, an earlier run has completed this step.
  if ((machine?.role ?? machine?.stack) === undefined) return untouched;
  await requireAgent(admin, entry);
  const { unit, warning } = await runJob(admin, entry, {
    act: 'uninstall',
    stop: (await admin.records.past.retirement(entry.config.id)) ? 'yes' : 'no',
  });
  if (unit === 'active') {
    const { config, node } = entry;
    const report = await admin.records.readReport(config.id, node.id);
    const state = getKeyState(report);
    if (state === 'unknown') return 'Its validator keeps running, and may have its own key.';
    return node.name === config.holder || state === 'own'
      ? 'Its validator keeps running with its own key.'
      : 'Its node runs as it did before, without the key.';
  }
  return warning
    ? 'Its validator unit is not running.'
    : 'Its validator unit stays stopped and masked.';
};

/**
 * Ends the lease of a retired holder while its guard and its role can still give a proof. The node is
 * removed without one too, but then the key stays bound to this validator.
 * @returns a warning if there is no proof.
 */
const fenceRetiredHolder = async (
  admin: Admin,
  { config, node }: NodeEntry,
  gone: boolean,
): Promise<string[]> => {
  const retired = await admin.records.past.retirement(config.id);
  if (!retired || (await admin.lease.read(config.id))?.holder !== node.id) return [];
  try {
    const stop = fenceByCommand(admin, async () => admin.at(node).fence);
    await endLease(admin, retired, gone ? {} : { stop });
    return [];
  } catch (error) {
    const codes = ['HolderNotFenced', 'HolderSigns', 'TableReplaced'];
    if (!(error instanceof BatonError) || !codes.includes(error.code)) throw error;
    return [
      `  Its key cannot be exported or enrolled again yet: ${error.message}`,
      `  ${error.fix}`,
    ];
  }
};

/** Otherwise Baton would remind operators every day of a machine that they have replaced. */
const forgetDrain = async (context: Context, node: NodeId): Promise<void> => {
  const machines = listDrainedMachines(await context.records.drains.read());
  // The request would cancel a running drain, which may still be emptying other machines.
  const hasEnded = machines.some(({ id, drain }) => id === node && drain.end !== undefined);
  if (!hasEnded || (await isListed(context, node))) return;
  await sendDrainRequest(context, { want: 'undo-drain', machines: [node] });
};

const revokeIdentity = async (admin: Admin, entries: MachineEntries): Promise<void> => {
  const { node } = entries;
  const site = admin.at(node);
  if ((await removeFromRole(admin, entries)).length > 0 || (await isListed(admin, node.id))) return;
  const machine = await site.machines.find(node.id);
  if (machine?.stack === admin.home.stack) await site.machines.untag(node.id);
  if (machine?.role === machineRole(admin, site)) await site.machines.removeRole(node.id);
};

/** @returns what to tell the operator. */
const removeGuard = async (
  admin: Admin,
  entry: NodeEntry,
  { gone = false }: RemoveOptions,
): Promise<string[]> => {
  const { node } = entry;
  const label = entryLabel(entry);
  // The prompt and the deployments take time, during which a custodian may enrol it.
  await requireStandby(admin, entry);
  // A retired holder may be lost or removed already, and then never reports again.
  const isRetired = await admin.records.past.retirement(entry.config.id);
  if (!gone && !isRetired) await requireGuardIsSpare(admin, entry);
  await runStep(admin, `${label}: 1/3 removing it from the stored configuration`, () =>
    removeFromConfig(admin, entry),
  );
  const warnings = await fenceRetiredHolder(admin, entry, gone);
  const result =
    !gone && hasId(node)
      ? await runStep(admin, `${label}: 2/3 uninstalling the guard`, () => uninstall(admin, entry))
      : untouched;
  return [`${label} is removed. ${result}`, ...warnings];
};

/** Last, so that the same command can continue after a failure. */
const removeFromFile = async (admin: Admin, entry: NodeEntry, file: string): Promise<string[]> => {
  // A retired validator leaves the file whole. Without one node, it might be invalid.
  if (await admin.records.past.retirement(entry.config.id)) return [];
  const stored = await readNodesConfig(admin, entry.config.id);
  const isDropped = stored !== undefined && (await dropEntry(file, entry, stored.config.holder));
  return isDropped ? [] : [`  Remove ${entryLabel(entry)} from ${file}.`];
};

/** The validators whose holder asks a removed node for promises, until its next term. */
const listStillAsking = async (
  context: Context,
  entries: readonly NodeEntry[],
): Promise<ValidatorId[]> => {
  const asking = new Set<ValidatorId>();
  for (const { config, node } of entries) {
    if (config.policy.onControlPlaneLoss !== 'ask') continue;
    const lease = await context.lease.read(config.id);
    if (!lease || (await context.records.past.retirement(config.id))) continue;
    const report = await context.records.readReport(config.id, lease.holder);
    if (report?.asks?.includes(node.id)) asking.add(config.id);
  }
  return [...asking];
};

interface Unenrolled {
  /** The nodes that never had a key from Baton. */
  readonly keyless: readonly NodeEntry[];
  readonly removals: readonly PreparedRemoval[];
  /** The validators that lose all their nodes, and go back to being monitored. */
  readonly emptied: readonly ValidatorId[];
}

const planUnenrolled = async (
  context: Context,
  entries: readonly NodeEntry[],
): Promise<Unenrolled> => {
  const keyless: NodeEntry[] = [];
  for (const entry of entries) if (await hasNeverHadKey(context, entry)) keyless.push(entry);
  const removals: PreparedRemoval[] = [];
  const emptied: ValidatorId[] = [];
  for (const [config, chosen] of Map.groupBy(entries, (entry) => entry.config)) {
    const removal = await planPreparedRemoval(context, config.id, chosen);
    if (removal) removals.push(removal);
    const losesAll =
      config.nodes.length === chosen.filter((entry) => keyless.includes(entry)).length;
    const remaining = removal
      ? removal.after
      : await context.records.monitored.readPrepared(config.id);
    if (losesAll && !remaining) emptied.push(config.id);
  }
  return { keyless, removals, emptied };
};

const describeOutcome = async (
  { records }: Context,
  { config, node }: NodeEntry,
  isKeyless: boolean,
): Promise<string> => {
  const report = hasId(node) ? await records.readReport(config.id, node.id) : undefined;
  if (getKeyState(report) === 'own') return 'has its own key, and keeps signing if it does now';
  return isKeyless
    ? 'keeps running with its own settings, or is stopped and masked if it may have Baton’s key'
    : 'will be stopped and masked, unless --hand-back has just given it its own key';
};

const formatQuestion = async (
  context: Context,
  entries: readonly NodeEntry[],
  { keyless, gone }: Pick<Unenrolled, 'keyless'> & Pick<RemoveOptions, 'gone'>,
): Promise<string> => {
  const list = (chosen: readonly NodeEntry[]): string => chosen.map(entryLabel).join(', ');
  if (gone) {
    return `Nothing will be run on ${list(entries)}. A machine that starts again with a key of its own would sign. Remove the role and tag?`;
  }
  const outcomes = await mapConcurrently(entries, maxConcurrency, (entry) =>
    describeOutcome(context, entry, keyless.includes(entry)),
  );
  const sentences = [...Map.groupBy(entries, (_, index) => outcomes[index])].map(
    ([outcome, chosen]) => `The validator on ${list(chosen)} ${outcome}.`,
  );
  return `${sentences.join(' ')} Remove the guard, role and tag?`;
};

/** `baton node remove`: reverses `node add`. A site's stacks stay, because other nodes use them. */
export const removeNodes = async (
  context: Context,
  names: readonly string[],
  options: RemoveOptions,
): Promise<CommandResult<typeof nodeJson>> => {
  const entries = await chooseNodes(names, options);
  for (const entry of entries) {
    await requireStandby(context, entry);
    const stored = await context.records.readConfig(entry.config.id);
    const nodes = stored?.config.nodes.filter(({ id }) => id === entry.node.id) ?? [];
    await requireRemovable(
      context,
      { id: entry.config.id, nodes },
      { isGone: options.gone === true },
    );
  }
  const { keyless, removals, emptied } = await planUnenrolled(context, entries);
  const admin = await connectAdmin(context, options);
  requireInstalls(admin);
  const sites = listSites(
    admin,
    entries.map(({ node }) => node),
  );
  if (entries.length > 1) context.output.progress(`- ${entries.map(entryLabel).join(', ')}`);
  if (!options.yes) {
    const question = await formatQuestion(context, entries, { ...options, keyless });
    await requireYes(context, options.yes, question);
  }
  // A site that was set up by hand does not have the install document yet.
  for (const site of options.gone ? [] : sites) await deploySite(admin, site);
  const lines: string[] = [];
  for (const removal of removals) await writePreparedRemoval(admin, removal);
  try {
    for (const machine of groupByMachine(entries)) {
      const { node } = machine;
      const own = entries.filter((entry) => entry.node.id === node.id);
      for (const entry of own) lines.push(...(await removeGuard(admin, entry, options)));
      if (hasId(node)) {
        await runStep(admin, `${machineLabel(machine)}: 3/3 removing its role and tag`, () =>
          revokeIdentity(admin, machine),
        );
        await forgetDrain(admin, node.id);
      }
      for (const entry of own.filter(({ config }) => !emptied.includes(config.id))) {
        lines.push(...(await removeFromFile(admin, entry, options.file)));
      }
      if (hasOwnRole(admin, node))
        lines.push(`  Your own IAM role was not deleted: ${node.principal}`);
    }
  } catch (error) {
    // The earlier guards are removed, and their warnings must not be lost.
    for (const line of lines) context.output.progress(line);
    throw error;
  }
  for (const id of emptied) {
    lines.push(
      (await dropAllNodes(options.file, id))
        ? `${id} has no nodes now. Baton removed them from ${options.file} too.`
        : `${id} has no nodes now. Remove its holder, nodes, custody and kmsKey from ${options.file}.`,
    );
  }
  const asking = await listStillAsking(admin, entries);
  for (const id of asking) {
    lines.push(
      `${id} would now stop in an outage of AWS, because its holder still needs the removed node's promise. The next step repairs that, and interrupts signing for a few seconds.`,
    );
  }
  const repairs = asking.map((id) => formatPeersRepair(id) + formatFileOption(options.file));
  return {
    lines,
    ...(repairs.length > 0 && { next: repairs.join(' && ') }),
    json: {
      nodes: entries.map(({ config, node }) => ({
        validator: config.id,
        name: node.name,
        id: hasId(node) ? node.id : null,
        register: null,
      })),
    },
  };
};
