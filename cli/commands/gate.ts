import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { mayAsk, memberTerm, nextVersion, type Member } from '../../core/guard/member.ts';
import { isAdmitted, reportsVoid } from '../../core/safety/member-table.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs } from '../../core/safety/time.ts';
import { dutyOf } from '../../core/safety/watermark.ts';
import { checkOne, requireSilentKeys } from '../admission/admit.ts';
import { explainsSignatures } from '../admission/own-signer.ts';
import { requireAdoptedTable } from '../adopted-table.ts';
import { closeLanes, readWhole, type WholeArbiter } from '../arbiter-lanes.ts';
import { configOf, nodeLabel, parseValidator, type Context } from '../context.ts';
import type { CommandResult } from '../output.ts';
import { farFloor } from '../plan/floors.ts';

/**
 * Custody gate: who signs beside whom, nodes that join and leave, and the end of all of them at
 * once.
 */

export const gateVerbs = ['show', 'add', 'remove', 'close'] as const;
export type GateVerb = (typeof gateVerbs)[number];

export interface GateOptions {
  readonly yes?: boolean;
}

const activeActiveConfig = async (context: Context, name: string): Promise<ValidatorConfig> => {
  const { config } = await configOf(context, parseValidator(name));
  if (config.custody === 'gate') return config;
  throw new BatonError(
    'InputInvalid',
    `custody of ${config.id} is release: the lease says who signs, and there is no arbiter`,
    {
      field: 'VALIDATOR',
      fix: `baton status ${config.id}`,
    },
  );
};

const nodeOf = (
  config: ValidatorConfig,
  name: string | undefined,
): ValidatorConfig['nodes'][number] => {
  const node = config.nodes.find((one) => one.name === name || one.id === name);
  if (node) return node;
  throw new BatonError('HolderUnknown', `${name ?? 'nothing'} is not a node of ${config.id}`, {
    field: 'NODE',
    fix: `baton gate show ${config.id}`,
  });
};

/** @throws BatonError ArbiterMissing. */
const arbiterOf = async (context: Context, config: ValidatorConfig): Promise<WholeArbiter> => {
  const found = await readWhole(context, config);
  if (found) return found;
  throw new BatonError('ArbiterMissing', `${config.id} has no arbiter: nothing is signed`, {
    fix: 'baton apply validators.yaml',
  });
};

const stateOf = (member: Member | undefined, report: NodeReport | undefined): string => {
  if (!mayAsk(member)) return 'no member';
  if (!report) return 'member; its guard has never reported';
  const signs = member?.kmsKey === undefined ? 'signs' : 'signs with the key in KMS';
  const doing = report.signing ? signs : 'has no key yet';
  return `member, ${doing}${report.synced ? '' : ', not synced'}${report.distress === null ? '' : `: ${report.distress}`}`;
};

const show = async (context: Context, config: ValidatorConfig): Promise<CommandResult<'gate'>> => {
  const found = await arbiterOf(context, config);
  const nodes = await Promise.all(
    config.nodes.map(async ({ id, name }) => ({
      id,
      name,
      member: await context.members.read(config.id, id),
      report: await context.records.readReport(config.id, id),
    })),
  );
  const head = await context.chains.getHead(config, context.clock.timeout(durationMs(5_000)));
  const far = head === null ? null : farFloor({ config }, found.watermark, head);
  const by =
    found.claimed === null
      ? 'its floor and its claims'
      : `claimed by ${nodeLabel(config, found.claimed.signer)}`;
  return {
    lines: [
      `${config.id}: the arbiter is ${found.phase}; ${dutyOf(found.watermark)}, ${by}`,
      ...(far ? [`  ${far.sentence} See docs/far-record.md.`] : []),
      ...nodes.map(
        ({ id, member, report }) => `  ${nodeLabel(config, id)}: ${stateOf(member, report)}`,
      ),
    ],
    json: {
      validator: config.id,
      phase: found.phase,
      watermark: found.watermark,
      signer: found.claimed?.signer ?? null,
      writes: found.writes,
      nodes: nodes.map(({ id, name, member, report }) => ({
        id,
        name,
        member: mayAsk(member),
        signing: report?.signing ?? null,
        synced: report?.synced ?? null,
        distress: report?.distress ?? null,
      })),
    },
  };
};

/** Over what was read and nothing else. @throws BatonError StaleTerm. */
const write = async (context: Context, next: Member, before: Member | undefined): Promise<void> => {
  if (await context.members.write(next, before?.version ?? null)) return;
  throw new BatonError(
    'StaleTerm',
    `somebody else changed the membership of ${next.node} in the meantime`,
    { fix: `baton gate show ${next.validator}` },
  );
};

