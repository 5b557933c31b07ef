import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { hasSigningKey, memberTerm, nextVersion, type Member } from '../../../core/guard/member.ts';
import { reportsDistress } from '../../../core/compat/legacy-text.ts';
import { isAdmitted } from '../../../core/safety/member-table.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { formatDuty } from '../../../core/safety/watermark.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { checkExistingKeys, requireSilentKeys } from '../admission/admit.ts';
import { requireNoKeyOnNodes } from '../admission/handed-over.ts';
import { explainsSignatures } from '../admission/own-signer.ts';
import { requireAdoptedTable } from '../adopted-table.ts';
import { closeLanes, readArbiter, type CombinedArbiter } from '../arbiter-lanes.ts';
import { nodeLabel, parseValidator, releaseKey, type Context } from '../context.ts';
import type { CommandResult } from '../../io/output.ts';
import { checkFarWatermark } from '../plan/watermarks.ts';
import type { gateJson } from './json.ts';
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

/** @throws BatonError ArbiterMissing. */
const requireArbiter = async (
  context: Context,
  config: ValidatorConfig,
): Promise<CombinedArbiter> => {
  const arbiter = await readArbiter(context, config);
  if (arbiter) return arbiter;
  throw new BatonError('ArbiterMissing', `${config.id} has no arbiter: nothing is signed`, {
    fix: 'baton apply validators.yaml',
  });
};

const describeMember = (member: Member | undefined, report: NodeReport | undefined): string => {
  if (!hasSigningKey(member)) return 'no member';
  if (!report) return 'member; its guard has never reported';
  const signs = member?.kmsKey === undefined ? 'signs' : 'signs with the key in KMS';
  const activity = report.signing ? signs : 'has no key yet';
  return `member, ${activity}${report.synced ? '' : ', not synced'}${report.distress === null ? '' : `: ${report.distress}`}`;
};

const show = async (
  context: Context,
  config: ValidatorConfig,
): Promise<CommandResult<typeof gateJson>> => {
  const arbiter = await requireArbiter(context, config);
  const nodes = await Promise.all(
    config.nodes.map(async ({ id, name }) => ({
      id,
      name,
      member: await context.members.read(config.id, id),
      report: await context.records.readReport(config.id, id),
    })),
  );
  const head = await context.chains.getHead(config, context.clock.timeout(getQueryMs(config)));
  const far = head === null ? null : checkFarWatermark({ config }, arbiter.watermark, head);
  const source =
    arbiter.claimed === null
      ? 'from its starting watermark and its claims'
      : `claimed by ${nodeLabel(config, arbiter.claimed.signer)}`;
  return {
    lines: [
      `${config.id}: the arbiter is ${arbiter.phase}; ${formatDuty(arbiter.watermark)}, ${source}`,
      ...(far
        ? [`  ${far.sentence} See docs/runbooks/FailoverFailed.md#a-record-far-above-the-head.`]
        : []),
      ...nodes.map(
        ({ id, member, report }) => `  ${nodeLabel(config, id)}: ${describeMember(member, report)}`,
      ),
    ],
    json: {
      validator: config.id,
      phase: arbiter.phase,
      watermark: arbiter.watermark,
      signer: arbiter.claimed?.signer ?? null,
      writes: arbiter.writes,
      nodes: nodes.map(({ id, name, member, report }) => ({
        id,
        name,
        member: hasSigningKey(member),
        signing: report?.signing ?? null,
        synced: report?.synced ?? null,
        distress: report?.distress ?? null,
      })),
    },
  };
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
        fix: 'Enrol the validator again under another id: docs/advanced.md#active-active-signing.',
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
  const by = await context.whoAmI();
  await writeMember(
    context,
    {
      validator: config.id,
      node: node.id,
      version: nextVersion(before),
      ...key,
      by,
      atMs: context.clock.epochMs(),
    },
    before,
  );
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
): Promise<CommandResult<typeof gateJson>> => {
  const node = requireNode(config, name);
  const before = await context.members.read(config.id, node.id);
  if (!hasSigningKey(before)) {
    return {
      lines: [`${node.name} is not a member of ${config.id}.`],
      json: { validator: config.id, node: node.id, member: false },
    };
  }
  const by = await context.whoAmI();
  await writeMember(
    context,
    {
      validator: config.id,
      node: node.id,
      version: nextVersion(before),
      sealed: null,
      by,
      atMs: context.clock.epochMs(),
    },
    before,
  );
  return {
    lines: [
      `${node.name} is no longer a member of ${config.id}: its guard drops the key at its next read.`,
      ...(before?.kmsKey === undefined
        ? []
        : [
            '  Its role may still sign in KMS: detach SigningNodePolicy from it, and take it out of the key policy.',
          ]),
      '  Until then the arbiter still decides its signatures, so no duty is signed twice.',
    ],
    json: { validator: config.id, node: node.id, member: false },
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
    ],
    next: `baton gate remove ${config.id} NODE, for each member, so that no machine keeps the key`,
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
  if (subcommand === 'show') return show(context, config);
  if (subcommand === 'close') return close(context, config, options);
  return subcommand === 'add'
    ? addMember(context, config, args.node)
    : remove(context, config, args.node);
};
