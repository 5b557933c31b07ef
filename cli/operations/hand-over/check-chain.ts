import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { parseConfig } from '../../../chains/ethereum/config.ts';
import { beacon, readSync } from '../../../chains/ethereum/protocol/beacon.ts';
import { toEpoch } from '../../../chains/ethereum/protocol/watermark.ts';
import { openEndpoint } from '../../../chains/queries/index.ts';
import type { Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { diagnose, fail, ok, type Diagnosis } from '../checks/finding.ts';
import type { Context } from '../context.ts';

/**
 * An enrolment's watermark has the current epoch as its source, so Ethereum keys attest again only
 * once the chain has justified that epoch.
 */

/** A healthy chain lags by one epoch. */
const maxLagEpochs = 4;
const advice = 'Hand over only while the chain finalizes.';

const readLag = async (config: ValidatorConfig, endpoint: Endpoint): Promise<number> => {
  const chain = parseConfig(config.chain);
  const { headSlot } = await readSync(chain, endpoint);
  const { justified } = await beacon.finality(endpoint);
  return toEpoch(headSlot, chain.slotsPerEpoch) - justified;
};

export const checkFinality = async (
  { chains, clock }: Pick<Context, 'chains' | 'clock'>,
  config: ValidatorConfig,
): Promise<Diagnosis> => {
  const lags = await Promise.all(
    config.vantages.map((vantage) => {
      const endpoint = openEndpoint(chains, { config, vantage }, clock.timeout(getQueryMs(config)));
      return readLag(config, endpoint).catch(logAndReturn('Reading the checkpoints', null));
    }),
  );
  const known = lags.filter((lag) => lag !== null);
  if (known.length === 0) {
    return diagnose('unknown', 'No vantage shows whether the chain finalizes.', advice);
  }
  // A vantage on a minority fork justifies nothing.
  const lag = Math.min(...known);
  if (lag <= maxLagEpochs) return ok('The chain has justified a recent epoch.');
  return fail(
    `The chain has justified no epoch for ${lag} epochs. After the hand-over, the keys could not attest until it does.`,
    advice,
  );
};
