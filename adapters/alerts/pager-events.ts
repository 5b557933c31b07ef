import { outageStages } from '../../core/watch/outage.ts';
import { isMoveReport, type Alert } from './alert.ts';

/**
 * PagerDuty and Opsgenie merge an event into the open alert with its key: they notify nobody, and
 * keep that alert's title and priority. Each stage of an incident therefore has a key of its own,
 * and closes the earlier ones.
 */

/** An outage may skip this many stages. */
const maxEarlierStages = outageStages.failing;

/** The new stage is first, so that a failure never leaves the pager without an open alert. */
export const listPagerEvents = (alert: Alert): Alert[] => {
  const { key, stage = 0, over } = alert;
  const length = Math.min(stage, maxEarlierStages) + 1;
  const possible = Array.from({ length }, (_, back) => stage - back);
  const atStage = (own: number): Alert => ({
    ...alert,
    kind: isMoveReport(alert) ? 'trouble' : alert.kind,
    key: own === 0 ? key : `${key}:${own}`,
  });
  if (over) return (alert.closes ?? possible).map(atStage);
  const continued = {
    kind: 'trouble',
    over: true,
    text: `Continued as: ${alert.subject}`,
  } as const;
  const earlier = (alert.closes ?? possible).filter((other) => other < stage);
  return [atStage(stage), ...earlier.map((other) => ({ ...atStage(other), ...continued }))];
};
