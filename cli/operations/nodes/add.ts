import { sha256Hex } from '../../../adapters/aws/deployment/install-bucket.ts';
import type { FoundMachine } from '../../../adapters/aws/deployment/machine-setup.ts';
import { withRetries } from '../../../adapters/aws/poll.ts';
import { hasId } from '../../../core/config/draft.ts';
import { siteName } from '../../../core/config/site.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasDistinctKeys } from '../../../core/failover/readiness/distinct-keys.ts';
import {
  awaitsHandOver,
  describeKeyState,
  getKeyState,
} from '../../../core/failover/readiness/own-key.ts';
import { formatInstallerCommand } from '../../../core/guard/key-files.ts';
import { isEnded } from '../../../core/safety/lease.ts';
import { type Context, requireYes } from '../context.ts';
import { exitCodes } from '../../io/exit-codes.ts';
import type { SshHost } from '../ssh/host.ts';
import {
  parseAccount,
  type Admin,
  type AdminOptions,
  connectAdmin,
  requireInstalls,
} from './admin.ts';
import { wakeAgent, whenOnline, type RestartAgent } from './agents.ts';
import { listChainDifferences } from './chain-differences.ts';
import { chooseNodes, entryLabel, type NodeChoice, type NodeEntry, writeField } from './entries.ts';
import { type GuardFile, readGuardFile } from './guard-file.ts';
import { buildGuardJob, uploadFile, runJob } from './installer.ts';
import {
  addToRole,
  hasOwnRole,
  getPolicyArns,
  getNodeRole,
  requireRoomInRoles,
} from './node-role.ts';
import { registerMachine } from './register.ts';
import { deploySite, machineRole, describeSite, listSites } from './sites.ts';
import { setupFailed, pollUntil, runStep } from './step.ts';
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

type NewNode = NodeEntry & { readonly guard: GuardFile };

/** A new role takes a while to propagate, and a standby reports only twice a minute. */
const reportMs = 120_000;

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

const createNodeRole = async (admin: Admin, entry: NodeEntry, file: string): Promise<void> => {
  if (hasOwnRole(admin, entry.node)) return;
  await addToRole(admin, entry);
  await writeField(file, entry, 'principal', getNodeRole(admin, entry.node).principal);
};

const installGuard = async (admin: Admin, entry: NewNode, stop: boolean): Promise<void> => {
  const { node, guard } = entry;
  const { ejected } = admin;
  const stackSettings = {
    node: node.id,
    region: admin.home.region,
    table: admin.table.table,
    keyId: admin.stack.outputs['CustodyKeyArn'],
    build: ejected.build,
  };
  const role = hasOwnRole(admin, node) ? {} : { role: getNodeRole(admin, node).role };
  const config = Buffer.from(
    `${JSON.stringify({ ...guard, ...stackSettings, ...role }, null, 2)}\n`,
  );
  const installed = await runJob(admin, entry, { act: 'look', unit: guard.unit });
  const { id } = entry.config;
  const lease = await admin.lease.read(id);
  // While the lease names a signer, a validator with a key of its own would be a second one.
  const binds = stop || (lease !== undefined && !isEnded(lease));
  const isCurrent =
    installed.release === ejected.release &&
    installed.config === sha256Hex(config) &&
    installed.guard === 'active';
  const isPending = awaitsHandOver(await admin.records.readReport(id, node.id));
  if (isCurrent && !(stop && isPending)) return;
  if (!stop && lease?.holder === node.id && installed.guard === 'active') {
    throw new BatonError(
      'StillInUse',
      `${entryLabel(entry)} is the holder, and a new guard interrupts its signing`,
      { fix: `baton switchover ${id}, or add --stop` },
    );
  }
  const mayStop = stop || installed.guard !== 'active';
  await runJob(admin, entry, {
    ...(await buildGuardJob(admin, installed)),
    ...(await uploadFile(admin, 'config', config)),
    unit: guard.unit,
    stop: mayStop ? 'yes' : 'no',
    bind: binds ? 'yes' : 'no',
  });
};

