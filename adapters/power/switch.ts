import { logAndReturn } from '../os/failure-log.ts';
import type {
  PowerConfig,
  ProviderPower,
  RedfishPower,
  WebhookPower,
} from '../../core/config/power.ts';
import type { ShownPower } from '../../core/failover/fencing/power-order.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import type { PowerRequest, PowerReading } from '../../core/safety/power-proof.ts';
import { durationMs, elapsedMs, type Clock, type MonotonicMs } from '../../core/safety/time.ts';

/**
 * - `started`: this call sent the order, which may yet fail.
 * - `starting`: an earlier order is under way.
 * - `busy`: the machine is still stopping.
 * - `gone`: it was terminated.
 */
export type PowerOnResult = 'started' | 'starting' | 'running' | 'busy' | 'gone';

/**
 * Called only if this very call sent an order that was accepted, and not if it relied on an earlier
 * one. `wasOn` is true if the same call found the power on.
 */
export type OnOrder = (wasOn: boolean) => void;

/**
 * Called just before a request that can interrupt the power, which is not sent if this rejects.
 * @returns a function to call if the request has certainly had no effect. It never rejects.
 */
export type Announce = (isOn: boolean) => Promise<() => Promise<void>>;

/** The interface of everything that can cut a node's power. */
export interface PowerSwitch<P extends PowerConfig = PowerConfig> {
  /**
   * Orders the power to be cut.
   * @returns true if an order in this term has been accepted, or if there is nothing left to cut.
   * @throws BatonError PowerFailed. The power may have been cut anyway.
   */
  off(
    target: PowerRequest<P>,
    signal: AbortSignal,
    onOrder?: OnOrder,
    announce?: Announce,
  ): Promise<boolean>;
  /** Whether `off` found the machine powered on in this term. Never rejects. */
  wasOn(target: PowerRequest<P>, signal: AbortSignal): Promise<boolean>;
  /**
   * Orders the power on, if the machine is off.
   * @throws BatonError PowerFailed. The machine may start anyway.
   */
  on(target: PowerRequest<P>, signal: AbortSignal, announce?: Announce): Promise<PowerOnResult>;
  /**
   * What has become of an earlier order. Unlike `state`, it gathers no evidence. It undoes the
   * preparation of an order that has had no effect.
   */
  follow(target: PowerRequest<P>, signal: AbortSignal): Promise<ShownPower>;
  /**
   * The reported power state, and which machine it refers to. Never rejects: an error gives
   * `unknown`.
   */
  state(target: PowerRequest<P>, signal: AbortSignal): Promise<PowerReading>;
  /**
   * Checks, without stopping anything, that the power could be cut and its state read. Never
   * rejects.
   */
  test(target: PowerRequest<P>, signal: AbortSignal): Promise<PowerTest>;
  /** Closes whatever was kept open between the requests of one pass. Never rejects. */
  end?(): Promise<void>;
}

/** The kinds other than EC2. They are used by the function that has no EC2 permissions. */
export interface RemoteSwitches {
  readonly redfish: PowerSwitch<RedfishPower>;
  readonly webhook: PowerSwitch<WebhookPower>;
  readonly provider: PowerSwitch<ProviderPower>;
}

/** Call at the end of a pass. Never rejects. */
export const endAll = async (switches: RemoteSwitches): Promise<void> => {
  await Promise.all([switches.redfish.end?.(), switches.webhook.end?.()]);
};

/**
 * Reads one of the stack's secrets by name.
 * @throws BatonError ConfigInvalid or WorkflowFailed.
 */
export type ReadSecret<T> = (name: string, signal: AbortSignal) => Promise<T>;

/** A repeated order can restart a controller's delay, which is up to 11 s in sushy-tools. */
export const repeatOrderMs = durationMs(12_000);
/** Timeout for an entire query, including a slow login, which can take seconds. */
export const requestTimeoutMs = durationMs(6_000);

export type PowerTarget = Pick<PowerRequest, 'validator' | 'node' | 'term'> & {
  /** The chassis has its own power state. */
  readonly part?: 'chassis';
};
const toKey = ({ validator, node, term, part }: PowerTarget): string =>
  `${validator}/${node}/${term}` + (part ?? '');

/**
 * Records that a machine was reported as anything but off since its term was taken. Shared between
 * passes, which may run in different processes.
 */
export interface PowerOnLog {
  record(target: PowerTarget, signal: AbortSignal): Promise<void>;
  has(target: PowerTarget, signal: AbortSignal): Promise<boolean>;
}

interface TrackedOrder {
  /** When the last order was accepted. */
  readonly atMs: MonotonicMs | null;
  readonly wasOn: boolean;
}

/** How many concurrent failovers one function instance tracks before it evicts the oldest. */
const maxTracked = 100;

/**
 * Tracks accepted power-off orders, because a controller that is busy with one refuses the next.
 * Also tracks whether the power was seen on in this term.
 */
export class OrderTracker {
  readonly #clock: Clock;
  readonly #sightings: PowerOnLog;
  readonly #tracked = new Map<string, TrackedOrder>();

  constructor({ clock, sightings }: { readonly clock: Clock; readonly sightings: PowerOnLog }) {
    this.#clock = clock;
    this.#sightings = sightings;
  }

  #set(target: PowerTarget, change: Partial<TrackedOrder>): void {
    const key = toKey(target);
    const previous = this.#tracked.get(key) ?? { atMs: null, wasOn: false };
    this.#tracked.delete(key);
    this.#tracked.set(key, { ...previous, ...change });
    const [oldest] = this.#tracked.keys();
    if (this.#tracked.size > maxTracked && oldest !== undefined) this.#tracked.delete(oldest);
  }

  #acceptedAt(target: PowerTarget): MonotonicMs | null {
    return this.#tracked.get(toKey(target))?.atMs ?? null;
  }

  /** True if an order for exactly this term and node was accepted. */
  wasAccepted(target: PowerTarget): boolean {
    return this.#acceptedAt(target) !== null;
  }

  /** True if the last order is too recent to need repeating. */
  isRecent(target: PowerTarget): boolean {
    const atMs = this.#acceptedAt(target);
    return atMs !== null && elapsedMs(atMs, this.#clock.monotonicMs()) < repeatOrderMs;
  }

  recordOrder(target: PowerTarget): void {
    this.#set(target, { atMs: this.#clock.monotonicMs() });
  }

  /**
   * Records that the power was reported as anything but off. A failure to store that does not delay
   * the order.
   */
  async recordOn(target: PowerTarget, signal: AbortSignal): Promise<void> {
    if (this.#tracked.get(toKey(target))?.wasOn) return;
    this.#set(target, { wasOn: true });
    await this.#sightings
      .record(target, signal)
      .catch(logAndReturn('Recording that the power is on', undefined));
  }

  /**
   * Whether the power was reported as anything but off in this term. False if the record cannot be
   * read.
   */
  async wasOn(target: PowerTarget, signal: AbortSignal): Promise<boolean> {
    if (this.#tracked.get(toKey(target))?.wasOn) return true;
    const wasOn = await this.#sightings
      .has(target, signal)
      .catch(logAndReturn('Reading whether the power was on', false));
    if (wasOn) this.#set(target, { wasOn: true });
    return wasOn;
  }
}
