import type { FoundMachine } from '../../../adapters/aws/deployment/machine-setup.ts';
import { withRetries } from '../../../adapters/aws/poll.ts';
import { hasId } from '../../../core/config/draft.ts';
import { siteName } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasDistinctKeys } from '../../../core/failover/readiness/distinct-keys.ts';
import { describeKeyState, getKeyState } from '../../../core/failover/readiness/own-key.ts';
import { formatInstallerCommand } from '../../../core/guard/key-files.ts';
import { listStopLossWarnings } from '../../../core/view/stop-loss.ts';
import { type Context, requireYes } from '../context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import { renewTerm, type Renewal } from '../move/renew.ts';
import type { SshHost } from '../ssh/host.ts';
import {
  parseAccount,
  type Admin,
  type AdminOptions,
  connectAdmin,
  requireInstalls,
} from './admin.ts';
import { wakeAgent, whenOnline, type RestartAgent } from './agents.ts';
import { withAppliedSettings } from './applied-settings.ts';
import {
  chooseNodes,
  entryLabel,
  groupByMachine,
  machineLabel,
  type NodeChoice,
  type NodeEntry,
  writeField,
} from './entries.ts';
import { type GuardEntry, readGuardFile } from './guard-file.ts';
import { describeCost, needsNewTerm } from './holder-change.ts';
import { readStanding, startGuard } from './install-guard.ts';
import {
  addToRole,
  hasOwnRole,
  getPolicyArns,
  getNodeRole,
  requireRoomInRoles,
} from './node-role.ts';
import { registerMachine } from './register.ts';
import { reviewNodeFiles } from './review-files.ts';
import { deploySite, machineRole, describeSite, listSites } from './sites.ts';
import { runStep } from './step.ts';
import type { CommandResult, JsonOutput } from '../../io/output.ts';
import type { nodeJson } from './json.ts';

export interface AddOptions extends AdminOptions, NodeChoice {
  /** Allow stopping the validator on a node where it signs. */
  readonly stop?: boolean;
  readonly restartAgent?: RestartAgent;
  /** Replaces the question before the first change. It throws if the operator declines. */
  readonly confirm?: () => Promise<void>;
  /** With it, a machine outside EC2 is registered through SSH. */
  readonly openHost?: (node: string) => SshHost;
}

/** @throws BatonError ConfigInvalid. */
export const findMachine = async (admin: Admin, entry: NodeEntry): Promise<FoundMachine> => {
  const { node } = entry;
  const site = admin.at(node);
  const invalid = (message: string, fix: string): BatonError =>
    new BatonError('ConfigInvalid', `${entryLabel(entry)}: ${message}`, { field: 'nodes', fix });
  const machine = await site.machines.find(node.id);
  if (!machine) {
    throw invalid(
      `${siteName(site)} has no machine ${node.id}`,
      'Correct its id, account or region in validators.yaml. To register a machine outside EC2 again, delete its id and principal.',
    );
  }
  if ((machine.stack ?? admin.home.stack) !== admin.home.stack) {
    throw invalid(
      `its baton tag assigns it to stack ${machine.stack}`,
      'Remove the node from that stack first.',
    );
  }
  if (hasOwnRole(admin, node) && parseAccount(node.principal) !== admin.home.account) {
    throw invalid(
      'its principal is not in the stack’s account, so it cannot receive a key',
      'Delete the node’s "principal" line, and Baton creates the role.',
    );
  }
  return machine;
};

const describePlan = async (admin: Admin, entry: NodeEntry): Promise<string> => {
  const { config, node } = entry;
  getPolicyArns(admin, config);
  const remainingSteps = `deploy ${admin.ejected.folder}/templates/node.yaml in the stack’s account, tag the machine, install its guard`;
  if (!hasId(node))
    return `${entryLabel(entry)}: register it with SSM through a hybrid activation, ${remainingSteps}`;
  const { role } = await runStep(admin, `${entryLabel(entry)}: looking for ${node.id}`, () =>
    findMachine(admin, entry),
  );
  if (hasOwnRole(admin, node)) {
    return `${entryLabel(entry)}: keep your own IAM role, tag the machine, install its guard`;
  }
  return `${entryLabel(entry)}: ${role === undefined ? 'give it an instance profile' : `let its role ${role} assume the node’s role`}, ${remainingSteps}`;
};

