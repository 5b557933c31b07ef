import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { getDutyNumbering } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { maxLeadOverHead, getBlockedUntilHeight } from '../../../core/failover/far-watermark.ts';
import { getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import { readLastLane } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';
import type { Change } from './changes.ts';

/**
 * A starting watermark far above the chain head keeps a validator silent until the chain gets
 * there, and a watermark never falls. The usual cause is the sign state of another chain, or a
 * validator that was pointed at another chain. The operator must therefore accept it explicitly.
 */
/** A validator may have been down for some days before it is enrolled. */
const farBelow = 100_000;

const blockSeconds: Readonly<Record<string, number>> = {
  cometbft: 6,
  ethereum: 12,
  solana: 0.4,
  near: 0.6,
  polkadot: 6,
};
const timeUnits: readonly (readonly [name: string, seconds: number])[] = [
  ['years', 31_557_600],
  ['days', 86_400],
  ['hours', 3_600],
  ['minutes', 60],
];

const formatDuration = (seconds: number): string => {
  const [name, length] = timeUnits.find(([, unitSeconds]) => seconds >= unitSeconds) ?? [
    'minutes',
    60,
  ];
  return `${(seconds / length).toFixed(1)} ${name}`;
};

const formatHeight = (height: number): string => height.toLocaleString('en');

export interface FarWatermark {
  /** What the operator types to accept it. */
  readonly height: number;
  readonly sentence: string;
  readonly fix: string;
}

type WatermarkContext = Pick<Context, 'records' | 'lease' | 'arbiter' | 'chains' | 'clock'>;

/** The fields of `chain` that identify the network. */
const chainIdentityField = /^chain\.(kind|chainId|genesisValidatorsRoot|genesisHash)$/;

/**
 * Describes the downtime that the watermark would cause, or returns null if it is plausible.
 * @param head null if it cannot be observed.
 */
export const checkFarWatermark = (
  { config }: Pick<Change, 'config'>,
  watermark: Watermark,
  head: number | null,
): Pick<FarWatermark, 'height' | 'sentence'> | null => {
  const height = getBlockedUntilHeight(watermark, getDutyNumbering(config));
  if (head === null) {
    return {
      height,
      sentence: `${config.id} signs nothing below ${formatHeight(height)}, and too few vantages report the chain’s height, which may be far lower.`,
    };
  }
  if (height <= head + maxLeadOverHead) return null;
  const seconds = blockSeconds[config.chain.kind];
  const time =
    seconds === undefined ? '' : `, for about ${formatDuration((height - head) * seconds)}`;
  return {
    height,
    sentence: `${config.id} would sign nothing until the chain is at ${formatHeight(height)}${time}. The chain is at ${formatHeight(head)}.`,
  };
};

/**
 * Warns about a sign state that adds nothing, because it is an old copy or from another chain. The
 * head covers what may have been signed, but the operator probably took the wrong file.
 */
export const checkLowWatermark = (
  config: ValidatorConfig,
  watermark: Watermark,
  head: number | null,
): string | null => {
  const duty = getDutyNumbering(config);
  const fallback = 'Baton uses the head of the chain instead.';
  if (watermark.kind !== duty.kind) {
    return `${config.id}: the sealed sign state is for another kind of chain, and is ignored. ${fallback}`;
  }
  const height = getBlockedUntilHeight(watermark, duty);
  if (head === null || height >= head - farBelow) return null;
  return `${config.id}: the sealed sign state ends at ${formatHeight(height)}, and the chain is at ${formatHeight(head)}. Check that it is from the last signer. ${fallback}`;
};

/** Whether an imported sign state is far above the head. */
export const checkImportedState = async (
  context: WatermarkContext,
  config: ValidatorConfig,
  vault: Vault | undefined,
): Promise<FarWatermark | null> => {
  const watermark = vault?.watermark;
  if (watermark?.kind !== getDutyNumbering(config).kind) return null;
  const head = await context.chains.getHead(config, context.clock.timeout(getQueryMs(config)));
  // Without a head, enrolment fails anyway.
  const far = head === null ? null : checkFarWatermark({ config }, watermark, head);
  const fix = `Is it the sign state of another chain? Seal again with the right one: baton seal ${config.id} --key-file FILE --state FILE --replace.`;
  return (
    far && { ...far, sentence: `The sealed sign state is far above the head. ${far.sentence}`, fix }
  );
};

/**
 * Whether the current watermark would block an enrolled validator on the chain that it changes to.
 */
const checkChainChange = async (
  context: WatermarkContext,
  change: Change,
): Promise<FarWatermark | null> => {
  const { config, fields } = change;
  if (!fields.some(({ op, path }) => op === '~' && chainIdentityField.test(path))) return null;
  const watermark =
    config.custody === 'gate'
      ? (await readLastLane(context, config))?.watermark
      : (await context.lease.read(config.id))?.watermark;
  if (!watermark) return null;
  const fix = `The same key on a relaunched chain needs a new validator id, with its own watermark (docs/operations/on-call.md#chain-events).`;
  if (watermark.kind !== getDutyNumbering(config).kind) {
    return {
      height: getHeight(watermark),
      sentence: `${config.id} has a watermark from another kind of chain, so its key could never be released again.`,
      fix,
    };
  }
  const far = checkFarWatermark(
    change,
    watermark,
    await context.chains.getHead(config, context.clock.timeout(getQueryMs(config))),
  );
  return (
    far && {
      ...far,
      sentence: `This is another chain, and the watermark never falls. ${far.sentence}`,
      fix,
    }
  );
};

/** The watermark that the operator must accept for this change, or null. */
export const findFarWatermark = async (
  context: WatermarkContext,
  change: Change,
): Promise<FarWatermark | null> => {
  const { config, kind, staged } = change;
  if (kind === 'unchanged') return null;
  if (kind === 'change') {
    return (await checkChainChange(context, change)) ?? checkImportedState(context, config, staged);
  }
  const { vaults } = context.records;
  const vault = (await vaults.readStaged(config.id)) ?? (await vaults.readKey(config.id));
  return checkImportedState(context, config, vault);
};

/** Adds the warning to the first changed field of `chain`. */
export const withWatermarkWarning = (change: Change, far: FarWatermark | null): Change => {
  const fieldIndex = change.fields.findIndex(
    ({ path }) => chainIdentityField.test(path) || path.startsWith('chain.'),
  );
  if (far === null || fieldIndex === -1) return change;
  const consequence = { risky: true, message: `${far.sentence} ${far.fix}` };
  return {
    ...change,
    fields: change.fields.map((field, index) =>
      index === fieldIndex ? { ...field, consequence } : field,
    ),
  };
};

/**
 * The operator must type the height, at the prompt or in `--accept-floor`. A general `--yes` does
 * not accept it.
 * @throws BatonError InputInvalid.
 */
export const requireAccepted = async (
  context: Pick<Context, 'confirm' | 'output'>,
  far: FarWatermark,
  { accepted, mayPrompt }: { readonly accepted: string | undefined; readonly mayPrompt: boolean },
): Promise<void> => {
  if (accepted?.split(',').includes(String(far.height)) === true) return;
  if (mayPrompt && accepted === undefined) {
    context.output.progress(`! ${far.sentence}`);
    if (await context.confirm(`To accept that, type ${far.height}:`, String(far.height))) return;
  }
  throw new BatonError('InputInvalid', `${far.sentence} Nothing was written.`, {
    field: '--accept-floor',
    fix: `${far.fix} If that is intended, add --accept-floor ${far.height}`,
  });
};
