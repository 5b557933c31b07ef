import type { ProviderPower } from '../../../core/config/power.ts';

/** A rented server behind its provider's API: slow to switch, and shown with a stale state. */

export interface ServerHost {
  nowMs(): number;
  after(lengthMs: number, action: () => void): void;
  /** The machine loses its power, and with it its memory. */
  cut(): void;
  boot(): void;
}

/**
 * From the order until the power changes. With the lag, OVH's are those of one published trial. The
 * others are assumptions.
 */
const delaysMs = {
  ovh: { off: 133_000, on: 197_000 },
  latitude: { off: 20_000, on: 20_000 },
  'hetzner-robot': { off: 20_000, on: 20_000 },
} as const;
const bootMs = 60_000;

export const ovhBootIds: Readonly<Record<string, number>> = { harddisk: 1, power: 95_083 };

export class RentedServer {
  readonly power: ProviderPower;
  /** Every accepted order. */
  readonly orders: string[] = [];
  /** The orders that have not had their effect yet. */
  readonly underWay = new Set<{ readonly target: 'on' | 'off'; readonly atMs: number }>();
  delaysMs: Readonly<Record<'on' | 'off', number>>;
  /** The age of the state that the API shows. */
  lagMs = 10_000;
  /**
   * - `ignores`: orders are accepted, and nothing happens.
   * - `pretends`: the state follows the orders, but the node does not, as with a wrong server id.
   * - `unknown`: the provider cannot tell the state.
   */
  fault: 'ignores' | 'pretends' | 'unknown' | null = null;
  /** OVH: what the next reboot starts. */
  bootId = ovhBootIds['harddisk'];
  readonly #host: ServerHost;
  readonly #history = [{ atMs: -Infinity, isOn: true }];

  constructor(power: ProviderPower, host: ServerHost) {
    this.power = power;
    this.delaysMs = delaysMs[power.kind];
    this.#host = host;
  }

  get isOn(): boolean {
    return this.#history.at(-1)?.isOn === true;
  }

  get isBooting(): boolean {
    return this.isOn && this.#host.nowMs() <= (this.#history.at(-1)?.atMs ?? -Infinity) + bootMs;
  }

  get isShownOn(): boolean {
    const shownMs = this.#host.nowMs() - this.lagMs;
    return this.#history.findLast(({ atMs }) => atMs <= shownMs)?.isOn === true;
  }

  setPower(isOn: boolean): void {
    const changes = this.#history.push({ atMs: this.#host.nowMs(), isOn });
    if (this.fault === 'pretends') return;
    if (!isOn) this.#host.cut();
    this.#host.after(bootMs, () => {
      if (isOn && this.#history.length === changes) this.#host.boot();
    });
  }

  /** Hetzner's button toggles, and OVH's reboot always interrupts the power. */
  order(target: 'on' | 'off'): void {
    const { kind } = this.power;
    this.orders.push(target);
    if (this.fault === 'ignores') return;
    const order = { target, atMs: this.#host.nowMs() };
    this.underWay.add(order);
    this.#host.after(this.delaysMs[target], () => {
      this.underWay.delete(order);
      if (kind === 'ovh' && target === 'on' && this.isOn) this.setPower(false);
      this.setPower(kind === 'hetzner-robot' ? !this.isOn : target === 'on');
    });
  }
}
