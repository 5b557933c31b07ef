import type { ValidatorConfig } from '../core/config/config.ts';
import { BatonError } from '../core/errors.ts';
import { durationMs, type DurationMs } from '../core/safety/time.ts';
import { atStake, type Compared, type Signs } from '../core/watch/still-signing.ts';
import { lookForSigns } from '../readers/still-signing.ts';
import { mapConcurrently } from '../runtime/map-concurrently.ts';
import type { Context } from './context.ts';

/**
 * Before a person's word lets somebody sign, or calls a machine lost, the chain is asked whether
 * the validator signs.
 */

const mostAtOnce = 20;
/** Enough for a few blocks. Where they hold no signature, more time tells nothing that matters. */
const blocksMs = durationMs(30_000);
/** So long after the head stood still it counts as a halt: a little more. */
const spareMs = 5_000;
const longestMs = 120_000;

const haltMs = ({ policy }: ValidatorConfig): DurationMs =>
  durationMs(Math.min(policy.haltAfterMs + spareMs, longestMs));

type SilenceNeeds = Pick<Context, 'chains' | 'clock' | 'output'>;

const signsOf = async (context: SilenceNeeds, config: ValidatorConfig): Promise<Signs> => {
  const look = (forMs: DurationMs, compared?: Compared) =>
    lookForSigns(
      context,
      { config, compared, forMs },
      context.clock.timeout(durationMs(2 * forMs)),
    );
  const first = await look(durationMs(Math.min(blocksMs, haltMs(config))));
  // A signature in the newest block may be the last one before the chain stood still.
  const { signs } =
    first.signs.state === 'signs' && !first.alive
      ? await look(haltMs(config), first.compared)
      : first;
  if (signs.state !== 'signs' && signs.state !== 'stopped') {
    context.output.progress(
      `! ${config.id}: the chain cannot confirm that nobody signs with this key. ${signs.sentence} ${atStake}`,
    );
  }
  return signs;
};

/**
 * @returns false when the chain cannot confirm it of all: that was told.
 * @throws BatonError HolderSigns: somebody signs with the key that is to be given to a node.
 */
export const requireSilence = async (
  context: SilenceNeeds,
  enrolling: readonly ValidatorConfig[],
): Promise<boolean> => {
  if (enrolling.length > 0) {
    context.output.progress(
      `Checking whether anybody signs for ${enrolling.map(({ id }) => id).join(', ')} now.`,
    );
  }
  const found = await mapConcurrently(enrolling, mostAtOnce, async (config) => ({
    id: config.id,
    signs: await signsOf(context, config),
  }));
  const wrong = found.filter(({ signs: { state } }) => state === 'signs');
  const [first] = wrong;
  if (!first) return found.every(({ signs: { state } }) => state === 'stopped');
  const names = wrong.map(({ id }) => id).join(', ');
  throw new BatonError(
    'HolderSigns',
    `somebody signs for ${names} now; nothing was written. ${first.signs.sentence} ${atStake}`,
    {
      fix: 'Stop the old signer and take its key away, then run the same command again.',
    },
  );
};

/** @throws BatonError HolderSigns: what signs is not lost, and is moved as planned work. */
export const requireLost = async (
  context: SilenceNeeds,
  config: ValidatorConfig,
  of: { readonly holder: string; readonly to: string },
): Promise<void> => {
  const { state, sentence } = await signsOf(context, config);
  if (state !== 'signs') return;
  throw new BatonError(
    'HolderSigns',
    `${config.id} signs now, so ${of.holder} is not lost; nothing was started. ${sentence} ${atStake}`,
    {
      fix: `Move it while it works: baton switchover ${config.id} --to ${of.to}. Or stop ${of.holder} first, and type this again.`,
    },
  );
};
