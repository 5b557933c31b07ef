import type { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';

/** Outages of a whole service, for all of its callers. faults.ts fails single calls instead. */

export type ServiceName =
  | 'dynamo'
  | 'kms'
  | 'sts'
  | 'ssm'
  | 'ec2'
  | 'sfn'
  | 'sns'
  | 'iam'
  | 'lambda'
  | 'slack'
  | `vantage ${string}`;

/**
 * - `down`: no request arrives, so each caller waits for its timeout.
 * - `errors`: each request fails at once.
 * - `brownout`: half of the requests fail, even after the SDK's retries. Some of those take effect.
 */
export type OutageKind = 'down' | 'errors' | 'brownout';

/** `drop` is a request that never arrives. The others are faults of faults.ts. */
export type OutageFault = 'drop' | 'refuse' | 'throttle' | 'lose';

const brownoutShare = 0.5;
const brownoutFaults: readonly OutageFault[] = ['drop', 'refuse', 'throttle', 'lose'];

interface Outage {
  readonly service: ServiceName;
  kind: OutageKind;
  readonly untilMs: number;
}

export class ServiceOutages {
  readonly #scheduler: Scheduler;
  readonly #random: Prng;
  #outages: Outage[] = [];
  readonly #endsMs = new Map<ServiceName, number>();
  /** Hears of each request before it is sent, so that an outage can begin with it. */
  beforeRequest: ((service: ServiceName, actor: string) => void) | undefined;

  constructor(scheduler: Scheduler, random: Prng) {
    this.#scheduler = scheduler;
    this.#random = random;
  }

  /** @returns a function that ends it early. */
  begin(service: ServiceName, lengthMs: number, kind: OutageKind): () => void {
    const outage = { service, kind, untilMs: this.#scheduler.nowMs + lengthMs };
    this.#outages.push(outage);
    this.#endsMs.set(service, Math.max(this.#endsMs.get(service) ?? 0, outage.untilMs));
    return () => {
      this.#outages = this.#outages.filter((other) => other !== outage);
    };
  }

  /** From now on, they fail every request. */
  completeBrownouts(): void {
    for (const outage of this.#outages) if (outage.kind === 'brownout') outage.kind = 'errors';
  }

  /** Whether the service has had an outage since then. */
  hasFailedSince(service: ServiceName, sinceMs: number): boolean {
    return (this.#endsMs.get(service) ?? -Infinity) >= sinceMs;
  }

  endAll(): void {
    this.#outages = [];
  }

  /** The kind of the service's current outage. Of several, the latest counts. */
  getKind(service: ServiceName): OutageKind | undefined {
    const { nowMs } = this.#scheduler;
    return this.#outages.findLast((outage) => outage.service === service && outage.untilMs > nowMs)
      ?.kind;
  }

  /** What happens to a request that is sent now. */
  draw(service: ServiceName, actor = ''): OutageFault | undefined {
    this.beforeRequest?.(service, actor);
    const kind = this.getKind(service);
    if (kind === 'down') return 'drop';
    if (kind === 'errors') return 'refuse';
    if (kind === undefined || !this.#random.chance(brownoutShare)) return undefined;
    return this.#random.pick(brownoutFaults);
  }
}
