import { hasNodes } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { formatNext } from '../../../core/format.ts';
import { isPending, type MonitoredChange } from '../plan/monitored-changes.ts';
import type { Context } from '../context.ts';

const needsFences = (config: MonitoredChange['config']): boolean =>
  config !== undefined && hasNodes(config) && config.custody === 'release';

const results: Readonly<Record<MonitoredChange['kind'], string>> = {
  add: 'monitoring starts within a minute',
  change: 'configuration changed',
  unchanged: 'unchanged',
  kept: 'unchanged',
  protect: 'now protected by its nodes',
  prepare: 'prepared. It keeps signing with its own key, and nothing can move',
  unprepare: 'back to monitoring only. Its guards stay installed on their machines',
};

/**
 * Stores the validators that are not enrolled. Call it after the enrolments, so that a validator
 * that is being enrolled is watched throughout.
 * @returns the lines for the operator.
 */
export const writeMonitored = async (
  { records, clock }: Pick<Context, 'records' | 'clock'>,
  changes: readonly MonitoredChange[],
  { testsFences }: { readonly testsFences?: boolean },
): Promise<string[]> => {
  const pending = changes.filter(isPending);
  for (const { validator, config, storedHash: over } of pending) {
    if (!config) {
      await records.monitored.remove(validator);
    } else if (!(await records.monitored.write(config, { over, atMs: clock.epochMs() }))) {
      throw new BatonError(
        'PlanChanged',
        `${validator}: someone else changed the stored configuration in the meantime`,
        { fix: 'Review the current plan: baton plan validators.yaml' },
      );
    }
  }
  const added = pending
    .filter(({ kind }) => kind === 'add' || kind === 'prepare')
    .map(({ validator }) => validator);
  if (added.length > 0) await records.monitored.addToList(added);
  return pending.flatMap(({ validator, kind, config }) => [
    `${validator}: ${results[kind]}`,
    ...(kind === 'prepare' && !testsFences && needsFences(config)
      ? [formatNext(`baton fence-test ${validator}`)]
      : []),
  ]);
};
