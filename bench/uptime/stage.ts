import type { Call } from '../../test/safety/sim/cloud/clients.ts';
import type { HostFault } from '../../test/safety/sim/faults/faults.ts';
import type { Machine } from '../../test/safety/sim/node/machine.ts';
import type { Neighbour } from '../../test/safety/sim/neighbour.ts';
import type { OutageKind, ServiceName } from '../../test/safety/sim/faults/service-outages.ts';
import type { World } from '../../test/safety/sim/world.ts';

/** What an event can do. The same definition runs with Baton and on one node without it. */

export type Role = 'holder' | 'standby';

export interface UptimeEvent {
  /** For `--only`. */
  readonly id: string;
  /** Events with the same title share a row in the manual. */
  readonly title: string;
  /** One fault, or a coincidence of two. */
  readonly faults: 1 | 2;
  /** Why Baton is worse than no Baton here. A single fault still counts against the target. */
  readonly reason?: string | undefined;
  /** The reason applies with some seeds only. */
  readonly isOccasional?: boolean;
  /** Part of `--quick`. */
  readonly quick?: boolean;
  /** The event is counted in missed duties too. */
  readonly countsDuties?: boolean;
  readonly begin: (stage: Stage) => void;
}

/** A daemon that cannot start exits this soon, before it has caught up. */
const crashLoopMs = 500;
const askAgainMs = 15_000;

export class Stage {
  readonly world: World;
  readonly hasBaton: boolean;
  /** When the last fault that ends by itself is over. */
  busyUntilMs: number;
  /** How many faults still wait for their step of a move. */
  waitingFaults = 0;
  /** If set, this validator's downtime is measured instead. */
  neighbour: Neighbour | null = null;
  readonly #broken = new Set<Machine>();
  #onCall: ((call: Call) => boolean) | null = null;

  constructor(world: World, hasBaton: boolean) {
    this.world = world;
    this.hasBaton = hasBaton;
    this.busyUntilMs = world.scheduler.nowMs;
  }

  /** The machine that has this role now. Without Baton, the standby is never switched on. */
  machine(role: Role): Machine {
    const { holder } = this.world.lease();
    const standby = this.world.config.nodes.find(({ id }) => id !== holder);
    return this.world.machine(role === 'holder' ? holder : (standby?.id ?? ''));
  }

  /** Keeps the run going for at least this long. */
  lasts(lengthMs: number): void {
    this.busyUntilMs = Math.max(this.busyUntilMs, this.world.scheduler.nowMs + lengthMs);
  }

  after(lengthMs: number, action: () => void): void {
    this.lasts(lengthMs);
    this.world.scheduler.after(lengthMs, 'event', action);
  }

  takeAway(service: ServiceName, lengthMs: number, kind: OutageKind = 'down'): void {
    this.lasts(lengthMs);
    this.world.takeAway(service, lengthMs, kind);
  }

  inject(machine: Machine, fault: HostFault, lengthMs = 0): void {
    this.lasts(lengthMs);
    this.world.injectFault(machine.id, fault, lengthMs);
  }

  /** The machine boots after this time, unless it was powered off meanwhile. */
  bootAfter(machine: Machine, lengthMs: number): void {
    this.after(lengthMs, () => {
      if (machine.power === 'running') machine.boot();
    });
  }

  /** The daemon exits after every start, until a person repairs it. */
  breakDaemon(machine: Machine): void {
    this.world.log(`The daemon of ${machine.name} cannot start.`);
    this.#broken.add(machine);
    const kill = (): void => {
      if (!this.#broken.has(machine)) return;
      if (machine.nodeUp) machine.killNode(Number.MAX_SAFE_INTEGER);
      this.world.scheduler.after(crashLoopMs, 'event', kill);
    };
    kill();
  }

  /** The guard exits, and systemd cannot start it again. */
  breakGuard(machine: Machine): void {
    this.world.log(`The guard of ${machine.name} cannot start.`);
    machine.startGuard = () => undefined;
    machine.killGuard();
  }

  /** What the person does who looks after the node without Baton. */
  repair(machine: Machine): void {
    this.world.log(`A person repairs ${machine.name}.`);
    this.#broken.delete(machine);
    machine.boot();
    machine.startNode();
  }

  /** An operator requests a switchover. Without Baton, the validator stays where it is. */
  requestMove(): void {
    if (!this.hasBaton) return;
    const { world } = this;
    const { term } = world.lease();
    world.startByOperator('switchover', 0);
    // A move can be refused before the event's fault has begun. The operator then asks once more.
    this.after(askAgainMs, () => {
      if (this.waitingFaults > 0 && !world.states.running && world.lease().term === term) {
        world.startByOperator('switchover', 0);
      }
    });
  }

  /** Runs `action` when a move reaches this state. Without Baton, it runs now. */
  atStep(state: string, action: () => void): void {
    if (!this.hasBaton) {
      action();
      return;
    }
    this.waitingFaults += 1;
    this.world.beforeState(state, () => {
      this.waitingFaults -= 1;
      action();
    });
  }

  /** Runs `action` once, when AWS serves a matching request and has not responded yet. */
  atCall(matches: (call: Call) => boolean, action: () => void): void {
    if (!this.hasBaton) return;
    this.lasts(60_000);
    this.#onCall = (call) => {
      if (!matches(call)) return false;
      this.world.scheduler.after(0, 'event', action);
      return true;
    };
  }

  observe(call: Call): void {
    if (this.#onCall?.(call) === true) this.#onCall = null;
  }
}
