import { buildFailoverView } from '../console/failover-view.ts';
import { buildFleetView } from '../console/fleet-view.ts';
import type { PageView } from '../console/page.ts';
import { buildMonitoredView, buildValidatorView } from '../console/validator-view.ts';
import type { FleetFilter } from '../../core/view/failover.ts';
import { BatonError } from '../../core/errors.ts';
import { parseValidatorFromExecution } from '../../core/failover/execution-names.ts';
import type { ExecutionName, ValidatorId } from '../../core/safety/ids.ts';
import { readDrainViews } from '../queries/drain-views.ts';
import { listMonitored, readMonitoredSnapshots } from '../queries/monitored.ts';
import { readSnapshot, readSnapshots, readWatchers } from '../queries/snapshot.ts';
import type { Deps } from '../middleware/deps.ts';
import { maxConcurrentValidators, type SurveyDeps } from '../survey/survey-read.ts';

/**
 * Reads the data for a console page, for both the Lambda function and the drill's page. Read-only.
 */

export type ConsoleDeps = SurveyDeps | 'executions' | 'settings' | 'watchShards' | 'tableCheck';

export type PageRequest =
  | { readonly page: 'fleet'; readonly filter: FleetFilter }
  | { readonly page: 'validator'; readonly validator: ValidatorId }
  | { readonly page: 'failover'; readonly execution: ExecutionName };

/** @throws BatonError ValidatorUnknown, LeaseUnreachable, LeaseInvalid or WorkflowFailed. */
export const readPage = async (
  deps: Pick<Deps, ConsoleDeps>,
  request: PageRequest,
  signal: AbortSignal,
): Promise<PageView> => {
  const { clock, records, executions, settings } = deps;
  const fleet = await records.readFleet(signal);
  if (request.page === 'failover') {
    const execution = await executions.find(request.execution, signal);
    const events = execution ? await executions.history(request.execution, signal) : [];
    const validator = fleet.find((id) => id === parseValidatorFromExecution(request.execution));
    const snapshot = validator ? await readSnapshot(deps, validator, signal) : null;
    return {
      page: 'failover',
      view: buildFailoverView(request.execution, execution, events, clock.epochMs(), snapshot),
    };
  }
  const readMonitored = (validators: readonly ValidatorId[]) =>
    readMonitoredSnapshots(deps, { validators, concurrency: maxConcurrentValidators }, signal);
  if (request.page === 'fleet') {
    const snapshots = await readSnapshots(
      deps,
      { validators: fleet, concurrency: maxConcurrentValidators },
      signal,
    );
    const monitored = await readMonitored(await listMonitored(deps, fleet, signal));
    const { all, watchAlive, silentWatchers } = snapshots;
    const view = buildFleetView(
      all,
      {
        watchAlive,
        silentWatchers,
        drains: await readDrainViews(deps, { ...snapshots, monitored }, signal),
        atMs: clock.epochMs(),
        dryRun: settings.dryRun,
      },
      monitored,
    );
    return { page: 'fleet', view, filter: request.filter };
  }
  const { validator } = request;
  if (!fleet.includes(validator)) {
    const listed = await listMonitored(deps, fleet, signal);
    const [monitored] = await readMonitored(listed.filter((id) => id === validator));
    if (monitored) {
      const { watchAlive } = await readWatchers(deps, signal);
      return { page: 'validator', view: buildMonitoredView(monitored, watchAlive) };
    }
    throw new BatonError('ValidatorUnknown', `no validator ${validator} is configured`, {
      fix: 'baton status',
    });
  }
  const snapshot = await readSnapshot(deps, validator, signal);
  return {
    page: 'validator',
    view: buildValidatorView(snapshot, {
      atMs: clock.epochMs(),
      dryRun: settings.dryRun,
    }),
  };
};

/** The error page. It omits the details of an unexpected error, which may be sensitive. */
export const toErrorPage = (error: unknown, atMs: number): PageView => {
  const isKnown = error instanceof BatonError;
  return {
    page: 'trouble',
    view: {
      atMs,
      code: isKnown ? error.code : 'Unexpected',
      message: isKnown
        ? error.message
        : "An unexpected error occurred. The function's log has the details.",
      next: isKnown ? error.fix : 'baton status',
    },
  };
};
