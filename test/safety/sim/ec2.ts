import { serveInstances, type Instances, type InstanceState } from '../../../local/aws/ec2.ts';
import type { Input } from './clients.ts';
import type { Faults } from './faults.ts';
import type { Machine, Power } from './machine.ts';
import { Prng } from './prng.ts';
import type { Scheduler } from './scheduler.ts';

/** How often what EC2 does by itself, or what others do with it, befalls an instance. */
const chances = { launchedToHibernate: 0.25, hibernated: 0.2, startedAgain: 0.3, lag: 0.3 };
const mostLagMs = 6_000;
/**
 * Another stream than the run's own, so that what is drawn here changes nothing that is drawn
 * there.
 */
const ownStream = 0xec2;

/** EC2 shows a hibernated instance as stopped. */
const toState = (power: Power): InstanceState => (power === 'hibernated' ? 'stopped' : power);

export interface SimEc2Options {
  readonly machines: ReadonlyMap<string, Machine>;
  readonly scheduler: Scheduler;
  readonly faults: Faults;
  readonly seed: number;
  /** Whether anything is drawn at all. */
  readonly draws: boolean;
}

/**
 * EC2: stops instances with a delay, and shows their state, perhaps as it was. Its answer to an
 * order is of now. Where faults are drawn its view lags, some instances were launched so that they
 * can hibernate, and are hibernated; others are started again after they were stopped.
 */
export class SimEc2 {
  readonly #options: SimEc2Options;
  readonly #random: Prng;
  /** Decided at the launch, for good. */
  readonly #hibernates = new Map<string, boolean>();

  constructor(options: SimEc2Options) {
    this.#options = options;
    this.#random = new Prng(options.seed + ownStream * 2 ** 32);
  }

  #befalls(chance: number): boolean {
    return this.#options.draws && this.#random.chance(chance) && this.#options.faults.enabled;
  }

  #canHibernate(id: string): boolean {
    const known =
      this.#hibernates.get(id) ??
      (this.#options.draws && this.#random.chance(chances.launchedToHibernate));
    this.#hibernates.set(id, known);
    return known;
  }

  #later(machine: Machine, act: () => void): void {
    this.#options.scheduler.after(
      this.#random.between(2_000, 15_000),
      `${machine.name} machine`,
      act,
    );
  }

  #stop(machine: Machine): ReturnType<Instances['stop']> {
    const previous = toState(machine.power);
    if (machine.power === 'running' && this.#befalls(chances.startedAgain)) {
      this.#later(machine, () => {
        if (machine.power === 'stopped') machine.boot();
      });
    }
    machine.stopInstance();
    return { previous, current: toState(machine.power) };
  }

  /** By a person, or by EC2 itself, just before it is looked at. */
  #perhapsHibernate(machine: Machine): void {
    if (
      machine.power !== 'running' ||
      !this.#canHibernate(machine.id) ||
      !this.#befalls(chances.hibernated)
    ) {
      return;
    }
    machine.hibernate();
    this.#later(machine, () => {
      machine.wake();
    });
  }

  #view(machine: Machine, staleMs: number): ReturnType<Instances['view']> {
    this.#perhapsHibernate(machine);
    const lagMs = this.#befalls(chances.lag) ? this.#random.between(0, mostLagMs) : 0;
    const power = machine.powerAt(Math.max(staleMs, lagMs));
    return {
      state: toState(power),
      hibernates: this.#canHibernate(machine.id),
      ...(power === 'hibernated' && { reason: 'Client.UserInitiatedHibernate' }),
    };
  }

  serve(action: string, input: Input, staleMs: number): unknown {
    const machines = this.#options.machines;
    const instances: Instances = {
      has: (id) => machines.has(id),
      stop: (id) => this.#stop(machines.get(id) as Machine),
      view: (id) => this.#view(machines.get(id) as Machine, staleMs),
    };
    return serveInstances(instances, action, input);
  }
}
