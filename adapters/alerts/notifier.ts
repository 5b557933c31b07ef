import { getNoticeAttributes, type Notice } from '../../core/approvals/notice.ts';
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
  type Selection,
} from './index.ts';
import { sendTo, type SendDeps, type SendOutcome } from './send.ts';

/** Delivers notices straight to their destinations, for `baton watch`. */

/** The longest rate limit that a delivery waits out. */
const maxWaitMs = 60_000;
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
  readonly hosts?: Hosts;
}

export interface DatedNotice {
  readonly notice: Notice;
  /** This and `atMs` stay the same when the caller retries. */
  readonly id: string;
  readonly atMs: number;
}

/** Takes the place of the stack's name in alerts and their keys. */
const source = 'baton-watch';

const toNoticeAlert = ({ notice, id, atMs }: DatedNotice): Alert => {
  const attributes = Object.entries(getNoticeAttributes(notice)).map(
    ([name, Value]) => [name, { Type: 'String', Value }] as const,
  );
  const message = {
    MessageId: id,
    TopicArn: '',
    Subject: notice.subject,
    Message: notice.message,
    Timestamp: new Date(atMs).toISOString(),
    MessageAttributes: Object.fromEntries(attributes),
  };
  return toAlert(message, source);
};

export interface Recipient {
  readonly name: string;
  readonly selection?: Selection;
  /**
   * One delivery, which the caller repeats if it fails. Never rejects. Pass every call the same signal.
   * @returns null if the notice is not for this destination.
   */
  deliver(notice: DatedNotice, signal: AbortSignal): Promise<SendOutcome | null>;
}

export interface Notifier {
  readonly recipients: readonly Recipient[];
  /** Absent without a heartbeat URL. Resolves with the cause of a failure, or null. */
  readonly ping?: (signal: AbortSignal) => Promise<string | null>;
}

export const createNotifier = (options: NotifierOptions): Notifier => {
  const { settings, clock, env, hosts = publicHosts } = options;
  const deps: SendDeps = { clock, hosts, reach: 'any', getAgent: createAgents(env), maxWaitMs };
  const recipients = settings.destinations.map((destination): Recipient => {
    const lane = new Lane(destination, deps);
    return {
      name: destination.name,
      selection: { validators: destination.validators, chains: destination.chains },
      deliver: async (notice, signal) => {
        const alert = toNoticeAlert(notice);
        return isWanted(destination, alert) ? lane.send(alert, signal) : null;
      },
    };
  });
  const { heartbeat } = settings;
  if (heartbeat === undefined) return { recipients };
  const ping = (signal: AbortSignal): Promise<string | null> =>
    pingHeartbeat(heartbeat.url, deps, signal).then(
      () => null,
      (error: Error) => error.message,
    );
  return { recipients, ping };
};
