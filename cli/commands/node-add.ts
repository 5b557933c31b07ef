import { sha256Of } from '../../adapters/aws/install-bucket.ts';
import type { HybridActivation, FoundMachine } from '../../adapters/aws/machine-setup.ts';
import { hasId } from '../../core/config/draft.ts';
import { siteName } from '../../core/config/site.ts';
import { BatonError } from '../../core/errors.ts';
import { type Context, requireYes } from '../context.ts';
import { exitCodes } from '../exit-codes.ts';
import {
  accountIn,
  type Admin,
  type AdminOptions,
  adminOf,
  requireInstalls,
} from '../nodes/admin.ts';
import { listChainDifferences } from '../nodes/chain-differences.ts';
import {
  chooseNodes,
  labelOf,
  type NodeChoice,
  type NodeEntry,
  writeField,
} from '../nodes/entries.ts';
import { type GuardFile, readGuardFile } from '../nodes/guard-file.ts';
import { guardJob, type Installed, offer, requireAgent, runJob } from '../nodes/installer.ts';
import { addToRole, hasOwnRole, policyArnsOf, roleOf } from '../nodes/node-role.ts';
import { deploySite, machineRole, siteLine, sitesOf } from '../nodes/sites.ts';
import { failed, poll, step } from '../nodes/step.ts';
import type { JsonOutput } from '../json/index.ts';
import type { CommandResult } from '../output.ts';

export interface AddOptions extends AdminOptions, NodeChoice {
  /** The validator may be stopped on a node where it signs. */
  readonly stop?: boolean;
}

type NewNode = NodeEntry & { readonly guard: GuardFile };

/** An agent that has just got a role needs some minutes to notice it. */
const agentMs = 600_000;
/** A new role takes a while to count everywhere, and a standby reports twice a minute. */
const reportMs = 120_000;

/** @throws BatonError ConfigInvalid. */
const findMachine = async (admin: Admin, entry: NodeEntry): Promise<FoundMachine> => {
  const { node } = entry;
  const site = admin.at(node);
  const wrong = (message: string, fix: string): BatonError =>
    new BatonError('ConfigInvalid', `${labelOf(entry)}: ${message}`, { field: 'nodes', fix });
  const machine = await site.machines.find(node.id);
  if (!machine) {
    throw wrong(
      `${siteName(site)} has no machine ${node.id}`,
      'Correct its id, account or region in validators.yaml.',
    );
  }
  if ((machine.stack ?? admin.home.stack) !== admin.home.stack) {
    throw wrong(
      `its baton tag assigns it to stack ${machine.stack}`,
      'Remove the node from that stack first.',
    );
  }
  if (hasOwnRole(admin, node) && accountIn(node.principal) !== admin.home.account) {
    throw wrong(
      'its principal is not in the stack’s account, so it cannot receive a key',
      'Delete its line "principal": Baton then makes the role.',
    );
  }
  return machine;
};

const planLine = async (admin: Admin, entry: NodeEntry): Promise<string> => {
  const { config, node } = entry;
  policyArnsOf(admin, config);
  const rest = `deploy ${admin.ejected.folder}/templates/node.yaml at home, tag the machine, install its guard`;
  if (!hasId(node)) return `${labelOf(entry)}: register it by a hybrid activation, ${rest}`;
  const { role } = await step(admin, `${labelOf(entry)}: looking for ${node.id}`, () =>
    findMachine(admin, entry),
  );
  if (hasOwnRole(admin, node)) {
    return `${labelOf(entry)}: keep the role that you made, tag the machine, install its guard`;
  }
  return `${labelOf(entry)}: ${role === undefined ? 'give it an instance profile' : `let its role ${role} assume the node’s`}, ${rest}`;
};

const giveIdentity = async (admin: Admin, entry: NodeEntry, file: string): Promise<void> => {
  const { node } = entry;
  const site = admin.at(node);
  const { role } = await findMachine(admin, entry);
  await site.machines.tag(node.id, admin.home.stack);
  if (hasOwnRole(admin, node)) return;
  const shared = machineRole(admin, site);
  if (role === undefined) await site.machines.giveProfile(node.id, shared);
  else if (role !== shared) {
    await site.machines.attachPolicy(
      role,
      `arn:${admin.home.partition}:iam::${site.account}:policy/${shared}`,
    );
  }
  await addToRole(admin, entry);
  await writeField(file, entry, 'principal', roleOf(admin, node).principal);
};

/** The installer stops the validator. Only a CometBFT node that has no guard yet runs on. */
const requireIdle = async (admin: Admin, entry: NodeEntry, found: Installed): Promise<void> => {
  const { config, node } = entry;
  const lease = await admin.lease.read(config.id);
  if (lease?.holder === node.id && found.guard === 'active') {
    throw new BatonError(
      'StillInUse',
      `${labelOf(entry)} is the holder, and a new guard interrupts its signing`,
      { fix: `baton switchover ${config.id}, or add --stop` },
    );
  }
  if (
    !lease &&
    config.holder === node.name &&
    found.release === '' &&
    found.unit === 'active' &&
    config.chain.kind !== 'cometbft'
  ) {
    throw new BatonError(
      'StillInUse',
      `${labelOf(entry)} runs the validator, which its guard stops until you seal and apply`,
      { fix: 'When you are ready for that, add --stop.' },
    );
  }
};

