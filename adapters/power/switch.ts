import type { PowerConfig } from '../../core/config/power.ts';
import type { PowerTest } from '../../core/fleet/fence-test.ts';
import type { PowerRequest, PowerReading } from '../../core/safety/power-proof.ts';
import { durationMs, elapsedMs, type Clock, type SteadyMs } from '../../core/safety/time.ts';

/** The one small shape that everything has which can cut a node's power. */
export interface PowerSwitch<P extends PowerConfig = PowerConfig> {
  /**
   * Orders the power to be cut.
   * @returns whether an order of this term was taken by now, or there is nothing left to cut.
   * @throws BatonError PowerFailed; it may have happened all the same.
   */
  off(ask: PowerRequest<P>, signal: AbortSignal): Promise<boolean>;
  /** What is said of the power now, and of which machine. Never rejects: trouble is `unknown`. */
  state(ask: PowerRequest<P>, signal: AbortSignal): Promise<PowerReading>;
  /**
   * Shows, without stopping anything, that the power could be cut and its state be known. Never
   * rejects.
   */
  test(ask: PowerRequest<P>, signal: AbortSignal): Promise<PowerTest>;
  /** Ends what was kept open between the questions of one pass. Never rejects. */
  end?(): Promise<void>;
}

/** What is not EC2: the function that has no account there works with these. */
export type RemoteKind = Exclude<PowerConfig['kind'], 'ec2'>;
export type RemoteSwitches = {
  readonly [K in RemoteKind]: PowerSwitch<Extract<PowerConfig, { kind: K }>>;
};

/** At the end of a pass. Never rejects. */
export const endAll = async (switches: RemoteSwitches): Promise<void> => {
  await Promise.all([switches.redfish.end?.(), switches.webhook.end?.()]);
};

/**
 * Reads one secret of the stack by its name.
 * @throws BatonError ConfigInvalid or WorkflowFailed.
 */
export type ReadSecret<T> = (name: string, signal: AbortSignal) => Promise<T>;

export const orderAgainMs = durationMs(5_000);
/** All of one question: a controller that is slow to let in takes some seconds. */
export const mostMs = durationMs(6_000);

export type Ordered = Pick<PowerRequest, 'validator' | 'node' | 'term'> & {
  /** What the machine stands in has a power of its own. */
  readonly part?: 'chassis';
};
const nameOf = ({ validator, node, term, part }: Ordered): string =>
  `${validator}/${node}/${term}` + (part ?? '');

/**
 * That a machine was called anything but off since its term was taken: what another pass saw,
 * perhaps in another process.
 */
export interface Sightings {
  note(of: Ordered, signal: AbortSignal): Promise<void>;
  has(of: Ordered, signal: AbortSignal): Promise<boolean>;
}

interface KnownOrder {
  /** When the last order was taken. */
  readonly atMs: SteadyMs | null;
  readonly wasOn: boolean;
}

/**
 * So many failovers may go through one function at once before what is known of the oldest is
 * forgotten.
 */
const mostKnown = 100;

/**
 * The orders to cut power that were taken: a controller that is busy with one refuses the next. And
 * what was said of the power since the term was taken.
 */
export class Orders {
  readonly #clock: Clock;
  readonly #sightings: Sightings;
  readonly #known = new Map<string, KnownOrder>();

  constructor({ clock, sightings }: { readonly clock: Clock; readonly sightings: Sightings }) {
    this.#clock = clock;
    this.#sightings = sightings;
  }

  #set(ask: Ordered, change: Partial<KnownOrder>): void {
    const name = nameOf(ask);
    const before = this.#known.get(name) ?? { atMs: null, wasOn: false };
    this.#known.delete(name);
    this.#known.set(name, { ...before, ...change });
    const [oldest] = this.#known.keys();
    if (this.#known.size > mostKnown && oldest !== undefined) this.#known.delete(oldest);
  }

  #takenAt(ask: Ordered): SteadyMs | null {
    return this.#known.get(nameOf(ask))?.atMs ?? null;
  }

  /** True when one of exactly this term and node was taken. */
  taken(ask: Ordered): boolean {
    return this.#takenAt(ask) !== null;
  }

  /** True when it is so young that it need not be given again. */
  isYoung(ask: Ordered): boolean {
    const atMs = this.#takenAt(ask);
    return atMs !== null && elapsedMs(atMs, this.#clock.steadyMs()) < orderAgainMs;
  }

  note(ask: Ordered): void {
    this.#set(ask, { atMs: this.#clock.steadyMs() });
  }

  /** The power was called anything but off. That it cannot be stored holds up no order. */
  async sawOn(ask: Ordered, signal: AbortSignal): Promise<void> {
    if (this.#known.get(nameOf(ask))?.wasOn) return;
    this.#set(ask, { wasOn: true });
    await this.#sightings.note(ask, signal).catch(() => undefined);
  }

  /** Whether it was called anything but off in this term. What cannot be read was not. */
  async wasOn(ask: Ordered, signal: AbortSignal): Promise<boolean> {
    if (this.#known.get(nameOf(ask))?.wasOn) return true;
    const found = await this.#sightings.has(ask, signal).catch(() => false);
    if (found) this.#set(ask, { wasOn: true });
    return found;
  }
}
