import type * as z from 'zod';
import { maxKmsRequests } from '../../../adapters/aws/kms/keys.ts';
import { mapAll } from '../../../adapters/os/map-concurrently.ts';
import type { Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { kmsKeyArn } from '../../../core/config/kms-key.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { parseWith } from '../../../core/parse.ts';
import { maxLoggedVotes } from '../../../core/safety/recorded-votes.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { formatDuty, getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import { rejectMonitored } from '../../../functions/queries/validator.ts';
import { readAllVotes } from '../../../functions/queries/recorded-votes.ts';
import {
  checkExistingKeys,
  requireSilentKeys,
  withClaims,
  type Admission,
} from '../../operations/admission/admit.ts';
import { findAwaitedVote } from '../../operations/admission/awaited-vote.ts';
import { requireRemovable } from '../../operations/admission/handed-over.ts';
import { highestWatermark } from '../../operations/admission/watermark.ts';
import { type Context, parseValidator, requireYes } from '../../operations/context.ts';
import { endLease } from '../../operations/retire/end-lease.ts';
import { writeAtomically, readOptionalText } from '../../io/files.ts';
import type { CommandResult } from '../../io/output.ts';
import { readFinalWatermark } from '../../operations/retire/final-watermark.ts';
import type { exportKeyJson } from './json.ts';
import { type exportedKey } from '../../operations/exported-key.ts';

const readMs = durationMs(10_000);

/** Proves that nothing in this stack can sign any more. @returns what may have been signed. */
const endSigning = async (
  context: Context,
  retired: Retirement,
  requireSilence: () => Promise<void>,
): Promise<Watermark> => {
  const { config } = retired;
  if (config.custody === 'release') await endLease(context, retired);
  return readFinalWatermark(context, config, requireSilence);
};

/** The fenced holder's last signatures may still be reaching the vantages, so one refusal is retried. */
const requireSilentAfterFence = async (context: Context, admission: Admission): Promise<void> => {
  for (let attempt = 0; attempt < 2; attempt += 1) {
    try {
      await requireSilentKeys(context, [admission]);
      return;
    } catch (error) {
      if (!(error instanceof BatonError) || error.code !== 'HolderSigns') throw error;
    }
  }
  throw new BatonError(
    'HolderSigns',
    `${admission.config.id} has stopped in this stack, but the chain shows recent signatures of its key; no file was written`,
    {
      fix: 'Run this again after a duty period (on Ethereum, 13 minutes). If they continue, find the other signer.',
    },
  );
};

/**
 * The other stack may lower its starting watermark for a halted chain, but never below these votes.
 */
const readPendingVotes = async (
  context: Context,
  config: ValidatorConfig,
): Promise<Watermark[]> => {
  const lease = await context.lease.read(config.id);
  if (!lease) return [];
  const head =
    (await context.chains.getHead(config, context.clock.timeout(getQueryMs(config)))) ?? -1;
  const votes = await readAllVotes(context, { config, lease }, context.clock.timeout(readMs));
  return votes.filter((vote) => getHeight(vote) > head).slice(-maxLoggedVotes);
};

const requireNoAwaitedVote = async (
  context: Context,
  config: ValidatorConfig,
  votes: readonly Watermark[],
): Promise<void> => {
  const awaited = await findAwaitedVote(context, config, votes);
  if (!awaited) return;
  throw new BatonError(
    'ChainHalted',
    `the chain waits for the vote of ${formatDuty(awaited)}, which ${config.id} has signed and the other stack could not repeat; no file was written`,
    {
      fix: `baton undo ${config.id}, then: baton failover ${config.id}. Export the key once the chain advances.`,
    },
  );
};

const alreadyExported = (validator: string, to = 'somebody else'): BatonError =>
  new BatonError('ValidatorRetired', `${validator} went to ${to} already`, {
    fix: 'Export it from there.',
  });

/**
 * `baton export-key`: ends a retired validator's signing, and writes its key sealed for another
 * stack, together with what it may have signed.
 */
export const exportKey = async (
  context: Context,
  name: string,
  options: { readonly to: string; readonly out?: string; readonly yes?: boolean },
): Promise<CommandResult<typeof exportKeyJson>> => {
  const { records, keys } = context;
  const validator = parseValidator(name);
  const fix = 'Give the output CustodyKeyArn of the other stack.';
  const keyArn = parseWith(kmsKeyArn, options.to, { what: '--to', code: 'InputInvalid', fix });
  const retired = await records.past.retirement(validator);
  if (!retired) {
    await rejectMonitored(context, validator);
    throw new BatonError(
      'StillInUse',
      `${validator} is not retired, so both stacks could sign with its key`,
      { fix: `baton retire ${validator}` },
    );
  }
  if (keys.isOwn(keyArn)) {
    throw new BatonError('InputInvalid', '--to is the custody key of this stack', {
      field: '--to',
      fix,
    });
  }
  const file = options.out ?? `${validator}.sealed.json`;
  if ((await readOptionalText(file))?.includes('"keyArn"') === false) {
    throw new BatonError('InputInvalid', `${file} exists and is not an exported key`, {
      field: '--out',
      fix: 'Name another file with --out.',
    });
  }
  if (retired.carriedTo !== undefined && retired.carriedTo !== keyArn) {
    throw alreadyExported(validator, retired.carriedTo);
  }
  const admission = await checkExistingKeys(context, { config: retired.config, purpose: 'export' });
  await requireRemovable(context, retired.config, { isGone: true });
  const sealed = admission.vault;
  if (!sealed) {
    throw new BatonError('KeyMissing', `${validator} has no sealed key`, {
      fix: 'A key in KMS needs no export: name it in the other stack.',
    });
  }
  // Re-encrypt before the validator stops, so that a refusal by KMS costs no signature.
  const box = await keys.reEncryptFor(keyArn, { vault: sealed, validator });
  const batches = sealed.batches && {
    ...sealed.batches,
    further: await mapAll(sealed.batches.further, maxKmsRequests, async (batch) => ({
      ...batch,
      ...(await keys.reEncryptFor(keyArn, { vault: batch, validator })),
    })),
  };
  await requireYes(
    context,
    options.yes,
    `${validator} will stop signing, and can never run under this stack again. Type ${validator} to go on:`,
    validator,
  );
  let watermark = await endSigning(context, retired, () =>
    requireSilentAfterFence(context, admission),
  );
  const votes = await readPendingVotes(context, retired.config);
  if (retired.carriedTo === undefined) await requireNoAwaitedVote(context, retired.config, votes);
  await withClaims(context, admission, {
    prepare: async (signedBefore) => {
      watermark =
        highestWatermark(retired.config, [watermark, ...votes, ...signedBefore]) ?? watermark;
    },
    // Record the export before writing the file, so that no file exists while this stack could take
    // the validator back.
    commit: async () => {
      if (!(await records.past.markCarried(retired, keyArn))) throw alreadyExported(validator);
    },
  });

  const { publicKey } = sealed;
  const content: z.input<typeof exportedKey> = {
    format: 1,
    validator,
    keyArn,
    // Only these fields, because `import-key` of earlier releases refuses any others. It must
    // refuse `batches`.
    vault: { ...box, batches, ...(publicKey === undefined ? {} : { publicKey }), watermark },
    ...(votes.length === 0 ? {} : { votes }),
  };
  await writeAtomically(`${JSON.stringify(content, null, 2)}\n`, file, 'anything');
  return {
    lines: [`${file} holds the key of ${validator}, sealed for the other stack.`],
    next: { action: `baton import-key ${file}`, qualifier: 'as its custodian' },
    json: { validator, file, watermark },
  };
};
