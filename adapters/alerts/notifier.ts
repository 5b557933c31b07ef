import { getNoticeAttributes, type Notice } from '../../core/approvals/notice.ts';
import { hashJson } from '../../core/canonical.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';
import { createAgents } from '../os/http-client.ts';
import type { Environment } from '../os/proxy.ts';
import { toAlert, type Alert } from './alert.ts';
import { takeBatch } from './batch.ts';
import { pingHeartbeat } from './heartbeat.ts';
import {
  bindDestination,
  isWanted,
  publicHosts,
  type Destination,
  type Hosts,
  type RelaySettings,
} from './index.ts';
import { sendTo, type SendDeps, type SendOutcome } from './send.ts';

/** Delivers notices straight to their destinations, for `baton watch`. */

const retryMs = 60_000;
const heartbeatMs = 60_000;
/** How long a destination that is down is still offered an alert that another one has accepted. */
const maxRetryAgeMs = 3_600_000;
/** Limits a burst's connections to a pager, which has no rate limit that matters here. */
const maxParallel = 4;

/** The alerts that wait for one destination. */
class Lane {
  readonly destination: Destination;
  readonly #deps: SendDeps;
  readonly #waiting = new Map<Alert, (outcome: SendOutcome) => void>();
  /** Alerts with these keys wait, so that a resolution cannot overtake its alert. */
  readonly #sending = new Set<string>();
  #workers = 0;
  #sentMs: MonotonicMs | undefined;

  constructor(destination: Destination, deps: SendDeps) {
    this.destination = destination;
    this.#deps = deps;
  }

