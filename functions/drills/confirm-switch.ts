import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { formatConfirmCommand, getServerId, type ProviderPower } from '../../core/config/power.ts';
import { BatonError } from '../../core/errors.ts';
import { orderTimesMs, type PowerOrder } from '../../core/failover/fencing/power-order.ts';
import { findBootId } from '../../core/fleet/fence-test.ts';
import { maxReportIntervalMs } from '../../core/guard/pace.ts';
import type { Term } from '../../core/safety/ids.ts';
import type { PowerRequest } from '../../core/safety/power-proof.ts';
import { getHeartbeat } from '../../core/safety/provider-proof.ts';
import { durationMs, elapsedMs } from '../../core/safety/time.ts';
import { createAnnouncer, updateOrders } from '../failover/record-order.ts';
import type { Deps } from '../middleware/deps.ts';
import { requireTestCut, type TestCut } from '../queries/test-cut.ts';
import { inspectNode } from './inspect-node.ts';

/**
 * Confirms a provider's switch with one real cut of a standby. Its guard must be silent while the
 * provider shows "off", and return from a new boot once it shows "on". That tests Baton's reading of
 * the provider's documentation, and that the configured server is this node.
 */

interface Trial extends TestCut {
  readonly deps: Pick<
    Deps,
    'clock' | 'randomHex' | 'records' | 'lease' | 'inspectCommand' | 'remotePower'
  >;
  readonly request: PowerRequest<ProviderPower>;
  readonly signal: AbortSignal;
  readonly remainingMs: () => number;
}

const pollMs = durationMs(2_000);
/** Any live guard reports within this time. */
const reportMs = maxReportIntervalMs + 5_000;
/** Baton reuses a provider's response for up to this long. */
const maxReadAgeMs = 10_000;
/** The function's last seconds are for storing the results. */
const reserveMs = 30_000;

const notConfirmed = ({ config, node }: TestCut, reason: string): BatonError =>
  new BatonError('PowerFailed', `the test of the switch of ${node.name} failed: ${reason}`, {
    fix: formatConfirmCommand(config.id, node.name),
  });

/** @returns false if the time ran out. */
const waitUntil = async (
  { deps: { clock }, signal, remainingMs }: Trial,
  limitMs: number,
  isDone: () => Promise<boolean>,
): Promise<boolean> => {
  const startedMs = clock.monotonicMs();
  while (!(await isDone())) {
    if (elapsedMs(startedMs, clock.monotonicMs()) >= limitMs) return false;
    if (remainingMs() <= reserveMs) return false;
    await clock.sleep(pollMs, signal);
  }
  return true;
};

const readHeartbeat = async ({
  deps,
  config,
  node,
  signal,
}: Trial): Promise<string | undefined> => {
  const report = await deps.records.readReport(config.id, node.id, signal);
  return report && getHeartbeat(report);
};

/** Whether the guard reports between now and the limit. */
const seesReport = async (trial: Trial, limitMs: number): Promise<boolean> => {
  const before = await readHeartbeat(trial);
  return waitUntil(trial, limitMs, async () => (await readHeartbeat(trial)) !== before);
};

/** An alert guard reports every 2 s, which exposes an "off" that comes only a little early. */
const wakeGuard = async ({ deps, lease, signal }: Trial): Promise<void> => {
  if (lease) await deps.lease.sendWakeSignal(lease.validator, deps.randomHex(8), signal);
};

const readBootId = async ({ deps, config, node, signal }: Trial): Promise<string | null> => {
  const { result, nonce } = await inspectNode(deps, config, node.id, signal);
  return result.outcome === 'done' ? findBootId(result.output, nonce) : null;
};

/** @returns the id of the current boot. */
const requireAlive = async (trial: Trial): Promise<string> => {
  const refuse = (reason: string): BatonError => notConfirmed(trial, `nothing was cut. ${reason}`);
  const test = await trial.deps.remotePower.provider.test(trial.request, trial.signal);
  if (!test.works) throw refuse(test.how);
  const bootId = await readBootId(trial);
  if (bootId === null) {
    throw refuse(
      'The SSM document inspect returned no boot id. Check its agent, and in another account deploy the current reach.yaml',
    );
  }
  await wakeGuard(trial);
  if (!(await seesReport(trial, reportMs))) throw refuse('Its guard does not report');
  return bootId;
};

