import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasSigningKey, memberTerm, nextVersion, type Member } from '../../../core/guard/member.ts';
import { reportsDistress } from '../../../core/compat/legacy-text.ts';
import { isAdmitted } from '../../../core/safety/member-table.ts';
import { formatDuty } from '../../../core/safety/watermark.ts';
import { readMemberships } from '../../../functions/queries/signers.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { checkExistingKeys, requireSilentKeys } from '../admission/admit.ts';
import { requireNoKeyOnNodes } from '../admission/handed-over.ts';
import { explainsSignatures } from '../admission/own-signer.ts';
import { requireAdoptedTable } from '../adopted-table.ts';
import { closeLanes, readLastLane, requireArbiter } from '../arbiter-lanes.ts';
import { notConfirmed, parseValidator, releaseKey, type Context } from '../context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { gateJson } from './json.ts';
import { isLastLive, readMembersView } from './members-view.ts';
import { showGate } from './show.ts';
import { requireNoPendingOrder } from '../../../functions/queries/power-orders.ts';

/**
 * `baton gate`: shows, adds and removes the members of an active-active validator, and closes its
 * arbiter.
 */

export const gateSubcommands = ['show', 'add', 'remove', 'close'] as const;

export interface GateOptions {
  readonly yes?: boolean;
}

const requireActiveActive = async (context: Context, name: string): Promise<ValidatorConfig> => {
  const { config } = await requireConfig(context, parseValidator(name));
  if (config.custody === 'gate') return config;
  throw new BatonError(
    'InputInvalid',
    `custody of ${config.id} is release: the lease decides which node signs, and there is no arbiter`,
    {
      field: 'VALIDATOR',
      fix: `baton status ${config.id}`,
    },
  );
};

const requireNode = (
  config: ValidatorConfig,
  name: string | undefined,
): ValidatorConfig['nodes'][number] => {
  const node = config.nodes.find((candidate) => candidate.name === name || candidate.id === name);
  if (node) return node;
  throw new BatonError('HolderUnknown', `${name ?? 'nothing'} is not a node of ${config.id}`, {
    field: 'NODE',
    fix: `baton gate show ${config.id}`,
  });
};

/** Replaces only the version that was read. @throws BatonError StaleTerm. */
export const writeMember = async (
  context: Context,
  next: Member,
  before: Member | undefined,
): Promise<void> => {
  if (await context.members.write(next, before?.version ?? null)) return;
  throw new BatonError(
    'StaleTerm',
    `somebody else changed the membership of ${next.node} in the meantime`,
    { reason: 'ConcurrentChange', fix: `baton gate show ${next.validator}` },
  );
};

const endMembership = async (context: Context, before: Member): Promise<void> => {
  const { validator, node } = before;
  const author = { by: await context.whoAmI(), atMs: context.clock.epochMs() };
  const ended = { validator, node, version: nextVersion(before), sealed: null, ...author };
  await writeMember(context, ended, before);
};

/** `apply` checks the members after its write too, so one of two racing commands sees the other. */
const requireStillListed = async (context: Context, member: Member): Promise<void> => {
  const stored = await context.records.readConfig(member.validator);
  if (stored?.config.nodes.some(({ id }) => id === member.node)) return;
  await endMembership(context, member);
  throw new BatonError(
    'PlanChanged',
    `somebody removed ${member.node} from the nodes of ${member.validator} in the meantime, so it is not a member`,
    { fix: `baton gate show ${member.validator}` },
  );
};

/** The admitted key, sealed for the node, or the name of the key in KMS. */
const prepareMemberKey = async (
  context: Context,
  config: ValidatorConfig,
  node: ValidatorConfig['nodes'][number],
  version: number,
): Promise<Pick<Member, 'sealed' | 'kmsKey'>> => {
  const { kmsKey } = config;
  await requireNoKeyOnNodes(context, config, { holder: node.id });
  await requireNoPendingOrder(
    context,
    { config, lease: undefined, node: node.id },
    'MachineUnavailable',
  );
  const maySignHere = await explainsSignatures(context, config);
  const admission = await checkExistingKeys(context, { config, purpose: 'use', maySignHere });
  await requireSilentKeys(context, [admission]);
  const { vault } = admission;
  if (kmsKey !== undefined || !vault) return { sealed: null, kmsKey };
  return { sealed: await releaseKey(context, { config, vault, node, term: memberTerm, version }) };
};