const warnOfStopLoss = async (admin: Admin, { node }: NodeEntry): Promise<string[]> => {
  if (node.power !== true) return [];
  const loss = await admin.at(node).machines.readStopLoss(node.id);
  return listStopLossWarnings([{ name: node.name, loss }]);
};

/** Tags the machine, and gives it the role through which its SSM agent and its guard reach AWS. */
const attachMachineRole = async (admin: Admin, entry: NodeEntry): Promise<void> => {
  const { node } = entry;
  const site = admin.at(node);
  const { role } = await findMachine(admin, entry);
  await site.machines.tag(node.id, admin.home.stack);
  if (hasOwnRole(admin, node)) return;
  const shared = machineRole(admin, site);
  if (role === undefined) await site.machines.attachProfile(node.id, shared);
  else if (role !== shared) {
    await site.machines.attachPolicy(
      role,
      `arn:${admin.home.partition}:iam::${site.account}:policy/${shared}`,
    );
  }
};

/**
 * Every machine gets its role first, so that the waits for their SSM agents overlap. Nodes that sign
 * come last, so that bad settings fail on a standby.
 */
export const setUpNodes = async (
  admin: Admin,
  entries: readonly GuardEntry[],
  { file, stop = false, restartAgent }: Pick<AddOptions, 'file' | 'stop' | 'restartAgent'>,
): Promise<void> => {
  // One machine may serve several validators, and EC2 shows a new profile only after a while.
  const attached = new Set<string>();
  for (const entry of entries) {
    const key = `${entry.node.id} ${hasOwnRole(admin, entry.node)}`;
    if (attached.has(key)) continue;
    attached.add(key);
    await runStep(
      admin,
      `${entryLabel(entry)}: 1/4 setting up the machine's role and tag`,
      async () => {
        await attachMachineRole(admin, entry);
        await wakeAgent(admin, entry, restartAgent);
      },
    );
  }
  const managed = entries.filter(({ node }) => !hasOwnRole(admin, node));
  for (const machine of groupByMachine(managed)) {
    const { node } = machine;
    await runStep(admin, `${machineLabel(machine)}: 2/4 creating the node's role`, async () => {
      await addToRole(admin, machine);
      for (const entry of managed.filter((one) => one.node.id === node.id)) {
        await writeField(file, entry, 'principal', getNodeRole(admin, node).principal);
      }
    });
  }
  const signers: GuardEntry[] = [];
  for await (const entry of whenOnline(admin, entries)) {
    const { lease, report } = await readStanding(admin, entry);
    if (lease ? lease.holder === entry.node.id : report?.signing) signers.push(entry);
    else await startGuard(admin, entry, stop);
  }
  for (const entry of signers) await startGuard(admin, entry, stop);
};

/** Stops at the first that fails, so that a bad setting interrupts only one validator. */
const renewTerms = async (
  admin: Admin,
  entries: readonly GuardEntry[],
  wait: boolean,
): Promise<Renewal[]> => {
  const renewals: Renewal[] = [];
  for (const entry of entries) {
    if (!needsNewTerm(entry, await readStanding(admin, entry))) continue;
    const reason = 'The timing or the policy for outages has changed.';
    const renewal = await renewTerm(admin, entry.config.id, { reason, wait });
    renewals.push(renewal);
    if (renewal.hasFailed) break;
  }
  return renewals;
};

/** Only the operator knows whether a running node other than the holder really is a standby. */
const describeOwnKey = async (admin: Admin, entry: GuardEntry): Promise<string[]> => {
  const { config, node, guard } = entry;
  const report = await withRetries(admin, () => admin.records.readReport(config.id, node.id));
  const state = getKeyState(report);
  if (state === 'none') return [];
  const label = entryLabel(entry);
  if (state === 'unknown') {
    const files = await withRetries(admin, () => admin.records.readKeyFiles(config.id, node.id));
    const { message, fix } = describeKeyState(config.id, { node, report, files });
    return [`${label}: ${guard.unit} was left alone, because ${message}.`, `    ${fix}`];
  }
  if (config.holder === node.name && (state === 'own' || hasDistinctKeys(config))) {
    return [`${label}: ${guard.unit} keeps signing with its own key until the hand-over.`];
  }
  return [
    `${label}: ${guard.unit} was left alone. If it is a standby, run on that machine:`,
    `    ${formatInstallerCommand({ validator: config.id, unit: guard.unit }, '--hand-over')}`,
  ];
};