const startGuard = async (admin: Admin, entry: NewNode, stop: boolean): Promise<void> => {
  const { config, node } = entry;
  const label = entryLabel(entry);
  const readReport = () => withRetries(admin, () => admin.records.readReport(config.id, node.id));
  const earlier = await readReport();
  await runStep(admin, `${label}: 3/4 installing the guard`, () =>
    installGuard(admin, entry, stop),
  );
  const before = await readReport();
  const isNew = (report: typeof before): boolean =>
    report?.writer !== earlier?.writer || report?.sequence !== before?.sequence;
  if (
    isNew(
      await runStep(admin, `${label}: 4/4 waiting for the guard's first report`, () =>
        pollUntil(admin, reportMs, readReport, isNew),
      ),
    )
  ) {
    return;
  }
  throw setupFailed(
    `${label}: its guard runs, but no report arrives`,
    `The node must reach STS, DynamoDB and KMS in ${admin.home.region}. On the node, run: journalctl -u baton-guard@${config.id}.`,
  );
};

/** Every machine gets its role first, so that the waits for their SSM agents overlap. */
export const setUpNodes = async (
  admin: Admin,
  entries: readonly NewNode[],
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
  for (const entry of entries) {
    await runStep(admin, `${entryLabel(entry)}: 2/4 creating the node's role`, () =>
      createNodeRole(admin, entry, file),
    );
  }
  for await (const entry of whenOnline(admin, entries)) await startGuard(admin, entry, stop);
};

/** Only the operator knows whether a running node other than the holder really is a standby. */
const describeOwnKey = async (admin: Admin, entry: NewNode): Promise<string[]> => {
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

/**
 * `baton node add`: gives machines a role, a tag and a guard. They get no key: a custodian seals
 * and applies afterwards.
 */
export const addNodes = async (
  context: Context,
  names: readonly string[],
  options: AddOptions,
): Promise<CommandResult<typeof nodeJson>> => {
  const { file } = options;
  const entries = (await chooseNodes(names, options)).map((entry) => ({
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
  for (const entry of entries) {
    const fields = listChainDifferences(entry.config, entry.guard['chain']);
    if (fields.length === 0) continue;
    context.output.progress(
      `! ${entryLabel(entry)}: its guard's file differs from ${file} in ${fields.join(', ')}. ` +
        'The guard accepts only the key that its own file names. Correct the guard file, unless this node still holds the key from before a key change.',
    );
  }
  await (options.confirm?.() ?? requireYes(context, options.yes, 'Continue?'));

  for (const site of sites) await deploySite(admin, site);
  const nodes: JsonOutput<typeof nodeJson>['nodes'][number][] = [];
  const registered: NewNode[] = [];
  for (const entry of entries) {
    const { config, node } = entry;
    const register = () => registerMachine(admin, entry, options.openHost?.(node.name));
    const id = hasId(node)
      ? node.id
      : await runStep(admin, `${entryLabel(entry)}: registering it with SSM`, register);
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
  const needsRegistration = nodes.some(({ register }) => register !== null);
  return {
    lines: [
      ...nodes.flatMap(({ validator, name, register }) =>
        register === null
          ? [`${validator}/${name}: its guard is installed and reporting.`]
          : [
              `${validator}/${name}: it is not registered with AWS yet. Within a day, run on that machine:`,
              `    ${register}`,
            ],
      ),
      ...notes.flat(),
    ],
    next: needsRegistration
      ? 'run the same command again'
      : {
          action: `baton apply ${file}   (add --prepare if the key is not sealed yet)`,
          qualifier: 'as custodian',
        },
    json: { nodes },
    exitCode: needsRegistration ? exitCodes.handedOver : exitCodes.done,
  };
};