const orderOff = async (trial: Trial): Promise<void> => {
  const { deps, request, signal } = trial;
  // The key may have moved here meanwhile.
  const confirm = (): Promise<TestCut> => requireTestCut(deps, request, signal);
  const announce = createAnnouncer(deps, { ...trial, purpose: 'test', confirm }, signal);
  const isOrdered = await waitUntil(trial, reportMs, () =>
    deps.remotePower.provider.off(request, signal, undefined, announce),
  );
  if (!isOrdered) throw notConfirmed(trial, 'an earlier order is still under way');
};

/** @returns what went wrong, or null. */
const observeCut = async (trial: Trial): Promise<string | null> => {
  const { deps, request, power, signal } = trial;
  const server = getServerId(power);
  const limitMs = orderTimesMs[power.kind];
  const isOff = await waitUntil(trial, limitMs, async () => {
    await wakeGuard(trial);
    const reading = await deps.remotePower.provider.state(request, signal);
    return reading.kind === 'provider' && reading.state === 'off';
  });
  if (!isOff)
    return `${server} was not shown as off within ${limitMs / 1_000} s, and may still go off`;
  return (await seesReport(trial, reportMs))
    ? `its guard reported while ${server} was shown as off. Check that this is the node's server`
    : null;
};

/** @returns `late` if the provider still showed "off" after the guard had returned. */
const powerOn = async (trial: Trial): Promise<'on' | 'late' | 'off'> => {
  const { deps, node, request, signal } = trial;
  const announce = createAnnouncer(deps, { ...trial, purpose: 'start' }, signal);
  const heartbeats = new Set<string>();
  let returnedMs = Infinity;
  let shownOffMs = -Infinity;
  const isOn = await waitUntil(trial, Infinity, async () => {
    const heartbeat = await readHeartbeat(trial).catch(logAndReturn('Reading the report', null));
    const nowMs = deps.clock.monotonicMs();
    if (heartbeat && heartbeats.add(heartbeat).size > 1) returnedMs = Math.min(returnedMs, nowMs);
    const result = await deps.remotePower.provider
      .on(request, signal, announce)
      .catch(logAndReturn(`Powering ${node.name} on`, null));
    if (result === 'starting') shownOffMs = nowMs;
    return result === 'running';
  });
  if (!isOn) return 'off';
  return shownOffMs - returnedMs > maxReadAgeMs ? 'late' : 'on';
};

/** @returns what went wrong, or null. */
const observeReturn = async (trial: Trial, oldBootId: string): Promise<string | null> => {
  if (!(await seesReport(trial, Infinity))) return 'its guard did not return in time';
  let bootId: string | null = null;
  const hasResponded = await waitUntil(trial, Infinity, async () => {
    bootId = await readBootId(trial).catch(logAndReturn('Reading the boot id', null));
    return bootId !== null;
  });
  if (!hasResponded) return 'its SSM agent did not return in time';
  return bootId === oldBootId ? 'it returned without a new boot, so it kept its memory' : null;
};

/** @throws BatonError unless the switch is now confirmed. */
export const confirmSwitch = async (
  deps: Trial['deps'],
  cut: TestCut & { readonly by: string },
  signal: AbortSignal,
  remainingMs: () => number,
): Promise<void> => {
  const { config, node, power, by } = cut;
  // It names no guards, so its order counts for no fence.
  const request = { validator: config.id, node: node.id, term: 1 as Term, power };
  const trial = { ...cut, deps, request, signal, remainingMs };
  const record = (isConfirmed: boolean): Promise<void> =>
    deps.records.servers.writeConfirmation(
      node.id,
      power,
      { isConfirmed, by, atMs: deps.clock.epochMs() },
      signal,
    );

  const bootId = await requireAlive(trial);
  await orderOff(trial);
  // Whatever fails from here on, the server must be powered on again.
  const cutFailure = await record(false)
    .then(() => observeCut(trial))
    .catch((error: unknown) => (error as Error).message);
  const start = await powerOn(trial);
  if (start === 'off') {
    const stillOff = `${getServerId(power)} may still be off: start it in the provider's console`;
    throw notConfirmed(trial, cutFailure === null ? stillOff : `${cutFailure}; ${stillOff}`);
  }
  const lag = `its guard returned before ${getServerId(power)} was shown as on, so the provider's state is too old to prove anything`;
  const failure = cutFailure ?? (start === 'late' ? lag : await observeReturn(trial, bootId));
  if (failure !== null) throw notConfirmed(trial, failure);
  const change = (order: PowerOrder): PowerOrder =>
    order.purpose === 'fence' ? order : { ...order, status: 'closed' };
  await updateOrders(deps, { users: cut.users, observedMs: deps.clock.epochMs(), change }, signal);
  await record(true);
};
