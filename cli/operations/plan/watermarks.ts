import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { getDutyNumbering } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { maxLeadOverHead, getBlockedUntilHeight } from '../../../core/failover/far-watermark.ts';
import { getHeight, type Watermark } from '../../../core/safety/watermark.ts';
import { readArbiter } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';
import { isAdvancing, readAnyHead, readSignedHeight } from './chain-heights.ts';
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
  /** Further heights that `--accept-floor` may give. */
  readonly accepts?: (height: number) => boolean;
  /** The plan shows it, but it needs no acceptance. */
  readonly isNotice?: boolean;
  /** How things stand after a refusal, if the command has begun to write. */
  readonly outcome?: string;
}

type WatermarkContext = Pick<Context, 'records' | 'lease' | 'arbiter' | 'chains' | 'clock'>;

/** The fields of `chain` that identify the network. */
const chainIdentityField = /^chain\.(kind|chainId|genesisValidatorsRoot|genesisHash)$/;

const describeWait = ({ id, chain }: ValidatorConfig, height: number, head: number): string => {
  const seconds = blockSeconds[chain.kind];
  const time =
    seconds === undefined ? '' : `, for about ${formatDuration((height - head) * seconds)}`;
  return `${id} would sign nothing until the chain is at ${formatHeight(height)}${time}. The chain is at ${formatHeight(head)}.`;
};

/** Describes the downtime that the watermark would cause, or returns null if it is plausible. */
export const checkFarWatermark = (
  { config }: Pick<Change, 'config'>,
  watermark: Watermark,
  head: number,
): Pick<FarWatermark, 'height' | 'sentence'> | null => {
  const height = getBlockedUntilHeight(watermark, getDutyNumbering(config));
  if (height <= head + maxLeadOverHead) return null;
  return { height, sentence: describeWait(config, height, head) };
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

const relaunchFix =
  'The same key on a relaunched chain needs a new validator id, with its own watermark (docs/operations/keys.md#the-same-key-on-a-relaunched-chain).';
const upgradePage = 'docs/guides/cosmos.md#a-new-chain-id';

/** Guards follow a new chain id at once, so the right time for it is the upgrade's halt. */
const checkUnseenChain = async (
  context: WatermarkContext,
  { config, before = config }: Change,
  height: number,
): Promise<Omit<FarWatermark, 'height'>> => {
  const unseen = `No vantage shows the new chain yet. ${config.id} signs on it only above ${formatHeight(height)}.`;
  if (config.chain.kind !== before.chain.kind || config.chain['chainId'] === undefined) {
    return { sentence: unseen, fix: 'Apply this once a vantage shows the new chain.' };
  }
  const advances = await isAdvancing(context, before);
  if (advances) {
    return {
      sentence: `The old chain still advances, and ${config.id} would stop signing on it at once.`,
      fix: `Apply this once that chain has halted for its upgrade (${upgradePage}).`,
    };
  }
  const old = advances === null ? 'Baton cannot see the old chain' : 'The old chain has halted';
  return {
    sentence: `${old}. ${unseen}`,
    fix: `Check that the heights continue (${upgradePage}).`,
    isNotice: true,
  };
};

/** Whether what an enrolled validator has signed would block it on the chain that it changes to. */
const checkChainChange = async (
  context: WatermarkContext,
  change: Change,
): Promise<FarWatermark | null> => {
  const { config, before = config, fields } = change;
  if (!fields.some(({ op, path }) => op === '~' && chainIdentityField.test(path))) return null;
  const { id, custody, policy } = config;
  const { watermark } =
    (await (custody === 'gate' ? readArbiter(context, before) : context.lease.read(id))) ?? {};
  const numbering = getDutyNumbering(config);
  if (watermark && watermark.kind !== numbering.kind) {
    return {
      height: getHeight(watermark),
      sentence: `${id} has a watermark from another kind of chain, so its key could never be released again.`,
      fix: relaunchFix,
    };
  }
  const stored = watermark ? getBlockedUntilHeight(watermark, numbering) : 0;
  const signed = await readSignedHeight(context, before);
  const height = Math.max(stored, signed ?? 0);
  // The old chain may advance between two runs, and earlier releases asked for the stored height.
  const accepts = (typed: number): boolean =>
    typed === stored || Math.abs(height - typed) <= maxLeadOverHead;
  // Read last, because a node's height may already be that of the new chain.
  const head = await readAnyHead(context, config);
  if (head === null)
    return { height, accepts, ...(await checkUnseenChain(context, change, height)) };
  if (Math.max(stored - policy.watermarkMargin, signed ?? 0) > head + policy.maxLag) {
    const sentence = `This is another chain, and the watermark never falls. ${describeWait(config, height, head)}`;
    return { height, accepts, sentence, fix: relaunchFix };
  }
  if (signed !== null || custody === 'gate') return null;
  return {
    height,
    sentence: `Baton has no record of how far ${id} has signed on the old chain.`,
    fix: `Check that the heights continue (${upgradePage}).`,
    isNotice: true,
  };
};

/** The watermark that the operator must accept for this change, or null. */
export const findFarWatermark = async (
  context: WatermarkContext,
  change: Change,
): Promise<FarWatermark | null> => {
  const { config, kind, staged } = change;
  if (kind === 'unchanged') return null;
  if (kind === 'change') {
    const far = await checkChainChange(context, change);
    if (far && !far.isNotice) return far;
    return (await checkImportedState(context, config, staged)) ?? far;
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
  const keys = change.keys && change.fields[fieldIndex]?.consequence?.message;
  const message = [keys, far.sentence, far.fix].filter(Boolean).join(' ');
  const consequence = { risky: true, message };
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
  const isMatch = (text: string): boolean =>
    text === String(far.height) || (/^\d+$/.test(text) && far.accepts?.(Number(text)) === true);
  if (far.isNotice || accepted?.split(',').some(isMatch)) return;
  if (mayPrompt && accepted === undefined) {
    context.output.progress(`! ${far.sentence}`);
    if (await context.confirm(`To accept that, type ${far.height}:`, String(far.height))) return;
  }
  throw new BatonError('InputInvalid', `${far.sentence} ${far.outcome ?? 'Nothing was written.'}`, {
    field: '--accept-floor',
    fix: `${far.fix} If that is intended, add --accept-floor ${far.height}`,
  });
};
