import * as z from 'zod';
import { vault } from '../../aws/vault.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { kmsKeyArn } from '../../core/config/kms-key.ts';
import { BatonError } from '../../core/errors.ts';
import { parseWith } from '../../core/parse.ts';
import { validatorId } from '../../core/safety/ids.ts';
import type { Watermark } from '../../core/safety/watermark.ts';
import { readTextFile } from '../../runtime/text-file.ts';
import { forEachLane, wholeOf } from '../arbiter-lanes.ts';
import { type Context, parseValidator, requireYes } from '../context.ts';
import { writeWhole, textOf } from '../init/file.ts';
import type { Answer } from '../output.ts';
import { valueOf } from '../plan/text.ts';
import { requireSilence } from '../require-silence.ts';
import { lastMarkOf } from './export-state.ts';

/**
 * `export-key` and `import-key`: a sealed key moves to another stack, with what it may have signed.
 */

const carried = z.strictObject({
  format: z.literal(1),
  validator: validatorId,
  keyArn: kmsKeyArn,
  vault,
});

const signedUpTo = async (context: Context, config: ValidatorConfig): Promise<Watermark> => {
  if (config.custody === 'release') return lastMarkOf(context, config);
  const arbiter = wholeOf(
    config,
    await forEachLane(config, ({ lane }) => context.arbiter.read(config.id, undefined, lane)),
  );
  if (arbiter?.phase === 'closed') return arbiter.watermark;
  throw new BatonError('StillInUse', `the arbiter of ${config.id} is not closed`, {
    fix: `baton undo ${config.id}, then: baton gate close ${config.id}`,
  });
};

export const exportKey = async (
  context: Context,
  name: string,
  options: { readonly to: string; readonly out?: string; readonly yes: boolean },
): Promise<Answer> => {
  const { records, keys } = context;
  const validator = parseValidator(name);
  const fix = 'Give the output CustodyKeyArn of the other stack.';
  const keyArn = parseWith(kmsKeyArn, options.to, { what: '--to', code: 'InputInvalid', fix });
  const retired = await records.past.retirement(validator);
  if (!retired) {
    throw new BatonError(
      'StillInUse',
      `${validator} is not retired, and two stacks with one key would be two signers`,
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
  if ((await textOf(file))?.includes('"keyArn"') === false) {
    throw new BatonError('InputInvalid', `${file} exists and is not an exported key`, {
      field: '--out',
      fix: 'Name another file with --out.',
    });
  }
  const sealed = await records.readVault(validator);
  if (!sealed) {
    throw new BatonError('KeyMissing', `${validator} has no sealed key`, {
      fix: 'A key in KMS needs no export: name it in the other stack.',
    });
  }
  await requireYes(
    context,
    options.yes,
    `${validator} can never run under this stack again. Type ${validator} to go on:`,
    validator,
  );
  await requireSilence(context, [retired.config]);
  const watermark = await signedUpTo(context, retired.config);
  const box = await keys.carryTo(keyArn, { vault: sealed, validator });
  // The mark comes before the file, so no file exists while this stack could take the validator
  // back.
  if (!(await records.past.markCarried(retired, keyArn))) {
    throw new BatonError(
      'ValidatorRetired',
      `${validator} went to ${retired.carriedTo ?? 'somebody else'} already`,
      { fix: 'Export it from the stack that has it now.' },
    );
  }

  const content: z.input<typeof carried> = {
    format: 1,
    validator,
    keyArn,
    vault: { ...sealed, ...box, watermark },
  };
  await writeWhole(`${JSON.stringify(content, null, 2)}\n`, file, 'anything');
  return {
    lines: [
      `${file} holds the key of ${validator}, sealed for the other stack.`,
      `  next, as its custodian: baton import-key ${file}`,
    ],
    json: { validator, file, watermark },
  };
};

export const importKey = async (context: Context, file: string): Promise<Answer> => {
  const fix = 'Give the file that baton export-key wrote.';
  const text = readTextFile(file, { field: 'FILE', maxBytes: 1_000_000, fix });
  const {
    validator,
    keyArn,
    vault: sealed,
  } = parseWith(carried, valueOf(text, file), { what: file, code: 'InputInvalid', fix });
  if (!context.keys.isOwn(keyArn)) {
    throw new BatonError(
      'KeyInvalid',
      `${file} is sealed for ${keyArn}, which is not the key of this stack`,
      { fix: 'Name the right stack with --stack and --profile.' },
    );
  }
  const there = await context.records.readVault(validator);
  if (there && there.box !== sealed.box) {
    throw new BatonError('AlreadyEnrolled', `another key of ${validator} is sealed here already`, {
      fix: `baton doctor ${validator} --vault`,
    });
  }
  if (!there) await context.records.writeVault(validator, sealed);
  return {
    lines: [
      `The key of ${validator} is sealed in this stack.`,
      '  next: baton apply validators.yaml',
    ],
    json: { validator, sealed: true },
  };
};
