import type { Send } from '../../../adapters/os/http-client.ts';
import { createConnect } from '../../../chains/shared/rpc/connect.ts';
import { createChains, type Chains } from '../../../chains/queries/index.ts';
import { registry } from '../../../chains/registries/chains.ts';
import type { MonitoredConfig } from '../../../core/config/config.ts';
import { parseValidatorsFile } from '../../../core/config/validators-file.ts';
import { healthRecord, type HealthRecord } from '../../../core/health/record.ts';
import { dayMs, epochMs, monotonicMs, type Clock } from '../../../core/safety/time.ts';
import {
  checkMissStreaks,
  hasEarlyWarning,
} from '../../../functions/watch/duty-health/early-warning.ts';
import type { PlannedAlert } from '../../../core/alerts/health-alerts.ts';
import { HealthMonitor } from '../../../functions/watch/duty-health/health-monitor.ts';
import { Sfc32 } from '../../support/sfc32.ts';
import { createFlakyVantage } from './flaky-vantage.ts';
import { dayStartMs, type ScriptedFault, type SimulatedNetwork } from './network.ts';
import { scoreDay, type DayScore, type Raised, type SentAlert } from './score.ts';

/**
 * Runs the real probes, monitors and alerts against a simulated network for a day of virtual time.
 * The endpoints are flaky, the alert destination sometimes refuses, and the watcher restarts.
 */

const minuteMs = 60_000;
const hourMs = 60 * minuteMs;
const roundMs = 5_000;
const vantageNames = ['east', 'west'];
const blackoutMs = 25 * minuteMs;

export interface DayResult extends DayScore {
  readonly alerts: readonly SentAlert[];
  readonly restarts: number;
  readonly requests: number;
  readonly bytes: number;
  /** The largest stored record, as JSON. */
  readonly maxRecordBytes: number;
}

/** Every 37 minutes, and in one hour of four each minute, as the Watch function does. */
const isRestartDue = (atMs: number): boolean =>
  atMs % (Math.floor(atMs / hourMs) % 4 === 1 ? minuteMs : 37 * minuteMs) === 0;

/** Both vantages are unreachable, at the first time when no other fault has to be detected. */
const planBlackout = (faults: readonly ScriptedFault[]): ScriptedFault => {
  const overlaps = (atMs: number, { fromMs, untilMs, expected }: ScriptedFault): boolean =>
    atMs + blackoutMs + 10 * minuteMs > fromMs &&
    atMs < Math.max(untilMs ?? 0, fromMs + Math.max(0, ...Object.values(expected)));
  let fromMs = 20 * minuteMs;
  while (faults.some((fault) => overlaps(fromMs, fault))) fromMs += 5 * minuteMs;
  return {
    name: 'both vantages are unreachable',
    validator: null,
    fromMs,
    untilMs: fromMs + blackoutMs,
    expected: { Unobservable: 7 * minuteMs },
  };
};

const buildFleet = ({ validators }: SimulatedNetwork): readonly MonitoredConfig[] => {
  const vantages = vantageNames.map((name) => ({ name, url: `http://${name}.invalid` }));
  const file = { version: 1, validators: validators.map((entry) => ({ ...entry, vantages })) };
  return parseValidatorsFile(file, registry).monitored ?? [];
};

const listNotified = ({ conditions }: HealthRecord): Raised['type'][] =>
  conditions.filter(({ notified }) => notified).map(({ type }) => type);

export const runDay = async (
  network: SimulatedNetwork,
  { lengthMs = dayMs, seed = 1 }: { readonly lengthMs?: number; readonly seed?: number } = {},
): Promise<DayResult> => {
  const fleet = buildFleet(network);
  const blackout = planBlackout(network.faults);
  const generator = new Sfc32({ a: seed, b: 0x9e3779b9, c: 0x243f6a88, turns: 15 });
  const random = (): number => generator.bits() / 2 ** 32;
  const { signal } = new AbortController();
  const totals = { restarts: 0, requests: 0, bytes: 0, maxRecordBytes: 0 };
  const alerts: SentAlert[] = [];
  const raised: Raised[] = [];
  const saved = new Map<string, string>();
  let atMs = 0;

  const clock: Clock = {
    epochMs: () => epochMs(dayStartMs + atMs),
    monotonicMs: () => monotonicMs(atMs),
    sleep: async () => undefined,
    timeout: () => signal,
  };
  const counted: SimulatedNetwork = {
    ...network,
    respond: (request, timeMs) => {
      const response = network.respond(request, timeMs);
      totals.requests += 1;
      totals.bytes += response.text.length;
      return response;
    },
  };
  const isOffline = (): boolean => atMs >= blackout.fromMs && atMs < blackout.fromMs + blackoutMs;
  const senders = new Map(
    vantageNames.map((name, index) => [
      `${name}.invalid`,
      createFlakyVantage({ network: counted, index, getElapsedMs: () => atMs, random, isOffline }),
    ]),
  );
  const route: Send = (request) => (senders.get(request.url.hostname) as Send)(request, signal);
  const resolveSecret = (): never => {
    throw new Error('the simulated vantages need no secret');
  };
  const deliver = async ({ notice, type, validators, update }: PlannedAlert): Promise<boolean> => {
    if (notice && random() < 0.1) return false;
    if (notice) alerts.push({ atMs, notice, type });
    for (const { config, record } of monitor.list()) {
      if (!validators.includes(config.id)) continue;
      const before = listNotified(record);
      const added = listNotified(update(record)).filter((entry) => !before.includes(entry));
      raised.push(...added.map((entry) => ({ atMs, type: entry, validator: config.id })));
    }
    return true;
  };
  const connect = (): Chains => createChains(createConnect({ clock, resolveSecret, send: route }));
  let chains = connect();
  const start = (): HealthMonitor =>
    new HealthMonitor({
      clock,
      chains,
      notify: { send: async () => false },
      deliver,
      load: async (id) => {
        const text = saved.get(id);
        return text === undefined ? undefined : healthRecord.parse(JSON.parse(text));
      },
    });

  let monitor = start();
  let earlyMs = fleet.some(hasEarlyWarning) ? 0 : Infinity;
  for (let roundAtMs = 0; roundAtMs < lengthMs; roundAtMs += roundMs) {
    atMs = roundAtMs;
    if (isRestartDue(atMs)) {
      for (const { config, record } of monitor.list()) {
        const text = JSON.stringify(record);
        saved.set(config.id, text);
        totals.maxRecordBytes = Math.max(totals.maxRecordBytes, text.length);
      }
      chains = connect();
      monitor = start();
      totals.restarts += 1;
    }
    await monitor.round(fleet, signal);
    await monitor.sendAlerts(signal);
    while (earlyMs < roundAtMs + roundMs) {
      atMs = earlyMs;
      const { hasWarned, nextInMs } = await checkMissStreaks(
        { clock, chains, monitor },
        fleet,
        signal,
      );
      if (hasWarned) await monitor.sendAlerts(signal);
      earlyMs += nextInMs;
    }
  }
  return {
    ...scoreDay([...network.faults, blackout], { alerts, raised }, lengthMs),
    ...totals,
    alerts,
  };
};