const installGuard = async (admin: Admin, entry: NewNode, stop: boolean): Promise<void> => {
  const { node, guard } = entry;
  const { ejected } = admin;
  const known = {
    node: node.id,
    region: admin.home.region,
    table: admin.table.table,
    keyId: admin.stack.outputs['CustodyKeyArn'],
    build: ejected.build,
  };
  const role = hasOwnRole(admin, node) ? {} : { role: roleOf(admin, node).role };
  const config = Buffer.from(`${JSON.stringify({ ...guard, ...known, ...role }, null, 2)}\n`);
  const found = await runJob(admin, entry, { act: 'look', unit: guard.unit });
  if (
    found.release === ejected.release &&
    found.config === sha256Of(config) &&
    found.guard === 'active'
  ) {
    return;
  }
  if (!stop) await requireIdle(admin, entry, found);
  const mayStop = stop || found.guard !== 'active';
  await runJob(admin, entry, {
    ...(await guardJob(admin, found)),
    ...(await offer(admin, 'config', config)),
    unit: guard.unit,
    stop: mayStop ? 'yes' : 'no',
  });
};

const addOne = async (
  admin: Admin,
  entry: NewNode,
  { file, stop = false }: AddOptions,
): Promise<void> => {
  const { config, node } = entry;
  const label = labelOf(entry);
  const read = () => admin.records.readReport(config.id, node.id);
  await step(admin, `${label}: 1/4 role and tag`, () => giveIdentity(admin, entry, file));
  await step(admin, `${label}: 2/4 waiting for its SSM agent`, () =>
    requireAgent(admin, entry, agentMs),
  );
  const earlier = await read();
  await step(admin, `${label}: 3/4 installing the guard`, () => installGuard(admin, entry, stop));
  const before = await read();
  const isNew = (report: typeof before): boolean =>
    report?.writer !== earlier?.writer || report?.sequence !== before?.sequence;
  if (
    isNew(
      await step(admin, `${label}: 4/4 waiting for its report`, () =>
        poll(admin, reportMs, read, isNew),
      ),
    )
  ) {
    return;
  }
  throw failed(
    `${label}: its guard runs, but no report arrives`,
    `The node must reach STS, DynamoDB and KMS in ${admin.home.region}. On the node, run: journalctl -u baton-guard@${config.id}.`,
  );
};

const registerCommand = ({ id, code }: HybridActivation, region: string): string =>
  `sudo ssm-setup-cli -register -activation-code '${code}' -activation-id ${id} -region ${region}`;

/** Makes machines into nodes. None holds a key afterwards: a custodian seals and applies. */
export const addNodes = async (
  context: Context,
  names: readonly string[],
  options: AddOptions,
): Promise<CommandResult<'node'>> => {
  const { file } = options;
  const entries = (await chooseNodes(names, options)).map((entry) => ({
    ...entry,
    guard: readGuardFile(file, entry),
  }));
  const admin = await adminOf(context, options);
  requireInstalls(admin);
  const sites = sitesOf(
    admin,
    entries.map(({ node }) => node),
  );
  const plan = sites.map((site) => siteLine(admin, site));
  for (const entry of entries) plan.push(await planLine(admin, entry));
  for (const line of plan) context.output.progress(`+ ${line}`);
  for (const entry of entries) {
    const fields = listChainDifferences(entry.config, entry.guard['chain']);
    if (fields.length === 0) continue;
    context.output.progress(
      `! ${labelOf(entry)}: its guard's file differs from ${file} in ${fields.join(', ')}. ` +
        'The guard accepts only the key that its own file names. Correct that file, unless this node still holds the key from before a key change.',
    );
  }
  await requireYes(context, options.yes, 'Go on?');

  for (const site of sites) await deploySite(admin, site);
  const nodes: JsonOutput<'node'>['nodes'][number][] = [];
  for (const entry of entries) {
    const { config, node } = entry;
    const site = admin.at(node);
    const register = () =>
      site.machines.register(`${admin.home.stack}/${labelOf(entry)}`, machineRole(admin, site));
    const id = hasId(node)
      ? node.id
      : await step(admin, `${labelOf(entry)}: looking for its registration`, register);
    if (typeof id !== 'string') {
      nodes.push({
        validator: config.id,
        name: node.name,
        id: null,
        register: registerCommand(id, site.region),
      });
      continue;
    }
    await writeField(file, entry, 'id', id);
    await addOne(admin, { ...entry, node: { ...node, id } }, options);
    nodes.push({ validator: config.id, name: node.name, id, register: null });
  }
  const waits = nodes.some(({ register }) => register !== null);
  return {
    lines: [
      ...nodes.flatMap(({ validator, name, register }) =>
        register === null
          ? [`${validator}/${name}: its guard runs and reports.`]
          : [
              `${validator}/${name}: it is not registered with AWS yet. Within a day, run on that machine:`,
              `    ${register}`,
            ],
      ),
      waits
        ? '  next: run the same command again'
        : `  next, as custodian: seal the key if it is new, then baton apply ${file}`,
    ],
    json: { nodes },
    exitCode: waits ? exitCodes.handedOver : exitCodes.done,
  };
};
