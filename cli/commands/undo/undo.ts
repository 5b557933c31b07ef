import { isExported, type Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import { getDutyNumbering, registry } from '../../../chains/registries/chains.ts';
import { checkValidator } from '../../../core/config/check.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { blocksAttestations } from '../../../core/failover/assess/check-source.ts';
import { endClaim, isEnded } from '../../../core/safety/lease.ts';
import { formatDuty, getLastCoveredHeight } from '../../../core/safety/watermark.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import {
  checkExistingKeys,
  requireSilentKeys,
  withClaims,
} from '../../operations/admission/admit.ts';
import { requireNoKeyOnNodes } from '../../operations/admission/handed-over.ts';
import { findStall, type Stall } from '../../operations/admission/history.ts';
import { highestWatermark, raiseStartingWatermark } from '../../operations/admission/watermark.ts';
import { explainsSignatures } from '../../operations/admission/own-signer.ts';
import { adviseUnconfirmed, type ChainNotSeenOption } from '../../operations/admission/silence.ts';
import {
  type Context,
  notConfirmed,
  parseValidator,
  requireYes,
} from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import { diffFile } from '../../operations/plan/changes.ts';
import { checkImportedState, requireAccepted } from '../../operations/plan/watermarks.ts';
import { apply, type ApplyOptions } from '../../operations/apply/apply.ts';
import type { undoJson } from './json.ts';

export type UndoOptions = ChainNotSeenOption & Pick<ApplyOptions, 'yes' | 'attest' | 'acceptFloor'>;

/** An ended lease's watermark cannot be raised, so the chain must pass what was signed without it. */
const requireNoFutureDuty = async (
  { records, chains, clock }: Context,
  config: ValidatorConfig,
  stall: Stall | null,
): Promise<void> => {
  for (const node of config.nodes) {
    const duty = highestWatermark(config, [
      (await records.readKeyFiles(config.id, node.id))?.lastDuty,
    ]);
    if (duty === null) continue;
    const head = await chains.getHead(config, clock.timeout(getQueryMs(config)));
    const isPast = head !== null && head >= getLastCoveredHeight(duty, getDutyNumbering(config));
    const isOnOtherFork =
      duty.kind === 'eip3076' &&
      stall?.justification &&
      blocksAttestations(duty.source, stall.justification);
    if (isPast && !isOnOtherFork) continue;
    throw new BatonError(
      'WatermarkUnknown',
      `the client on ${node.name} has signed ${formatDuty(duty)}, which the chain is not seen to have passed`,
      {
        fix: 'Wait for that, or enrol the key under another id: docs/operations/keys.md#leave-baton.',
      },
    );
  }
};

/**
 * The keys of an ended lease were free to leave, and a stalled chain cannot show that they stayed
 * unused. No history can be added either, so only the operator's own check lets them return.
 */
const requireUnusedSinceEnd = async (
  context: Context,
  config: ValidatorConfig,
  { chainNotSeen }: ChainNotSeenOption,
): Promise<void> => {
  const stall = await findStall(context, config);
  await requireNoFutureDuty(context, config, stall);
  if (!stall || chainNotSeen) return;
  throw new BatonError(
    'WatermarkUnknown',
    `${config.id}: ${stall.cause}, and a key that attests on another fork looks silent; nothing was written`,
    {
      fix: 'Run this again once the vantages show that the chain finalizes. Only if you have checked yourself that no client has had the keys since the lease ended, add --chain-not-seen.',
    },
  );
};

const changedMeanwhile = (id: string): BatonError =>
  new BatonError('PlanChanged', `somebody changed ${id} in the meantime`, {
    fix: `baton status ${id}`,
  });

const restoreRetired = async (
  context: Context,
  retired: Retirement,
  options: UndoOptions,
): Promise<CommandResult<typeof undoJson>> => {
  const { config, carriedTo } = retired;
  const { id } = config;
  if (carriedTo !== undefined) {
    const owner = isExported(retired) ? 'another stack' : carriedTo;
    throw new BatonError('ValidatorRetired', `the key of ${id} went to ${owner}`, {
      fix: 'Run it there. To come back, see docs/operations/keys.md#leave-baton.',
    });
  }
  const lease = await context.lease.read(id);
  const commit = async (): Promise<void> => {
    // Write the fleet list first, so that running the command again completes a failed second
    // write.
    await context.records.writeFleet([id]);
    if (await context.records.past.restore(retired)) return;
    if (await context.records.past.retirement(id)) await context.records.dropFromFleet(id);
    throw changedMeanwhile(id);
  };
  if (lease) await requireNoKeyOnNodes(context, config, lease);
  // Without a lease nothing is revived: a retired arbiter is closed permanently.
  const admission =
    lease &&
    (await checkExistingKeys(context, {
      config,
      purpose: 'restore',
      maySignHere: await explainsSignatures(context, config),
    }));
  const far = await checkImportedState(context, config, admission?.staged);
  if (far) {
    await requireAccepted(context, far, { accepted: options.acceptFloor, mayPrompt: !options.yes });
  }
  await requireYes(
    context,
    options.yes,
    `Baton may release the key of ${id} again. Is it true that no signer outside this stack has used it since?`,
  );
  if (admission) {
    const isSilent = await requireSilentKeys(context, [admission], adviseUnconfirmed(options));
    if (isEnded(lease)) await requireUnusedSinceEnd(context, config, options);
    await withClaims(context, admission, {
      prepare: (signedBefore) =>
        raiseStartingWatermark(context, admission, { signedBefore, isSilent }),
      commit,
    });
  } else {
    await commit();
  }
  const line = `${id} is watched again.`;
  const json = { validator: id, undone: 'retire' } as const;
  if (lease?.claim !== endClaim) return { lines: [line], next: `baton doctor ${id}`, json };
  const warning = `  Its lease was ended, so nobody signs until a new term begins: baton failover ${id}`;
  return { lines: [line, warning], json };
};

/**
 * `baton undo`: applies the previous configuration. A second undo restores the change.
 */
export const undo = async (
  context: Context,
  name: string,
  options: UndoOptions,
): Promise<CommandResult<typeof undoJson>> => {
  const validator = parseValidator(name);
  const { past, monitored } = context.records;
  const retired = await past.retirement(validator);
  if (retired) return restoreRetired(context, retired, options);
  if (!(await context.records.readConfig(validator)) && (await monitored.readLast(validator))) {
    throw new BatonError(
      'NothingToUndo',
      `${validator} is not enrolled, so Baton keeps no history of it`,
      {
        fix: 'Edit the file, then: baton apply validators.yaml',
      },
    );
  }
  const { hash } = await requireConfig(context, validator);
  const before = await past.readPrevious(validator, hash);
  if (!before) {
    throw new BatonError('NothingToUndo', `no earlier configuration of ${validator} is kept`, {
      fix: 'Edit the file, then: baton apply validators.yaml',
    });
  }
  const file = 'validators.yaml';
  const earlier = { ...options, config: checkValidator(before, registry), only: validator };
  const { id: plan, changes } = await diffFile(context, file, earlier);
  if (changes[0]?.storedHash !== hash) throw changedMeanwhile(validator);
  const result = await apply(context, file, { ...earlier, plan });
  if (!result.json.applied) throw notConfirmed();
  return {
    ...result,
    lines: [
      `${validator} has its earlier configuration again.`,
      '  Change validators.yaml back too, or the next apply repeats the change.',
      ...result.lines,
    ],
    json: { validator, undone: 'apply' },
  };
};
