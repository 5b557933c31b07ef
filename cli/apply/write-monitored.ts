import { BatonError } from '../../core/errors.ts';
import { isPending, type MonitoredChange } from '../plan/monitored-changes.ts';
import type { Context } from '../shared/context.ts';

const results: Readonly<Record<MonitoredChange['kind'], string>> = {
  add: 'monitored from the next minute on',
  change: 'configuration changed',
  unchanged: 'unchanged',
  kept: 'unchanged',
  protect: 'now protected by its nodes',
};

/**
 * Stores the validators without nodes. Call it after the enrolments, so that a validator that gains
 * nodes is watched throughout.
 * @returns the lines for the operator.
 */
export const writeMonitored = async (
  { records, clock }: Pick<Context, 'records' | 'clock'>,
  changes: readonly MonitoredChange[],
): Promise<string[]> => {
  const pending = changes.filter(isPending);
  for (const { validator, config, storedHash: over } of pending) {
    if (!config) {
      await records.monitored.remove(validator);
    } else if (!(await records.monitored.write(config, { over, atMs: clock.epochMs() }))) {
      throw new BatonError(
        'PlanChanged',
        `${validator}: somebody wrote another configuration in the meantime`,
        { fix: 'Read what the file would change now: baton plan validators.yaml' },
      );
    }
  }
  const added = pending.filter(({ kind }) => kind === 'add').map(({ validator }) => validator);
  if (added.length > 0) await records.monitored.addToList(added);
  return pending.map(({ validator, kind }) => `${validator}: ${results[kind]}`);
};
