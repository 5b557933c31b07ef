import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { parseConfig } from '../config.ts';
import { beacon, readSync } from '../protocol/beacon.ts';
import { toEpoch } from '../protocol/watermark.ts';

/** The epochs from the last justified one to the head. A healthy chain lags by one. */
export const readJustificationLag = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
): Promise<number> => {
  const chain = parseConfig(config.chain);
  const { headSlot } = await readSync(chain, endpoint);
  const { justified } = await beacon.finality(endpoint);
  return toEpoch(headSlot, chain.slotsPerEpoch) - justified;
};