/** The admitted key, sealed for the node; or the name of the one in KMS. */
const keyFor = async (
  context: Context,
  config: ValidatorConfig,
  node: ValidatorConfig['nodes'][number],
): Promise<Pick<Member, 'sealed' | 'kmsKey'>> => {
  const { id, kmsKey } = config;
  const signsHere = await explainsSignatures(context, config);
  const admission = await checkOne(context, { config, purpose: 'use', signsHere });
  await requireSilentKeys(context, [admission]);
  const { vault } = admission;
  if (kmsKey !== undefined || !vault) return { sealed: null, kmsKey };
  return {
    sealed: await context.keys.releaseTo({
      vault,
      validator: id,
      node: node.id,
      term: memberTerm,
      principal: node.principal,
    }),
  };
};

const add = async (
  context: Context,
  config: ValidatorConfig,
  name: string | undefined,
): Promise<CommandResult<'gate'>> => {
  const node = nodeOf(config, name);
  const { phase } = await arbiterOf(context, config);
  if (phase === 'closed') {
    throw new BatonError(
      'ArbiterClosed',
      `the arbiter of ${config.id} is closed: a member would sign nothing`,
      {
        fix: 'Enrol the validator again under another id: docs/active-active.md.',
      },
    );
  }
  const { table, reports } = await requireAdoptedTable(context, config);
  const before = await context.members.read(config.id, node.id);
  const admitted = isAdmitted(table, await context.members.readAdmission(config.id, node.id));
  const isValid = mayAsk(before) && admitted && !reportsVoid(reports[node.id]);
  // The same kind of key as it has: from a sealed one to one in KMS, or to another there, a member
  // is written anew.
  if (isValid && before?.kmsKey === config.kmsKey) {
    return {
      lines: [`${node.name} is a member of ${config.id} already.`],
      json: { validator: config.id, node: node.id, member: true },
    };
  }
  const key = await keyFor(context, config, node);
  const by = await context.whoAmI();
  await write(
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
  // Last, so that the guard never takes the copied membership for a valid one.
  if (!admitted) await context.members.writeAdmission(config.id, node.id, { table: table.id });
  const where = config.kmsKey === undefined ? 'opens the key' : 'looks at the key in KMS';
  return {
    lines: [
      `${node.name} is a member of ${config.id}: its guard ${where} at its next read, and asks the arbiter for each signature.`,
    ],
    json: { validator: config.id, node: node.id, member: true },
  };
};

const remove = async (
  context: Context,
  config: ValidatorConfig,
  name: string | undefined,
): Promise<CommandResult<'gate'>> => {
  const node = nodeOf(config, name);
  const before = await context.members.read(config.id, node.id);
  if (!mayAsk(before)) {
    return {
      lines: [`${node.name} is not a member of ${config.id}.`],
      json: { validator: config.id, node: node.id, member: false },
    };
  }
  const by = await context.whoAmI();
  await write(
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
): Promise<CommandResult<'gate'>> => {
  const { phase } = await arbiterOf(context, config);
  // Closing a copy stops no member of the previous table, and its watermark is not the last duty.
  if (phase === 'open') await requireAdoptedTable(context, config);
  const sure =
    yes ||
    (await context.confirm(
      `No node will ever sign for ${config.id} again. Type ${config.id} to close its arbiter:`,
      config.id,
    ));
  if (!sure) {
    return {
      lines: ['Nothing was changed.'],
      json: { validator: config.id, closed: false, watermark: null },
      exitCode: 4,
    };
  }
  const { watermark, earlier } = await closeLanes(context, config);
  return {
    lines: [
      `${config.id}: the arbiter is closed${earlier ? ' already' : ''}. Nothing above ${dutyOf(watermark)} was or will be signed through it.`,
      `  next: baton gate remove ${config.id} NODE, for each member, so that no machine keeps the key`,
    ],
    json: { validator: config.id, closed: true, watermark },
  };
};

/** @throws BatonError InputInvalid for a verb that is none. */
export const gate = async (
  context: Context,
  of: { verb: string; validator: string; node: string | undefined },
  options: GateOptions,
): Promise<CommandResult<'gate'>> => {
  const verb = gateVerbs.find((one) => one === of.verb);
  if (verb === undefined) {
    throw new BatonError(
      'InputInvalid',
      `gate ${of.verb.slice(0, 40)}: expected ${gateVerbs.join(', ')}`,
      {
        field: 'WHAT',
        fix: `baton gate show ${of.validator}`,
      },
    );
  }
  const config = await activeActiveConfig(context, of.validator);
  if (verb === 'show') return show(context, config);
  if (verb === 'close') return close(context, config, options);
  return verb === 'add' ? add(context, config, of.node) : remove(context, config, of.node);
};