  send(alert: Alert, signal: AbortSignal): Promise<SendOutcome> {
    return new Promise((resolve) => {
      this.#waiting.set(alert, resolve);
      const { intervalMs } = bindDestination(this.destination);
      if (this.#workers < (intervalMs ? 1 : maxParallel)) void this.#work(intervalMs, signal);
    });
  }

  async #work(intervalMs: number | undefined, signal: AbortSignal): Promise<void> {
    const { clock } = this.#deps;
    this.#workers += 1;
    // Lets the other alerts of this round arrive, so that the most urgent one is first.
    await Promise.resolve();
    while (this.#waiting.size > 0) {
      if (intervalMs && this.#sentMs !== undefined) {
        const waitMs = intervalMs - elapsedMs(this.#sentMs, clock.monotonicMs());
        if (waitMs > 0)
          await clock.sleep(durationMs(Math.ceil(waitMs)), signal).catch(() => undefined);
      }
      const ready = [...this.#waiting.keys()].filter(({ key }) => !this.#sending.has(key));
      const batch = takeBatch(ready, { merge: intervalMs !== undefined });
      if (batch === undefined) break;
      const callers = batch.alerts.map((alert) => this.#waiting.get(alert));
      for (const alert of batch.alerts) this.#waiting.delete(alert);
      this.#sending.add(batch.message.key);
      const outcome = await sendTo(this.destination, batch.message, this.#deps, signal);
      this.#sending.delete(batch.message.key);
      this.#sentMs = clock.monotonicMs();
      for (const resolve of callers) resolve?.(outcome);
    }
    this.#workers -= 1;
  }
}

export interface NotifierOptions {
  readonly settings: RelaySettings;
  readonly clock: Clock;
  /** May name proxies. */
  readonly env: Environment;
  /** Receives each failure, and advice such as a chat's new id. No message contains a secret. */
  readonly log: (message: string) => void;
  /** Takes the place of the stack's name in alerts and their keys. */
  readonly source?: string;
  readonly hosts?: Hosts;
}

interface Retry {
  readonly alert: Alert;
  readonly lanes: readonly Lane[];
  readonly failedMs: MonotonicMs;
  /** No destination has it, so the caller sends it again. */
  readonly isLost: boolean;
}

/** No method rejects. Pass all of them the signal that ends the process. */
export class Notifier {
  readonly #options: NotifierOptions;
  readonly #deps: SendDeps;
  readonly #lanes: readonly Lane[];
  /** By alert key. A newer alert replaces the entry, so that nothing outdated is delivered. */
  readonly #retries = new Map<string, Retry>();
  #pingedMs: MonotonicMs | undefined;
  #isRetrying = false;

  constructor(options: NotifierOptions) {
    const { settings, clock, env, hosts = publicHosts } = options;
    this.#options = options;
    this.#deps = { clock, hosts, reach: 'any', getAgent: createAgents(env), maxWaitMs: retryMs };
    this.#lanes = settings.destinations.map((destination) => new Lane(destination, this.#deps));
  }

  /** One attempt at each destination whose `minSeverity` the notice meets. */
  deliver(notice: Notice, signal: AbortSignal): Promise<SendOutcome[]> {
    const alert = this.#toAlert(notice);
    return this.#sendAll(alert, this.#selectLanes(alert), signal);
  }

  /**
   * Returns false if every destination failed, and the caller should send the notice again. If only
   * some did, `tick` retries those.
   */
  async send(notice: Notice, signal: AbortSignal): Promise<boolean> {
    const alert = this.#toAlert(notice);
    const earlier = this.#retries.get(alert.key);
    if (earlier?.isLost && !this.#isDue(earlier.failedMs, retryMs)) return false;
    this.#retries.delete(alert.key);
    const lanes = this.#selectLanes(alert);
    const outcomes = await this.#sendAll(alert, lanes, signal);
    const failed = lanes.filter((_, index) => !outcomes[index]?.taken);
    if (failed.length === 0) return true;
    const isLost = failed.length === lanes.length;
    const failedMs = this.#options.clock.monotonicMs();
    this.#retries.set(alert.key, { alert, lanes: failed, failedMs, isLost });
    return !isLost;
  }

  /** Call it after each round. Once a minute it pings the heartbeat and retries failed deliveries. */
  async tick(signal: AbortSignal): Promise<void> {
    const isPingDue = this.#pingedMs === undefined || this.#isDue(this.#pingedMs, heartbeatMs);
    await Promise.all([isPingDue && this.ping(signal), this.#retry(signal)]);
  }

  /** Returns whether the heartbeat URL accepted the ping, or null if there is none. */
  async ping(signal: AbortSignal): Promise<boolean | null> {
    const { settings, clock, log } = this.#options;
    if (settings.heartbeat === undefined) return null;
    this.#pingedMs = clock.monotonicMs();
    try {
      await pingHeartbeat(settings.heartbeat.url, this.#deps, signal);
      return true;
    } catch (error) {
      if (!signal.aborted) log(`The heartbeat failed: ${(error as Error).message}.`);
      return false;
    }
  }

  #isDue(sinceMs: MonotonicMs, intervalMs: number): boolean {
    return elapsedMs(sinceMs, this.#options.clock.monotonicMs()) >= intervalMs;
  }

  #selectLanes(alert: Alert): Lane[] {
    return this.#lanes.filter(({ destination }) => isWanted(destination, alert));
  }

  async #retry(signal: AbortSignal): Promise<void> {
    if (this.#isRetrying) return;
    this.#isRetrying = true;
    const { clock, log } = this.#options;
    const due = [...this.#retries.values()].filter(({ failedMs }) =>
      this.#isDue(failedMs, retryMs),
    );
    const retryOne = async (retry: Retry): Promise<void> => {
      const { alert, lanes, isLost } = retry;
      const isExpired = clock.epochMs() - Date.parse(alert.at) > maxRetryAgeMs;
      if (isLost || isExpired) {
        if (!isLost) log(`Gave up on delivering "${alert.subject}" to every destination.`);
        this.#retries.delete(alert.key);
        return;
      }
      const outcomes = await this.#sendAll(alert, lanes, signal);
      if (this.#retries.get(alert.key) !== retry) return;
      const failed = lanes.filter((_, index) => !outcomes[index]?.taken);
      if (failed.length === 0) this.#retries.delete(alert.key);
      else this.#retries.set(alert.key, { ...retry, lanes: failed, failedMs: clock.monotonicMs() });
    };
    await Promise.all(due.map(retryOne));
    this.#isRetrying = false;
  }

  async #sendAll(
    alert: Alert,
    lanes: readonly Lane[],
    signal: AbortSignal,
  ): Promise<SendOutcome[]> {
    const { log } = this.#options;
    const outcomes = await Promise.all(lanes.map((lane) => lane.send(alert, signal)));
    for (const { name, kind, taken, how, advice } of signal.aborted ? [] : outcomes) {
      if (!taken) log(`"${alert.subject}" did not reach ${name} (${kind}): ${how}.`);
      if (advice !== undefined) log(`${name} (${kind}): ${advice}.`);
    }
    return outcomes;
  }

  #toAlert(notice: Notice): Alert {
    const { clock, source = 'baton-watch' } = this.#options;
    const at = new Date(clock.epochMs()).toISOString();
    const attributes = Object.entries(getNoticeAttributes(notice)).map(
      ([name, Value]) => [name, { Type: 'String', Value }] as const,
    );
    const message = {
      MessageId: hashJson([source, at, attributes, notice.message]).slice(0, 32),
      TopicArn: '',
      Subject: notice.subject,
      Message: notice.message,
      Timestamp: at,
      MessageAttributes: Object.fromEntries(attributes),
    };
    return toAlert(message, source);
  }
}
