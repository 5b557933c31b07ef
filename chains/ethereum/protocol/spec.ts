import * as z from 'zod';
import type { Endpoint } from '../../shared/rpc/round-cache.ts';
import { count, fetchCached } from './beacon.ts';

/** The network's constants, as its beacon nodes report them. */

const positive = count.pipe(z.number().min(1));
const spec = z.object({
  data: z
    .object({
      SLOTS_PER_EPOCH: positive,
      SECONDS_PER_SLOT: positive.optional(),
      SLOT_DURATION_MS: positive.optional(),
      EPOCHS_PER_SLASHINGS_VECTOR: positive,
      EPOCHS_PER_SYNC_COMMITTEE_PERIOD: positive,
      MIN_EPOCHS_TO_INACTIVITY_PENALTY: positive,
    })
    .transform((data) => ({
      slotsPerEpoch: data.SLOTS_PER_EPOCH,
      slotMs: data.SLOT_DURATION_MS ?? (data.SECONDS_PER_SLOT ?? 0) * 1_000,
      /** How long after its slashing a key can be withdrawn. */
      slashingEpochs: data.EPOCHS_PER_SLASHINGS_VECTOR,
      syncPeriodEpochs: data.EPOCHS_PER_SYNC_COMMITTEE_PERIOD,
      /** The inactivity leak begins when finality lags by more than this. */
      leakEpochs: data.MIN_EPOCHS_TO_INACTIVITY_PENALTY,
    }))
    .refine(({ slotMs }) => slotMs > 0, 'expected the duration of a slot'),
});
export type Spec = z.output<typeof spec>['data'];

export const fetchSpec = async (endpoint: Endpoint): Promise<Spec> =>
  (await fetchCached(endpoint, '/eth/v1/config/spec', spec)).data;