type Registrar = (entry: NodeEntry) => ReturnType<typeof registerMachine>;

/** A name on the command line is one machine, which is registered once for all its validators. */
const createRegistrar = (admin: Admin, { all, openHost }: AddOptions): Registrar => {
  const known = new Map<string, Awaited<ReturnType<Registrar>>>();
  return async (entry) => {
    const { name } = entry.node;
    const label = entryLabel(entry);
    const key = all ? label : name;
    const result =
      known.get(key) ??
      (await runStep(admin, `${label}: registering it with SSM`, () =>
        registerMachine(admin, entry, openHost?.(name)),
      ));
    known.set(key, result);
    return result;
  };
};

/**
 * `baton node add`: gives machines a role, a tag and a guard with the current settings. They get
 * no key: a custodian seals and applies afterwards.
 */
export const addNodes = async (
  context: Context,
  names: readonly string[],
  options: AddOptions,
): Promise<CommandResult<typeof nodeJson>> => {
  const { file } = options;
  const applied = await withAppliedSettings(context, await chooseNodes(names, options), file);
  const entries = applied.entries.map((entry) => ({
    ...entry,
    guard: readGuardFile(file, entry),
  }));
  const admin = await connectAdmin(context, options);
  requireInstalls(admin);
  const sites = listSites(
    admin,
    entries.map(({ node }) => node),
  );
  const plan = sites.map((site) => describeSite(admin, site));
  for (const entry of entries) plan.push(await describePlan(admin, entry));
  await runStep(admin, 'Counting the validators of each machine', () =>
    requireRoomInRoles(admin, entries),
  );
  for (const line of plan) context.output.progress(`+ ${line}`);
  const warnings = entries.flatMap((entry) => reviewNodeFiles(file, entry));
  for (const entry of entries.filter(({ node }) => hasId(node))) {
    warnings.push(...describeCost(entry, await readStanding(admin, entry)));
    warnings.push(...(await warnOfStopLoss(admin, entry)));
  }
  for (const line of new Set(warnings)) context.output.progress(line);
  await (options.confirm?.() ?? requireYes(context, options.yes, 'Continue?'));

  for (const site of sites) await deploySite(admin, site);
  const nodes: JsonOutput<typeof nodeJson>['nodes'][number][] = [];
  const registered: GuardEntry[] = [];
  const register = createRegistrar(admin, options);
  for (const entry of entries) {
    const { config, node } = entry;
    const id = hasId(node) ? node.id : await register(entry);
    if (typeof id !== 'string') {
      nodes.push({
        validator: config.id,
        name: node.name,
        id: null,
        register: id.command,
      });
      continue;
    }
    await writeField(file, entry, 'id', id);
    registered.push({ ...entry, node: { ...node, id } });
    nodes.push({ validator: config.id, name: node.name, id, register: null });
  }
  await setUpNodes(admin, registered, options);
  const notes = await Promise.all(registered.map((entry) => describeOwnKey(admin, entry)));
  const renewals = await renewTerms(admin, registered, !options.yes);
  const result = {
    lines: [
      ...[...Map.groupBy(nodes, (node) => node.register)].flatMap(([command, group]) => {
        const labels = group.map(({ validator, name }) => `${validator}/${name}`);
        return command === null
          ? labels.map((label) => `${label}: its guard is installed and reporting.`)
          : [
              `${labels.join(', ')}: it is not registered with AWS yet. Within a day, run on that machine:`,
              `    ${command}`,
            ];
      }),
      ...notes.flat(),
      ...renewals.flatMap(({ lines }) => lines),
    ],
    json: { nodes },
  };
  if (nodes.some((node) => node.register !== null)) {
    return { ...result, next: 'run the same command again', exitCode: exitCodes.handedOver };
  }
  const apply = {
    action: `baton apply ${file}   (add --prepare if the key is not sealed yet)`,
    qualifier: 'as custodian',
  };
  return {
    ...result,
    next: renewals.findLast(({ next }) => next)?.next ?? (applied.needsApply ? apply : null),
    exitCode: renewals.some(({ hasFailed }) => hasFailed) ? exitCodes.notReached : exitCodes.done,
  };
};
