import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { planResend } from '../../../functions/failover/resend.ts';
import { keptDays } from '../../../functions/prune/prune-items.ts';
import type { OnCall } from '../../safety/sim/cloud/clients.ts';
import { AgedWorld } from '../../support/aws/aged-world.ts';
import { makeReport } from '../../support/core.ts';
import { never } from '../../support/deps.ts';

/** The calls that come only after hours or months: those of Prune, and of Rejoin for a lost node. */
export const recordAgedCalls = async (onCall: OnCall): Promise<void> => {
  const world = new AgedWorld();
  world.onCall = onCall;
  await world.move(2);
  await world.move(3);
  await world.keepDrain(3);
  await world.pruneAfter(0);
  await world.pruneAfter(keptDays);

  const table = world.table.connect(({ action, input }, serve) => {
    onCall({ actor: 'Rejoin', arn: 'Rejoin', service: 'dynamo', action, input });
    return serve();
  });
  const deps = { clock: world.clock, records: createRecords(table) };
  await planResend(deps, { report: makeReport(), sinceMs: 0 }, never);
};
