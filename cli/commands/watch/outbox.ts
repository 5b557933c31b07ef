import { setMaxListeners } from 'node:events';
import * as z from 'zod';
import type { Recipient } from '../../../adapters/alerts/notifier.ts';
import type { SendOutcome } from '../../../adapters/alerts/send.ts';
import { noticeScope, type Notice } from '../../../core/approvals/notice.ts';
import { hashJson } from '../../../core/canonical.ts';
import { severities } from '../../../core/health/reading.ts';
import { dayMs, type Clock, type DurationMs } from '../../../core/safety/time.ts';
import { formatDuration } from '../../../core/format.ts';
import type { WatchEvent } from './json.ts';

/**
 * The latest message of each alert, and the destinations that still lack it. It is saved together
 * with the health records before anything is sent, so a crash loses nothing. Each destination is
 * retried on its own.
 */

export const storedAlert = z.object({
  /** The same on every attempt, so that a receiver can drop a duplicate. */
  id: z.string(),
  atMs: z.number(),
  page: z.string(),
  severity: z.enum(severities),
  subject: z.string(),
  message: z.string(),
  validator: z.string().exactOptional(),
  over: z.boolean(),
  stage: z.number().exactOptional(),
  scope: noticeScope.exactOptional(),
  /** The destinations for which it is only an update, because they have the page before it. */
  paged: z.array(z.string()).exactOptional(),
  /** The names of destinations. */
  pending: z.array(z.string()),
  delivered: z.array(z.string()),
});
export type StoredAlert = z.infer<typeof storedAlert>;

export interface OutboxDeps {
  readonly clock: Clock;
  readonly recipients: readonly Recipient[];
  /** Called whenever `list()` has changed through a delivery. */
  readonly save: () => void;
  readonly report: (event: WatchEvent) => void;
}

const maxRetriedAtOnce = 5;
const retryMs = { first: 5_000, max: 60_000 };
/** The end of an alert waits this long for a destination that is down, or absent from this run. */
const keepResolvedMs = 7 * dayMs;

interface Route {
  readonly recipient: Recipient;
  /** By page. One message of an alert at a time, so that they arrive in order. */
  readonly sending: Map<string, Promise<void>>;
  /** Consecutive failures. */
  failures: number;
  /** On the monotonic clock. */
  retryAtMs: number;
}

export class Outbox {
  readonly #deps: OutboxDeps;
  /** By page. */
  readonly #alerts = new Map<string, StoredAlert>();
  readonly #routes: readonly Route[];
  readonly #aborted = new AbortController();
  #isStopping = false;
  #isSaveQueued = false;
  readonly counts = { sent: 0, failed: 0 };
  /** Rises with each new message. */
  revision = 0;