/** @param options.renews also gives an existing member the current keys. */
export const addMember = async (
  context: Context,
  config: ValidatorConfig,
  name: string | undefined,
  { renews = false } = {},
): Promise<CommandResult<typeof gateJson>> => {
  const node = requireNode(config, name);
  const { phase } = await requireArbiter(context, config);
  if (phase === 'closed') {
    throw new BatonError(
      'ArbiterClosed',
      `the arbiter of ${config.id} is closed: a member would sign nothing`,
      {
        fix: 'To run the key again, follow docs/advanced.md#leave-active-active.',
      },
    );
  }
  const { table, reports } = await requireAdoptedTable(context, config);
  const before = await context.members.read(config.id, node.id);
  const admitted = isAdmitted(table, await context.members.readAdmission(config.id, node.id));
  const isValid =
    hasSigningKey(before) && admitted && !reportsDistress(reports[node.id], 'TableReplaced');
  // A membership is written again if its key has changed from a sealed one to one in KMS, or to
  // another KMS key.
  if (isValid && !renews && before?.kmsKey === config.kmsKey) {
    return {
      lines: [`${node.name} is a member of ${config.id} already.`],
      json: { validator: config.id, node: node.id, member: true },
    };
  }
  const key = await prepareMemberKey(context, config, node, nextVersion(before));
  const member = {
    validator: config.id,
    node: node.id,
    version: nextVersion(before),
    ...key,
    by: await context.whoAmI(),
    atMs: context.clock.epochMs(),
  };
  await writeMember(context, member, before);
  await requireStillListed(context, member);
  // Written last, so that the guard never mistakes a membership from the backup for a valid one.
  if (!admitted) await context.members.writeAdmission(config.id, node.id, { table: table.id });
  const action = config.kmsKey === undefined ? 'opens the key' : 'checks the key in KMS';
  return {
    lines: [
      `${node.name} is a member of ${config.id}: its guard ${action} at its next read, and asks the arbiter for each signature.`,
    ],
    json: { validator: config.id, node: node.id, member: true },
  };
};

const remove = async (
  context: Context,
  config: ValidatorConfig,
  name: string | undefined,
  { yes }: GateOptions,
): Promise<CommandResult<typeof gateJson>> => {
  const memberships = await readMemberships(context, { config, allowsPartial: true });
  const found = memberships.find((node) => node.name === name || node.id === name);
  const node = found ?? requireNode(config, name);
  const json = { validator: config.id, node: node.id, member: false };
  if (!found || !hasSigningKey(found.member)) {
    return { lines: [`${node.name} is not a member of ${config.id}.`], json };
  }
  // It may still use the previous table, and the adoption must not overlook it.
  if (!found.isListed) await requireAdoptedTable(context, config);
  const isOpen = (await readLastLane(context, config))?.phase === 'open';
  if (!yes && isOpen && isLastLive(await readMembersView(context, config), found)) {
    const question = `Baton sees no other member of ${config.id} sign, so ${config.id} would stop until you add or repair one. Remove ${node.name}?`;
    if (!(await context.confirm(question))) {
      throw notConfirmed(`${node.name} is the last member of ${config.id} that is seen to sign`);
    }
  }
  await endMembership(context, found.member);
  return {
    lines: [
      `${node.name} is no longer a member of ${config.id}: its guard drops the key at its next read.`,
      ...(found.member.kmsKey === undefined
        ? []
        : [
            '  Its role may still sign in KMS: detach SigningNodePolicy from it, and take it out of the key policy.',
          ]),
      '  Until then the arbiter still decides its signatures, so no duty is signed twice.',
    ],
    json,
  };
};

const close = async (
  context: Context,
  config: ValidatorConfig,
  { yes }: GateOptions,
): Promise<CommandResult<typeof gateJson>> => {
  const { phase } = await requireArbiter(context, config);
  // Closing a restored copy stops no member of the previous table, and its watermark is not the
  // last duty.
  if (phase === 'open') await requireAdoptedTable(context, config);
  const isConfirmed =
    yes ||
    (await context.confirm(
      `No node will ever sign for ${config.id} again. Type ${config.id} to close its arbiter:`,
      config.id,
    ));
  if (!isConfirmed) {
    return {
      lines: ['Nothing was changed.'],
      json: { validator: config.id, closed: false, watermark: null },
      exitCode: 4,
    };
  }
  const { watermark, earlier } = await closeLanes(context, config);
  return {
    lines: [
      `${config.id}: the arbiter is closed${earlier ? ' already' : ''}. Nothing above ${formatDuty(watermark)} was or will be signed through it.`,
      '  To run the key again, follow docs/advanced.md#leave-active-active.',
    ],
    next: `baton retire ${config.id}`,
    json: { validator: config.id, closed: true, watermark },
  };
};

/** @throws BatonError InputInvalid for an unknown subcommand. */
export const gate = async (
  context: Context,
  args: { subcommand: string; validator: string; node: string | undefined },
  options: GateOptions,
): Promise<CommandResult<typeof gateJson>> => {
  const subcommand = gateSubcommands.find((name) => name === args.subcommand);
  if (subcommand === undefined) {
    throw new BatonError(
      'InputInvalid',
      `gate ${args.subcommand.slice(0, 40)}: expected ${gateSubcommands.join(', ')}`,
      {
        field: 'WHAT',
        fix: `baton gate show ${args.validator}`,
      },
    );
  }
  const config = await requireActiveActive(context, args.validator);
  if (subcommand === 'show') return showGate(context, config);
  if (subcommand === 'close') return close(context, config, options);
  return subcommand === 'add'
    ? addMember(context, config, args.node)
    : remove(context, config, args.node, options);
};
