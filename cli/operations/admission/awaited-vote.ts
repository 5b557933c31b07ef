import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { covers, type Watermark } from '../../../core/safety/watermark.ts';
import type { Context } from '../context.ts';

/**
 * The duty that the chain waits for, if one of these votes covers it. Only the node that signed a
 * vote can repeat it, so the chain would stay halted once the key has left this validator.
 */
export const findAwaitedVote = async (
  { chains, clock }: Pick<Context, 'chains' | 'clock'>,
  config: ValidatorConfig,
  votes: readonly Watermark[],
): Promise<Watermark | null> => {
  if (votes.length === 0) return null;
  const awaited = await chains.findAwaitedDuty(config, clock.timeout(getQueryMs(config)));
  if (!awaited) return null;
  return votes.some((vote) => vote.kind === awaited.kind && covers(vote, awaited)) ? awaited : null;
};
