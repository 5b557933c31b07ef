/** Why Baton is worse than no Baton in an event of `--driver`. The first match counts. */

interface Reason {
  readonly drivers: RegExp;
  readonly events: RegExp;
  readonly text: string;
}

export const reasons: readonly Reason[] = [];

export const findReason = (job: { driver: string; event: { id: string } }): Reason | undefined =>
  reasons.find(({ drivers, events }) => drivers.test(job.driver) && events.test(job.event.id));
