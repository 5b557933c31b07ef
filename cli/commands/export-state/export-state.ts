import type { Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import { getStateWriter } from '../../../chains/registries/sign-states.ts';
import { BatonError } from '../../../core/errors.ts';
import { isEnded } from '../../../core/safety/lease.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { listKeys } from '../../operations/seal/chain-keys.ts';
import { readClaims } from '../../operations/admission/owners.ts';
import type { ChainNotSeenOption } from '../../operations/admission/silence.ts';
import { type Context, parseValidator } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { exportStateJson } from './json.ts';
import { readRemovedWatermark, selectRemovedKeys } from './removed-keys.ts';
import {
  requireNoLaterSignature,
  readFinalWatermark,
} from '../../operations/retire/final-watermark.ts';

/** The state is meant for another signer, which must not start beside the key's new owner. */
const requireKeyUnmoved = async (
  context: Context,
  { config, carriedTo }: Pick<Retirement, 'config' | 'carriedTo'>,
): Promise<void> => {
  const claims = await readClaims(context, listKeys(config));
  const owner =
    carriedTo ?? claims.map(({ claim }) => claim?.validator).find((id) => id && id !== config.id);
  if (owner === undefined) return;
  throw new BatonError(
    'KeyInUse',
    `the key of ${config.id} has gone to ${owner}, so this state would miss its later signatures`,
    { fix: 'End the lease there, and export the state there.' },
  );
};

/**
 * `baton export-state`: prints the final watermark as another signer's state file, for leaving
 * Baton or running a signer beside it.
 */
export const exportState = async (
  context: Context,
  name: string,
  options: ChainNotSeenOption & { readonly format: string; readonly key?: readonly string[] },
): Promise<CommandResult<typeof exportStateJson>> => {
  const validator = parseValidator(name);
  const retired = await context.records.past.retirement(validator);
  const { config: stored } = retired ?? (await requireConfig(context, validator));
  const removed = options.key && (await selectRemovedKeys(context, stored, options.key));
  const config = removed ?? stored;
  const formatState = getStateWriter(config, options.format);
  const hasLease = config.custody === 'release';
  // A closed arbiter frees its key even before the retirement.
  if (retired || removed || !hasLease) {
    await requireKeyUnmoved(context, { ...retired, config });
  }
  const watermark =
    (removed && (await readRemovedWatermark(context, stored, removed))) ??
    (await readFinalWatermark(context, config, (lease) =>
      requireNoLaterSignature(context, config, lease, options),
    ));
  if (retired && !removed && hasLease && !isEnded(await context.lease.read(validator))) {
    context.output.progress(
      `! The holder of ${validator} signs again when its guard starts. Before you start another signer, end the lease: baton retire ${validator} --stop`,
    );
  }
  const text = formatState(watermark);
  return {
    lines: text.split('\n'),
    json: {
      validator: config.id,
      format: options.format,
      watermark,
      state: JSON.parse(text) as unknown,
    },
  };
};
