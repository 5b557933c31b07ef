import type { Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { describeFacts, stoppedClientWarning } from '../../../core/approvals/attestation.ts';
import { isPlaceholder, minStatementLength } from '../../../core/approvals/statement.ts';
import type { ValidatorId } from '../../../core/safety/ids.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { findSigningStandby } from '../../../functions/queries/signing-standby.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { readLastLane } from '../../operations/arbiter-lanes.ts';
import {
  type Context,
  parseValidator,
  parseFreeText,
  requireYes,
} from '../../operations/context.ts';
import { connectAdmin, type AdminOptions } from '../../operations/nodes/admin.ts';
import { fenceByCommand, type OpenFence } from '../../operations/nodes/fence.ts';
import { endLease, needsFenceCommand, type EndOptions } from '../../operations/retire/end-lease.ts';
import type { CommandResult } from '../../io/output.ts';
import type { retireJson } from './json.ts';

const leavingGuide = 'docs/advanced.md#leave-active-active';
const requestMs = durationMs(10_000);

const requireAtRest = async (context: Context, config: ValidatorConfig): Promise<void> => {
  const { id } = config;
  if (config.custody === 'gate' && (await readLastLane(context, config))?.phase === 'open') {
    throw new BatonError('StillInUse', `the arbiter of ${id} is open, so its members can sign`, {
      fix: `To leave Baton, first read ${leavingGuide}. Then end all signing for good with: baton gate close ${id}`,
    });
  }
  const lease = await context.lease.read(id);
  if (lease && lease.phase !== 'HELD' && (await context.workflow.isRunning(lease.claim))) {
    throw new BatonError('StillInUse', `${lease.claim} is moving ${id}`, {
      fix: `Wait for it to end: baton status ${id}`,
    });
  }
};

export interface RetireOptions extends AdminOptions {
  /** Also fence the holder and end the lease. */
  readonly stop?: boolean;
  /** With `stop`: what an operator did to a machine that gives no proof. */
  readonly attest?: string;
  /** By default, the fence command uses the caller's own sign-in. */
  readonly openFence?: OpenFence;
}

const parseStatement = ({ stop, attest }: RetireOptions): string | undefined => {
  if (attest === undefined) return undefined;
  const field = '--attest';
  if (stop !== true) {
    throw new BatonError('InputInvalid', '--attest needs --stop', { field, fix: 'Add --stop.' });
  }
  const statement = parseFreeText(attest, field);
  if (statement.length >= minStatementLength && !isPlaceholder(statement, [])) return statement;
  throw new BatonError('InputInvalid', `"${statement}" does not state what became of the machine`, {
    field,
    fix: `State that ${describeFacts('the machine')}. ${stoppedClientWarning}`,
  });
};

const writeRetirement = async (
  context: Context,
  { config, hash }: { readonly config: ValidatorConfig; readonly hash: string },
): Promise<Retirement> => {
  // Again, because the operator may have taken a while to confirm.
  await requireAtRest(context, config);
  const retired = { config, by: await context.whoAmI(), atMs: context.clock.epochMs() };
  if (await context.records.past.retire(retired, hash)) return retired;
  throw new BatonError(
    'PlanChanged',
    `somebody changed ${config.id} in the meantime; nothing was written`,
    { fix: `baton retire ${config.id}` },
  );
};

const prepareFence = (
  context: Context,
  { config }: Retirement,
  options: RetireOptions,
): EndOptions['stop'] => {
  if (!needsFenceCommand(config) || options.attest !== undefined) return undefined;
  const openAsAdmin: OpenFence = async (holder) =>
    (await connectAdmin(context, options)).at(config.nodes.find(({ id }) => id === holder)).fence;
  return fenceByCommand(context, options.openFence ?? openAsAdmin);
};

const retireMonitored = async (
  context: Context,
  validator: ValidatorId,
  yes: boolean | undefined,
): Promise<CommandResult<typeof retireJson>> => {
  const question = `Baton will no longer monitor ${validator}. Type ${validator} to retire it:`;
  await requireYes(context, yes, question, validator);
  const prepared = await context.records.monitored.readPrepared(validator);
  await context.records.monitored.remove(validator);
  return {
    lines: [
      `${validator} is no longer monitored. Its open alerts resolve within two minutes.`,
      ...(prepared
        ? [
            `  It keeps signing with its own key. To remove its guards: baton node remove --all --validator ${validator}`,
          ]
        : []),
      '  Take it out of validators.yaml, or the next apply adds it again.',
    ],
    json: { validator, retired: true },
  };
};

const describeRetired = async (
  context: Context,
  config: ValidatorConfig,
  ended: Lease | undefined,
): Promise<Omit<CommandResult<typeof retireJson>, 'json'>> => {
  const { id, custody } = config;
  const removeNodes = `baton node remove --all --validator ${id}`;
  const cleanUp =
    'Then take it out of validators.yaml, and close any page about it that is still open.';
  const adviseHandBack = (guide: string) => ({
    action: `To sign with a plain key file again, export the state and run the hand-back (${guide}).`,
    after: [
      `Remove the nodes last, because the hand-back needs their installer: ${removeNodes}`,
      cleanUp,
    ],
  });
  if (custody === 'gate') {
    return {
      lines: [`${id} is retired, and no member can sign for it.`],
      next: adviseHandBack(leavingGuide),
    };
  }
  if (ended) {
    const signal = context.clock.timeout(requestMs);
    const last = { holder: ended.holder, term: ended.releasedTerm };
    const standby = await findSigningStandby(context, config, last, signal);
    return {
      lines: [
        `${id} is retired, and its lease has ended. ${ended.evidence?.how ?? ''}`,
        ...(standby
          ? [`${standby.name} keeps signing with its own session keys until you remove that node.`]
          : []),
      ],
      next: adviseHandBack('docs/operations/keys.md#back-to-a-plain-key-file'),
    };
  }
  return {
    lines: [`${id} is retired. A node that signs for it keeps signing until you remove that node.`],
    next: { action: removeNodes, after: [cleanUp] },
  };
};

/**
 * `baton retire`: takes a validator out of the fleet. Its lease and sealed key stay, so that no
 * term is reused and no key is lost.
 */
export const retire = async (
  context: Context,
  name: string,
  options: RetireOptions,
): Promise<CommandResult<typeof retireJson>> => {
  const validator = parseValidator(name);
  const statement = parseStatement(options);
  const isMonitored = (await context.records.monitored.read(validator)) !== undefined;
  if (isMonitored && !options.stop && !(await context.records.readConfig(validator))) {
    return retireMonitored(context, validator, options.yes);
  }
  const confirm = (config: ValidatorConfig): Promise<void> => {
    if (options.stop && statement === undefined && needsFenceCommand(config)) {
      context.output.progress(
        `! The policy of ${validator} needs the fence command as its proof. Go on as an administrator in the stack's folder, or the key stays bound until someone attests the stop.`,
      );
    }
    return requireYes(
      context,
      options.yes,
      options.stop && config.custody === 'release'
        ? `${validator} will stop signing. Type ${validator} to retire it:`
        : `Baton will neither watch nor move ${validator}. Type ${validator} to retire it:`,
      validator,
    );
  };
  let retired = await context.records.past.retirement(validator);
  if (!retired) {
    const stored = await requireConfig(context, validator);
    await requireAtRest(context, stored.config);
    await confirm(stored.config);
    retired = await writeRetirement(context, stored);
  } else if (options.stop) {
    await confirm(retired.config);
  }
  await context.records.dropFromFleet(validator);
  const ended =
    options.stop && retired.config.custody === 'release'
      ? await endLease(context, retired, {
          statement,
          stop: prepareFence(context, retired, options),
        })
      : undefined;
  const result = await describeRetired(context, retired.config, ended);
  return { ...result, json: { validator, retired: true } };
};
