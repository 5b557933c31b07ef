import type { FakeProvider, ProviderKind } from '../../../support/power/providers.ts';
import type { RentedServer } from '../../../support/power/rented-server.ts';
import type { Machine } from '../node/machine.ts';
import { rentServers } from '../rented.ts';
import type { World } from '../world.ts';

/** Where the machines run, and so how their power is switched. */

/** Baton has no power switch for `unswitched` machines. */
export type HostingKind = 'ec2' | 'unswitched' | ProviderKind;

/** docs/promises.md assumes that the state which a provider shows is less than 160 s old. */
const maxLagsMs = [20_000, 150_000];

export class Hosting {
  readonly kind: HostingKind;
  readonly #world: World;
  readonly #provider: FakeProvider | undefined;

  constructor(world: World, kind: HostingKind) {
    this.kind = kind;
    this.#world = world;
    if (kind === 'ec2' || kind === 'unswitched') return;
    const { random } = world;
    this.#provider = rentServers(world, kind);
    for (const server of this.#provider.servers)
      server.lagMs = random.between(0, random.pick(maxLagsMs));
    if (random.chance(0.3)) {
      this.#provider.orderFaults.push(random.pick(['limited', 'lost', 'error'] as const));
    }
  }

  get servers(): readonly RentedServer[] {
    return this.#provider?.servers ?? [];
  }

  /** An operator uses the provider's panel, or the switch at the rack. */
  setPower(machine: Machine, isOn: boolean): void {
    const server = this.servers[this.#world.nodes.indexOf(machine)];
    if (server) {
      if (server.isOn !== isOn) server.setPower(isOn);
    } else if (isOn) machine.boot();
    else machine.pullPlug();
  }
}