  /** A destination that is new in this run receives the alerts that are open. */
  constructor(deps: OutboxDeps, saved: readonly StoredAlert[]) {
    this.#deps = deps;
    setMaxListeners(0, this.#aborted.signal);
    this.#routes = deps.recipients.map((recipient) => ({
      recipient,
      sending: new Map(),
      failures: 0,
      retryAtMs: 0,
    }));
    for (const alert of saved) {
      const added = alert.over ? [] : this.#listNames().filter((n) => !alert.delivered.includes(n));
      this.#store({ ...alert, pending: [...new Set([...alert.pending, ...added])] });
    }
  }

  list(): StoredAlert[] {
    return [...this.#alerts.values()];
  }

  /** The messages that a destination of this run has not received yet. */
  countPending(): number {
    const names = this.#listNames();
    return this.list().filter(({ pending }) => pending.some((name) => names.includes(name))).length;
  }

  /** True while every destination fails, so that no alert can reach anyone. */
  isStuck(): boolean {
    return this.#routes.length > 0 && this.#routes.every(({ failures }) => failures > 0);
  }

  /** Replaces the alert's previous message, even where that has not been delivered. */
  add(notice: Notice): void {
    const {
      page,
      severity = 'critical',
      subject,
      message,
      validator,
      scope,
      over = false,
    } = notice;
    const atMs = this.#deps.clock.epochMs();
    const id = hashJson([page, atMs, subject, severity]).slice(0, 32);
    const before = this.#alerts.get(page ?? id);
    const names = [
      ...this.#listNames(),
      ...(before?.pending ?? []),
      ...(before?.delivered ?? []),
      ...(before?.paged ?? []),
    ];
    // A resolution that is replaced before its delivery has left the earlier stage open.
    const minStage = before ? (before.stage ?? 0) + (over || notice.update ? 0 : 1) : 0;
    const stage = Math.max(notice.stage ?? 0, minStage);
    const paged = [...new Set([...(before?.paged ?? []), ...(before?.delivered ?? [])])];
    this.revision += 1;
    this.#store({
      ...{ id, atMs, page: page ?? id, severity, subject, message, over, stage },
      ...(scope && { scope }),
      ...(notice.update && { paged }),
      ...(validator !== undefined && { validator }),
      pending: [...new Set(names)],
      delivered: [],
    });
  }

  /** Resolves the open alerts that no validator's record accounts for any more. */
  resolveAllExcept(openPages: ReadonlySet<string>): void {
    for (const alert of this.list()) {
      if (alert.over || openPages.has(alert.page)) continue;
      const title = alert.subject.replace(/^Baton: /, '');
      this.add({
        ...alert,
        kind: 'trouble',
        over: true,
        subject: `Baton: no longer watched, ${title}`,
        message: `This alert is closed because its validator was removed from the watch, or now has other keys: ${title}.`,
      });
    }
  }

  /** Starts the deliveries that are due. Call it after each round, once the state is saved. */
  flush(): void {
    for (const route of this.#routes) this.#flushRoute(route);
  }

  /** Lets the deliveries in progress finish, because one that is cut off would be repeated. */
  async stop(graceMs: DurationMs): Promise<void> {
    this.#isStopping = true;
    const sending = this.#routes.flatMap((route) => [...route.sending.values()]);
    if (sending.length === 0) return;
    const timeout = this.#deps.clock.timeout(graceMs);
    timeout.addEventListener('abort', () => this.#aborted.abort());
    await Promise.all(sending);
  }

  #listNames(): string[] {
    return this.#deps.recipients.map(({ name }) => name);
  }

  #store(alert: StoredAlert): void {
    const isExpired = this.#deps.clock.epochMs() - alert.atMs > keepResolvedMs;
    if (alert.over && (alert.pending.length === 0 || isExpired)) this.#alerts.delete(alert.page);
    else this.#alerts.set(alert.page, alert);
  }

  #flushRoute(route: Route): void {
    if (this.#isStopping) return;
    const { recipient, sending } = route;
    let due = this.list().filter(
      ({ page, pending }) => pending.includes(recipient.name) && !sending.has(page),
    );
    if (route.failures > 0) {
      if (sending.size > 0 || this.#deps.clock.monotonicMs() < route.retryAtMs) return;
      if (due.length === 0) route.failures = 0;
      // A few messages test the destination. They take turns, in case it rejects only some.
      const turn = (route.failures * maxRetriedAtOnce) % due.length;
      due = [...due.slice(turn), ...due.slice(0, turn)].slice(0, maxRetriedAtOnce);
    }
    for (const alert of due) sending.set(alert.page, this.#send(route, alert));
  }

  async #send(route: Route, alert: StoredAlert): Promise<void> {
    const { recipient } = route;
    const { id, atMs } = alert;
    const update = alert.paged?.includes(recipient.name) ?? false;
    const notice = { ...alert, kind: 'trouble', update } as const;
    const outcome = await recipient.deliver({ notice, id, atMs }, this.#aborted.signal);
    route.sending.delete(alert.page);
    if (outcome && !outcome.taken) {
      if (!this.#aborted.signal.aborted) this.#backOff(route, alert, outcome);
      return;
    }
    const current = this.#alerts.get(alert.page);
    if (current?.id === id) {
      const pending = current.pending.filter((name) => name !== recipient.name);
      const delivered = outcome ? [...current.delivered, recipient.name] : current.delivered;
      this.#store({ ...current, pending, delivered });
    }
    if (!outcome) return;
    this.counts.sent += 1;
    const hasRecovered = route.failures > 0;
    route.failures = 0;
    await this.#saveSoon();
    this.#report(alert, outcome, `Sent to ${recipient.name}: ${alert.subject}`);
    if (hasRecovered) this.#flushRoute(route);
  }

  /** Alerts that shared a message share one write. */
  async #saveSoon(): Promise<void> {
    this.#isSaveQueued = true;
    await Promise.resolve();
    if (this.#isSaveQueued) this.#deps.save();
    this.#isSaveQueued = false;
  }

  #backOff(route: Route, alert: StoredAlert, outcome: SendOutcome): void {
    const nowMs = this.#deps.clock.monotonicMs();
    this.counts.failed += 1;
    // Drops it if it has expired.
    if (this.#alerts.get(alert.page) === alert) this.#store(alert);
    // The alerts of one burst fail together, which counts once.
    if (route.failures > 0 && nowMs < route.retryAtMs) return;
    const delayMs = Math.min(retryMs.max, retryMs.first * 2 ** route.failures);
    route.failures += 1;
    route.retryAtMs = nowMs + delayMs;
    const retry = `Baton tries again in ${formatDuration(delayMs)}.`;
    this.#report(alert, outcome, `Not sent to ${outcome.name}: ${outcome.how}. ${retry}`);
  }

  #report({ subject }: StoredAlert, { name, taken, advice }: SendOutcome, text: string): void {
    const { clock, report } = this.#deps;
    const message = advice === undefined ? text : `${text} (${advice})`;
    const atMs = clock.epochMs();
    report({ event: 'delivery', atMs, message, destination: name, subject, delivered: taken });
  }
}
