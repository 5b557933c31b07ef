import { z } from 'zod';
import { validatorId } from '../../../core/safety/ids.ts';

const usd = z.number().min(0);

const lines = z.array(z.strictObject({ what: z.string(), usd }));

const total = z.object({ usd, withFreeTiersUsd: usd });

/** All in US dollars a month. */
export const costJson = z.object({
  prices: z.object({ date: z.string(), region: z.string() }),
  /** The stack parameters that the lines and `usd` assume. */
  parameters: z.record(z.string(), z.string()),
  /** If false, the estimate is that of the largest stack, and thus too low. */
  fitsOneStack: z.boolean(),
  /** For each value of the parameter Monitoring. */
  totals: z.object({ essential: total, full: total }),
  stack: lines,
  validators: z.array(
    z.object({
      validator: validatorId,
      custody: z.enum(['release', 'gate']),
      nodes: z.number().int().min(1),
      lines,
      usd,
    }),
  ),
  /** The validators without nodes, if there are any. */
  monitored: z.array(z.object({ validator: validatorId, lines, usd })).optional(),
  usd,
  perValidatorUsd: usd,
  /** The cost of three small machines, for comparison. */
  quorumUsd: usd,
});
