import type { Vault } from '../../adapters/aws/vault.ts';
import { dutyKindOf } from '../../chains/registry.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { farAhead, reachOf } from '../../core/failover/far-mark.ts';
import { durationMs } from '../../core/safety/time.ts';
import { heightOf, type Watermark } from '../../core/safety/watermark.ts';
import { readLast } from '../arbiter-lanes.ts';
import type { Context } from '../context.ts';
import type { Change } from './changes.ts';

/**
 * A floor that lies far above the head of its chain keeps a validator silent until the chain has
 * come there, and no floor ever falls. It is the sign state of another chain, or a validator that
 * was given another chain: asked about, never taken in silence.
 */
/** A validator may have been down for some days before it is enrolled. */
const farBelow = 100_000;
const headMs = durationMs(10_000);

const secondsEach: Readonly<Record<string, number>> = {
  cometbft: 6,
  ethereum: 12,
  solana: 0.4,
  near: 0.6,
  polkadot: 6,
};
const lengths: readonly (readonly [name: string, seconds: number])[] = [
  ['years', 31_557_600],
  ['days', 86_400],
  ['hours', 3_600],
  ['minutes', 60],
];

const wordsOf = (seconds: number): string => {
  const [name, length] = lengths.find(([, one]) => seconds >= one) ?? ['minutes', 60];
  return `${(seconds / length).toFixed(1)} ${name}`;
};

const shown = (height: number): string => height.toLocaleString('en');

export interface FarFloor {
  /** What a person types to say that it is meant. */
  readonly height: number;
  readonly sentence: string;
  readonly fix: string;
}

type FloorNeeds = Pick<Context, 'records' | 'lease' | 'arbiter' | 'chains' | 'clock'>;

/** The fields of `chain` that say which chain it is. */
const whichChain = /^chain\.(kind|chainId|genesisValidatorsRoot|genesisHash)$/;

/**
 * What it would cost, or null when the floor is where it can be.
 * @param head null when it cannot be seen.
 */
export const farFloor = (
  { config }: Pick<Change, 'config'>,
  floor: Watermark,
  head: number | null,
): Pick<FarFloor, 'height' | 'sentence'> | null => {
  const height = reachOf(floor, dutyKindOf(config));
  if (head === null) {
    return {
      height,
      sentence: `${config.id} signs nothing below ${shown(height)}, and too few vantages show where the chain is: it may be far below.`,
    };
  }
  if (height <= head + farAhead) return null;
  const each = secondsEach[config.chain.kind];
  const time = each === undefined ? '' : `, for about ${wordsOf((height - head) * each)}`;
  return {
    height,
    sentence: `${config.id} would sign nothing until the chain is at ${shown(height)}${time}: it is at ${shown(head)}.`,
  };
};

/**
 * A sign state that adds nothing: an old copy, or of another chain. What may have been signed is
 * covered by the head, but somebody took the wrong file.
 */
export const lowFloor = (
  config: ValidatorConfig,
  mark: Watermark,
  head: number | null,
): string | null => {
  const duty = dutyKindOf(config);
  const goesOn = 'Baton uses the head of the chain instead.';
  if (mark.kind !== duty.kind) {
    return `${config.id}: the sealed sign state is for another kind of chain, and is ignored. ${goesOn}`;
  }
  const height = reachOf(mark, duty);
  if (head === null || height >= head - farBelow) return null;
  return `${config.id}: the sealed sign state ends at ${shown(height)}, and the chain is at ${shown(head)}: is it from the last signer? ${goesOn}`;
};

/** What an imported sign state would do to the floor. */
export const farState = async (
  context: FloorNeeds,
  config: ValidatorConfig,
  vault: Vault | undefined,
): Promise<FarFloor | null> => {
  const mark = vault?.watermark;
  if (mark?.kind !== dutyKindOf(config).kind) return null;
  const head = await context.chains.headOf(config, context.clock.timeout(headMs));
  // Without a head nobody is enrolled at all.
  const far = head === null ? null : farFloor({ config }, mark, head);
  const fix = `Is it the sign state of another chain? Seal again with the right one: baton seal ${config.id} --key-file FILE --state FILE --replace.`;
  return (
    far && { ...far, sentence: `The sealed sign state is far above the head. ${far.sentence}`, fix }
  );
};

/** What is signed on the chain that an enrolled validator is given anew. */
const ofAnotherChain = async (context: FloorNeeds, change: Change): Promise<FarFloor | null> => {
  const { config, fields } = change;
  if (!fields.some(({ op, path }) => op === '~' && whichChain.test(path))) return null;
  const floor =
    config.custody === 'gate'
      ? (await readLast(context, config))?.watermark
      : (await context.lease.read(config.id))?.watermark;
  if (!floor) return null;
  const fix = `The same key on a relaunched chain is a validator of its own, with a floor of its own: docs/new-chain.md.`;
  if (floor.kind !== dutyKindOf(config).kind) {
    return {
      height: heightOf(floor),
      sentence: `${config.id} has a floor of another kind of chain: its key could never be released again.`,
      fix,
    };
  }
  const far = farFloor(
    change,
    floor,
    await context.chains.headOf(config, context.clock.timeout(headMs)),
  );
  return (
    far && {
      ...far,
      sentence: `This is another chain, and a floor never falls. ${far.sentence}`,
      fix,
    }
  );
};

/** What a person must be asked about this change, or null. */
export const floorToAsk = async (context: FloorNeeds, change: Change): Promise<FarFloor | null> => {
  const { config, kind, staged } = change;
  if (kind === 'unchanged') return null;
  if (kind === 'change') {
    return (await ofAnotherChain(context, change)) ?? farState(context, config, staged);
  }
  const { vaults } = context.records;
  const vault = (await vaults.readStaged(config.id)) ?? (await vaults.readKey(config.id));
  return farState(context, config, vault);
};

/** The change as people read it, with the floor said beside the chain. */
export const withFloor = (change: Change, far: FarFloor | null): Change => {
  const at = change.fields.findIndex(
    ({ path }) => whichChain.test(path) || path.startsWith('chain.'),
  );
  if (far === null || at === -1) return change;
  const consequence = { risky: true, sentence: `${far.sentence} ${far.fix}` };
  return {
    ...change,
    fields: change.fields.map((one, index) => (index === at ? { ...one, consequence } : one)),
  };
};

/**
 * The height is typed, at the terminal or as an option: a yes to many things is none to this.
 * @throws BatonError InputInvalid.
 */
export const requireAccepted = async (
  context: Pick<Context, 'confirm' | 'output'>,
  far: FarFloor,
  { accepted, mayAsk }: { readonly accepted: string | undefined; readonly mayAsk: boolean },
): Promise<void> => {
  if (accepted?.split(',').includes(String(far.height)) === true) return;
  if (mayAsk && accepted === undefined) {
    context.output.progress(`! ${far.sentence}`);
    if (await context.confirm(`To accept that, type ${far.height}:`, String(far.height))) return;
  }
  throw new BatonError('InputInvalid', `${far.sentence} Nothing was written.`, {
    field: '--accept-floor',
    fix: `${far.fix} If that is intended, add --accept-floor ${far.height}`,
  });
};
