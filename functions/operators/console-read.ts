import { failoverView } from '../console/failover-view.ts';
import { fleetView } from '../console/fleet-view.ts';
import type { PageView } from '../console/page.ts';
import { validatorView } from '../console/validator-view.ts';
import type { FleetFilter } from '../../core/view/failover.ts';
import { BatonError } from '../../core/errors.ts';
import { validatorOf } from '../../core/failover/execution-names.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import { statusOf } from '../../core/view/status.ts';
import { readSnapshot, readSnapshots } from '../queries/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { mostAtOnce, type SurveyNeeds } from '../watch/survey-read.ts';

/**
 * What the console shows, as it is read: by its function in the cloud, and by the page of a drill.
 * Writes nothing.
 */

export type ConsoleNeeds = SurveyNeeds | 'executions' | 'settings' | 'watchShards' | 'tableCheck';

export type WantedPage =
  | { readonly page: 'fleet'; readonly asked: FleetFilter }
  | { readonly page: 'validator'; readonly validator: ValidatorId }
  | { readonly page: 'failover'; readonly execution: ExecutionName };

/** @throws BatonError ValidatorUnknown, LeaseUnreachable, LeaseInvalid or WorkflowFailed. */
export const readPage = async (
  deps: Pick<Deps, ConsoleNeeds>,
  wanted: WantedPage,
  signal: AbortSignal,
): Promise<PageView> => {
  const { clock, records, executions, settings } = deps;
  const fleet = await records.readFleet(signal);
  if (wanted.page === 'failover') {
    const found = await executions.find(wanted.execution, signal);
    const events = found ? await executions.history(wanted.execution, signal) : [];
    const validator = fleet.find((one) => one === validatorOf(wanted.execution));
    const now = validator ? statusOf(await readSnapshot(deps, validator, signal)) : null;
    return {
      page: 'failover',
      view: failoverView(wanted.execution, found, events, clock.epochMs(), now),
    };
  }
  if (wanted.page === 'fleet') {
    const { all, watchAlive, silentWatchers } = await readSnapshots(
      deps,
      { validators: fleet, atOnce: mostAtOnce },
      signal,
    );
    const view = fleetView(all, {
      watchAlive,
      silentWatchers,
      atMs: clock.epochMs(),
      dryRun: settings.dryRun,
    });
    return { page: 'fleet', view, asked: wanted.asked };
  }
  const { validator } = wanted;
  if (!fleet.includes(validator)) {
    throw new BatonError('ValidatorUnknown', `no validator ${validator} is configured`, {
      fix: 'baton status',
    });
  }
  const seen = await readSnapshot(deps, validator, signal);
  return {
    page: 'validator',
    view: validatorView(seen, {
      atMs: clock.epochMs(),
      dryRun: settings.dryRun,
    }),
  };
};

/** Why there is no page, without what an unexpected failure may hold. */
export const troubleOf = (error: unknown, atMs: number): PageView => {
  const known = error instanceof BatonError;
  return {
    page: 'trouble',
    view: {
      atMs,
      code: known ? error.code : 'Unexpected',
      message: known ? error.message : 'An unexpected failure; the log of the function has it.',
      next: known ? error.fix : 'baton status',
    },
  };
};
