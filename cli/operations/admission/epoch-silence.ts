import { combineVantages, type VantageSilence } from '../../../core/admission/silence.ts';
import { readEpochSilence } from '../../../chains/ethereum/observe/epoch-silence.ts';
import { openEndpoint, RoundCache } from '../../../chains/queries/index.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { SigningCheck } from '../../../core/watch/still-signing.ts';
import type { Context } from '../context.ts';

/** Checks through every vantage that all keys of an Ethereum validator were silent for an epoch. */

/** Time to read up to two epochs of blocks from one vantage. */
const readMs = durationMs(300_000);
export const slotMs = durationMs(12_000);
/** At the start of an epoch, the last duties of the previous one are due two slots later. */
const maxAttempts = 4;
const blocksPerProgressLine = 16;

type SilenceContext = Pick<Context, 'chains' | 'clock' | 'output'>;

const readVantages = (
  { chains, clock, output }: SilenceContext,
  config: ValidatorConfig,
  round: RoundCache,
): Promise<VantageSilence[]> =>
  Promise.all(
    config.vantages.map(async (vantage) => {
      const endpoint = openEndpoint(chains, { config, vantage, round }, clock.timeout(readMs));
      const result = await readEpochSilence(config, endpoint, (read, blocks) => {
        if (read % blocksPerProgressLine !== 0 && read !== blocks) return;
        output.progress(`${config.id}: read ${read} of ${blocks} slots from ${vantage.name}.`);
      });
      return { ...result, vantage: vantage.name };
    }),
  );

/** @param shared lets the validators of one command read each block once. */
export const checkEpochSilence = async (
  context: SilenceContext,
  config: ValidatorConfig,
  shared: RoundCache,
): Promise<SigningCheck> => {
  let signs = combineVantages(await readVantages(context, config, shared));
  for (let attempt = 1; attempt < maxAttempts && signs.state === 'open'; attempt += 1) {
    context.output.progress(`${config.id}: waiting for the next slot. ${signs.sentence}`);
    await context.clock.sleep(slotMs);
    signs = combineVantages(await readVantages(context, config, new RoundCache()));
  }
  return signs;
};
