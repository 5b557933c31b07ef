import type { Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import { getStateWriter } from '../../../chains/registries/sign-states.ts';
import { hasKeySet } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { isEnded } from '../../../core/safety/lease.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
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
 * Refuses unless the validator is retired and its lease has ended. Silence is no fence: a stopped
 * holder signs again when its guard starts, and a failover gives the key to a standby.
 * `readFinalWatermark` checks an arbiter, and reports a missing lease.
 */
const requireOutOfService = async (context: Context, config: ValidatorConfig): Promise<void> => {
  const { id } = config;
  const lease = await context.lease.read(id);
  if (!lease || (isEnded(lease) && (await context.records.past.retirement(id)))) return;
  const guide = hasKeySet(config)
    ? 'docs/guides/ethereum.md#back-to-a-wallet (for a key that has left the set, add --key instead)'
    : 'docs/operations/keys.md#back-to-a-plain-key-file';
  throw new BatonError(
    isEnded(lease) ? 'StillInUse' : 'HolderSigns',
    `a node of ${id} may still sign, or get the key, so the file could miss later signatures`,
    {
      fix: `To take the key out of Baton, first read ${guide}. Then stop the signing with this command, and export again: baton retire ${id} --stop`,
    },
  );
};

/**
 * `baton export-state`: prints the final watermark as another signer's state file, once Baton can no
 * longer give the key to any node.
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
  await requireKeyUnmoved(context, { ...retired, config });
  const readFinal = (): Promise<Watermark> =>
    readFinalWatermark(context, config, (lease) =>
      requireNoLaterSignature(context, config, lease, options),
    );
  let watermark: Watermark;
  if (removed) {
    watermark = (await readRemovedWatermark(context, stored, removed)) ?? (await readFinal());
  } else {
    await requireOutOfService(context, config);
    watermark = await readFinal();
    // The chain's silence can take minutes to confirm, and someone may have run `undo` meanwhile.
    await requireOutOfService(context, config);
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
