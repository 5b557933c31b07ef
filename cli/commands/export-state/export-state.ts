import { isExported, type Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import { getStateWriter } from '../../../chains/registries/sign-states.ts';
import { describeKeys, hasKeySet, withoutPublicKeys } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { isEnded } from '../../../core/safety/lease.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { listBoxedKeys, listKeys } from '../../operations/seal/chain-keys.ts';
import { readClaims } from '../../operations/admission/owners.ts';
import type { ChainNotSeenOption } from '../../operations/admission/silence.ts';
import { type Context, parseValidator } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import type { exportStateJson } from './json.ts';
import {
  findListedKey,
  readRemovedWatermark,
  requireUnlisted,
  selectKeys,
} from './removed-keys.ts';
import {
  requireNoLaterSignature,
  readFinalWatermark,
} from '../../operations/retire/final-watermark.ts';

interface ExportOptions extends ChainNotSeenOption {
  readonly format: string;
  readonly key?: readonly string[];
}

const keyHasGone = (id: string, owner: string): BatonError =>
  new BatonError(
    'KeyInUse',
    `the key of ${id} has gone to ${owner}, so this state would miss its later signatures`,
    { fix: 'End the lease there, and export the state there.' },
  );

/** The state is meant for another signer, which must not start beside the key's new owner. */
const requireKeyUnmoved = async (
  context: Context,
  { config, carriedTo }: Pick<Retirement, 'config' | 'carriedTo'>,
): Promise<void> => {
  const claims = await readClaims(context, listKeys(config));
  const owner =
    carriedTo ?? claims.map(({ claim }) => claim?.validator).find((id) => id && id !== config.id);
  if (owner) throw keyHasGone(config.id, owner);
};

/**
 * A rename may take only some keys of a set, so each key's claim says who had it last. No claim
 * records an export to another stack, which takes every key that is still sealed.
 */
const requireLastOwner = async (
  context: Context,
  selected: ValidatorConfig,
  { retired, format }: { readonly retired: Retirement | undefined; readonly format: string },
): Promise<void> => {
  const keys = await readClaims(context, listKeys(selected));
  if (retired?.carriedTo !== undefined && isExported(retired)) {
    const vault = await context.records.readVault(selected.id);
    const sealed = [...listKeys(retired.config), ...listBoxedKeys(retired.config, vault)];
    const hasGone = withoutPublicKeys(keys, sealed).length < keys.length;
    if (hasGone) throw keyHasGone(selected.id, retired.carriedTo);
  }
  const owner = keys.map(({ claim }) => claim?.validator).find((id) => id && id !== selected.id);
  if (!owner) return;
  const owned = keys.filter(({ claim }) => claim?.validator === owner);
  const flags = owned.map(({ publicKey }) => `--key ${publicKey}`).join(' ');
  throw new BatonError(
    'KeyInUse',
    `${owner} was the last to have ${describeKeys(owned)}, so a state of ${selected.id} would miss its signatures`,
    { fix: `baton export-state ${owner} --format ${format} ${flags}` },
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
  options: ExportOptions,
): Promise<CommandResult<typeof exportStateJson>> => {
  const validator = parseValidator(name);
  const retired = await context.records.past.retirement(validator);
  const { config: stored } = retired ?? (await requireConfig(context, validator));
  const selected = options.key && (await selectKeys(context, stored, options.key));
  // No key can leave a retired set, so the rules for the whole set apply to a key that it lists.
  if (selected && !retired) requireUnlisted(stored, selected);
  const removed = selected && findListedKey(stored, selected) === undefined ? selected : undefined;
  const config = selected ?? stored;
  const formatState = getStateWriter(config, options.format);
  if (selected) await requireLastOwner(context, selected, { retired, format: options.format });
  else await requireKeyUnmoved(context, { ...retired, config });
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
