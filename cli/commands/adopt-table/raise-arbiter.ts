import { getDutyNumbering } from '../../../chains/registries/chains.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { forEachLane, raiseLane } from '../../operations/arbiter-lanes.ts';
import type { Context } from '../../operations/context.ts';

type RaiseContext = Pick<Context, 'arbiter' | 'chains' | 'clock'>;

/**
 * Raises a restored arbiter above every duty that was signed through the previous table. Call it
 * only once no member can sign there any more.
 * @throws BatonError WatermarkUnknown or LeaseUnreachable.
 */
export const raiseArbiter = async (
  context: RaiseContext,
  config: ValidatorConfig,
  reports: readonly (NodeReport | undefined)[],
): Promise<Watermark> => {
  const { watermarkMargin: margin, maxLag } = config.policy;
  const { watermark: floor } = chooseStartingWatermark({
    duty: getDutyNumbering(config),
    head: await context.chains.getHead(config, context.clock.timeout(getQueryMs(config))),
    margin,
    nodes: { heights: reports.map((report) => report?.height), maxLag },
  });
  if (floor === null) {
    throw new BatonError(
      'WatermarkUnknown',
      `${config.id}: too few vantages show the current head, so Baton cannot tell which duties the restored arbiter has missed`,
      { field: 'vantages', fix: 'Check the vantage URLs, then run it again.' },
    );
  }
  await forEachLane(config, ({ lane, part }) =>
    raiseLane(context, config, { lane, floor: part(floor) }),
  );
  return floor;
};
