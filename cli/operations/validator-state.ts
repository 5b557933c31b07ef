import { logAndReturn } from '../../adapters/os/failure-log.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { AssessInput } from '../../core/failover/assess/assess-input.ts';
import { getActivePause, type Pause } from '../../core/failover/limits/pause.ts';
import { estimateHead } from '../../core/failover/readiness/standby.ts';
import { acceptsEvidence } from '../../core/safety/proofs.ts';
import { durationMs } from '../../core/safety/time.ts';
import { homeVantage } from '../../core/watch/shard.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import { readFreeze } from '../../functions/queries/breaker.ts';
import { readPlacement } from '../../functions/queries/placement.ts';
import { findQuarantined } from '../../functions/queries/quarantine.ts';
import {
  readReports,
  idleReportTimeoutMs,
  waitForNewReports,
} from '../../functions/queries/reports.ts';
import { inspectTableIdentity } from '../../functions/queries/table-identity.ts';
import { readVerdict } from '../../functions/queries/reading.ts';
import { isClaimActive, requireConfig } from '../../functions/queries/validator.ts';
import { parseValidator, type Context } from './context.ts';

const readMs = durationMs(idleReportTimeoutMs + 10_000);

export type AssessState = Omit<AssessInput, 'request' | 'verdict'>;

/**
 * Reads what Assess would read, except the chain: often only the functions can reach the vantages.
 */
export const readAssessState = async (
  context: Context,
  { config, hash }: { config: ValidatorConfig; hash: string },
): Promise<{ state: AssessState & { readonly paused: Pause | null }; verdict: VerdictState }> => {
  const { records, clock } = context;
  const signal = clock.timeout(readMs);
  const nodes = config.nodes.map(({ id }) => id);
  const before = await readReports(context, config.id, nodes, signal);
  const [frozen, lease, pause, history, attempts, verdict, outage, observed] = await Promise.all([
    readFreeze(context, signal),
    context.lease.read(config.id, signal),
    records.readPause(config.id, signal),
    records.readHistory(config.id, signal),
    records.journal.readAttempts(config.id, signal),
    readVerdict(context, config.id, signal),
    records.journal
      .readOutage(config.id, homeVantage, signal)
      .catch(logAndReturn('Reading the outage', undefined)),
    waitForNewReports(
      context,
      { validator: config.id, nodes, watched: nodes, before, withinMs: idleReportTimeoutMs },
      signal,
    ),
  ]);
  return {
    verdict,
    state: {
      config,
      configHash: hash,
      lease,
      reports: observed.reports,
      silent: observed.silent,
      quarantined: await findQuarantined(context, config.id, nodes, signal),
      ...(await readPlacement(context, config, lease, signal)),
      head: estimateHead({ config, lease, reports: before, silent: observed.silent }, outage),
      obstacle: null,
      window: null,
      paused: getActivePause(pause, clock.epochMs()) ?? null,
      frozen,
      history,
      attempts,
      here:
        lease && config.custody === 'release'
          ? await inspectTableIdentity(
              context,
              { config, lease, relinquishes: acceptsEvidence(config.policy, 'relinquished') },
              signal,
            )
          : null,
      nowMs: clock.epochMs(),
      claimRunning:
        lease !== undefined &&
        lease.phase !== 'HELD' &&
        (await isClaimActive(context, lease, signal)),
      dryRun: false,
      approvalAlways: false,
    },
  };
};

export const loadAssessState = async (
  context: Context,
  name: string,
): ReturnType<typeof readAssessState> =>
  readAssessState(context, await requireConfig(context, parseValidator(name)));
