import type { Notice } from '../approvals/notice.ts';
import { hashJson } from '../canonical.ts';
import type { ValidatorConfig } from '../config/config.ts';
import { formatDuration, formatList, pluralize } from '../format.ts';
import { formatUtc } from '../safety/time.ts';

/**
 * What an outage of the table has cost. Watch can store nothing during one, so no other record shows
 * that a validator was down.
 */

/** A shorter one costs less than a guard's restart. */
export const minTableOutageMs = 20_000;

export interface TableOutage {
  /** Watch's last round before it. */
  readonly fromMs: number;
  readonly untilMs: number;
}

export interface OutageCost {
  readonly config: ValidatorConfig;
  /** The blocks without its vote, or null if they were not counted. */
  readonly missed: number | null;
}

/** Only under the policy `hold` does a holder sign on without the table, whatever happens. */
export const dependsOnTable = ({ custody, policy }: ValidatorConfig): boolean =>
  custody === 'gate' || policy.onControlPlaneLoss !== 'hold';

const describeSetUp = ({ custody, policy }: ValidatorConfig): string =>
  custody === 'gate' ? 'active-active' : `policy ${policy.onControlPlaneLoss}`;

const describeUncounted = (configs: readonly ValidatorConfig[], duration: string): string[] =>
  [...Map.groupBy(configs, describeSetUp)].map(([setUp, group]) => {
    const names = formatList(group.map(({ id }) => id));
    const unless = setUp === 'policy ask' ? ', unless every other guard promised to wait' : '';
    return `${names} (${setUp}): no signature for as long as the nodes could not reach the table either, which is up to ${duration}${unless}.`;
  });

/** @returns null if it has cost nothing. */
export const buildTableOutageNotice = (
  { fromMs, untilMs }: TableOutage,
  costs: readonly OutageCost[],
): (Notice & { readonly page: string }) | null => {
  const affected = costs.filter(({ missed }) => missed !== 0);
  if (affected.length === 0) return null;
  const duration = formatDuration(untilMs - fromMs);
  const uncounted = affected.filter(({ missed }) => missed === null).map(({ config }) => config);
  return {
    kind: 'trouble',
    severity: 'warning',
    page: hashJson(['table-outage', fromMs]).slice(0, 32),
    subject: `Baton: DynamoDB was out of reach for ${duration}`,
    message: [
      `Baton could not reach its table for ${duration}, from ${formatUtc(fromMs)} to ${formatUtc(untilMs)}.`,
      ...affected.flatMap(({ config, missed }) =>
        missed === null
          ? []
          : `${config.id} (${describeSetUp(config)}) missed ${pluralize(missed, 'block')}.`,
      ),
      ...describeUncounted(uncounted, duration),
      'They resume by themselves, and Baton pages for any that does not.',
      'Next: baton status',
    ].join('\n'),
    runbook: 'WatcherSilent',
  };
};
