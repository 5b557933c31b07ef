import type { ValidatorId } from '../../../core/safety/ids.ts';
import { durationMs } from '../../../core/safety/time.ts';
import {
  buildMonitoredStatus,
  isAwaitingFirstProbe,
  type MonitoredSnapshot,
} from '../../../core/view/monitored-status.ts';
import { readMonitoredSnapshots } from '../../../functions/queries/monitored.ts';
import { findStackWarning } from '../plan/monitored-changes.ts';
import type { Context } from '../context.ts';
import { diagnose, fail, ok, type Diagnosis, type Finding } from './finding.ts';

/** Checks that the watch can see the validators that are not enrolled. */

const readMs = durationMs(30_000);
const concurrency = 20;

const diagnoseMonitored = (snapshot: MonitoredSnapshot, stackWarning: string | null): Diagnosis => {
  const { health, healthWhy, duty } = buildMonitoredStatus(snapshot, null);
  const status = `baton status ${snapshot.validator}`;
  if (stackWarning !== null) return fail(stackWarning, 'baton upgrade');
  if (snapshot.readErrors.malformed !== null) return fail(healthWhy, 'baton apply validators.yaml');
  if (isAwaitingFirstProbe(snapshot)) return diagnose('unchecked', healthWhy, status);
  if (health === 'unknown') {
    return diagnose('unknown', healthWhy, 'See docs/runbooks/DutyHealthSilent.md.');
  }
  if (health === 'unobservable') return fail(duty?.details ?? healthWhy, 'Check the vantage URLs.');
  const reason = snapshot.prepared ? 'It is not enrolled' : 'It has no nodes';
  const seen = `Baton monitors it. ${reason}, so Baton cannot fail over. ${healthWhy}`;
  return health === 'healthy' || health === 'suspect' ? ok(seen) : diagnose('warn', seen, status);
};

export const checkMonitored = async (
  context: Context,
  validators: readonly ValidatorId[],
): Promise<{ findings: Finding[]; snapshots: MonitoredSnapshot[] }> => {
  const signal = context.clock.timeout(readMs);
  const snapshots = await readMonitoredSnapshots(context, { validators, concurrency }, signal);
  const stackWarning = await findStackWarning(context, snapshots);
  const findings = snapshots.map((snapshot) => ({
    check: 'monitoring',
    validator: snapshot.validator,
    node: null,
    ...diagnoseMonitored(snapshot, stackWarning),
  }));
  return { findings, snapshots };
};
