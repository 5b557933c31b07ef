import type { MonitoredConfig } from '../../../core/config/config.ts';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { parseConfig } from '../config.ts';
import { beacon, readSync } from '../protocol/beacon.ts';
import { readCurrentSlot } from '../protocol/current-slot.ts';
import { toEpoch } from '../protocol/watermark.ts';
import type { Justification } from '../../../core/failover/assess/check-source.ts';

export const readJustification = async (
  config: MonitoredConfig,
  endpoint: Endpoint,
): Promise<Justification> => {
  const chain = parseConfig(config.chain);
  // The current slot, because a chain without new blocks has stalled too.
  const slot = await readCurrentSlot(endpoint, await readSync(chain, endpoint));
  const { justified } = await beacon.finality(endpoint);
  return { epoch: justified, lag: toEpoch(slot, chain.slotsPerEpoch) - justified };
};
