import type { OnCall } from '../../safety/sim/cloud/clients.ts';
import { startSurvey } from '../../safety/sim/paging/channels.ts';
import { startUnanswered } from '../../safety/sim/paging/incidents.ts';
import { advance } from '../../safety/sim/unattended.ts';
import { amber } from '../../support/core.ts';

/** A whole outage passes while SNS is down, so each function leaves its messages to Survey. */
export const recordDeferredCalls = async (onCall: OnCall): Promise<void> => {
  const world = await startUnanswered({ onCall });
  startSurvey(world);
  world.takeAway('sns', 170_000, 'errors');
  world.machine(amber).killNode(70_000);
  await advance(world, 190_000);
  world.scheduler.end();
};
