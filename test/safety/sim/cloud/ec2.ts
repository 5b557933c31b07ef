import { serveInstances, type Instances, type InstanceState } from '../../../../local/aws/ec2.ts';
import { ServiceError } from '../../../../local/aws/server.ts';
import type { Input } from './clients.ts';
import type { Faults } from '../faults/faults.ts';
import type { Power } from '../node/host.ts';
import type { Machine } from '../node/machine.ts';
import { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';

/** The chance of each event that EC2 or a third party causes. */
const chances = { launchedToHibernate: 0.25, hibernated: 0.2, startedAgain: 0.3, lag: 0.3 };
export const maxLagMs = 6_000;
/** A separate random stream, so that these draws do not change the rest of the run. */
const ownStream = 0xec2;

/** EC2 shows a hibernated instance as stopped. */
const toState = (power: Power): InstanceState => (power === 'hibernated' ? 'stopped' : power);

export interface SimEc2Options {
  readonly machines: ReadonlyMap<string, Machine>;
  readonly scheduler: Scheduler;
  readonly faults: Faults;
  readonly seed: number;
  /** Whether random faults are enabled. */
  readonly draws: boolean;
}

/**
 * Stops instances after a delay, and describes their state, possibly stale. Its response to a stop
 * request is current. With random faults, its descriptions lag, some instances are launched with
 * hibernation and are hibernated, and others are started again after a stop.
 */
export class SimEc2 {
  deniesStops = false;
  /** Like the role of an earlier release. */
  deniesTypes = false;
  readonly #options: SimEc2Options;
  readonly #random: Prng;
  /** Decided once, at launch. */
  readonly #hibernates = new Map<string, boolean>();

  /** The boots that a request has ended. */
  readonly #stoppedBoots = new Set<string>();

  constructor(options: SimEc2Options) {
    this.#options = options;
    this.#random = new Prng(options.seed + ownStream * 2 ** 32);
  }

  #happens(chance: number): boolean {
    return this.#options.draws && this.#random.chance(chance) && this.#options.faults.enabled;
  }

  canHibernate(id: string): boolean {
    const known =
      this.#hibernates.get(id) ??
      (this.#options.draws && this.#random.chance(chances.launchedToHibernate));
    this.#hibernates.set(id, known);
    return known;
  }

  /** True if it is off, or going off, because Baton requested that. */
  isStoppedOnRequest(machine: Machine): boolean {
    return this.#stoppedBoots.has(machine.place);
  }

  #later(machine: Machine, action: () => void): void {
    this.#options.scheduler.after(
      this.#random.between(2_000, 15_000),
      `${machine.name} machine`,
      action,
    );
  }

  #stop(machine: Machine): ReturnType<Instances['stop']> {
    const previous = toState(machine.power);
    if (machine.power === 'running' && this.#happens(chances.startedAgain)) {
      this.#later(machine, () => {
        if (machine.power === 'stopped') machine.boot();
      });
    }
    if (machine.power === 'running') this.#stoppedBoots.add(machine.place);
    machine.stopInstance();
    return { previous, current: toState(machine.power) };
  }

  #start(machine: Machine): ReturnType<Instances['start']> {
    const previous = toState(machine.power);
    machine.startInstance();
    return { previous, current: toState(machine.power) };
  }

  /** An operator or EC2 hibernates the instance just before it is described. */
  #maybeHibernate(machine: Machine): void {
    if (
      machine.power !== 'running' ||
      !this.canHibernate(machine.id) ||
      !this.#happens(chances.hibernated)
    ) {
      return;
    }
    machine.hibernate();
    this.#later(machine, () => {
      machine.wake();
    });
  }

  #view(machine: Machine, staleMs: number): ReturnType<Instances['view']> {
    this.#maybeHibernate(machine);
    const lagMs = this.#happens(chances.lag) ? this.#random.between(0, maxLagMs) : 0;
    const power = machine.powerAt(Math.max(staleMs, lagMs));
    return {
      ...machine.host.launched,
      tag: 'baton',
      stops: machine.host.powerHistory.filter(({ state }) => state === 'stopping').length,
      state: toState(power),
      hibernates: this.canHibernate(machine.id),
      ...(power === 'hibernated' && { reason: 'Client.UserInitiatedHibernate' }),
    };
  }

  serve(action: string, input: Input, staleMs: number): unknown {
    if (
      (action === 'StopInstances' && this.deniesStops) ||
      (action === 'DescribeInstanceTypes' && this.deniesTypes)
    ) {
      throw new ServiceError('UnauthorizedOperation', 'You are not authorized to do this.');
    }
    if (action === 'DescribeInstanceAttribute') return { DisableApiStop: { Value: false } };
    const machines = this.#options.machines;
    const instances: Instances = {
      has: (id) => machines.has(id),
      stop: (id) => this.#stop(machines.get(id) as Machine),
      start: (id) => this.#start(machines.get(id) as Machine),
      view: (id) => this.#view(machines.get(id) as Machine, staleMs),
    };
    return serveInstances(instances, action, input);
  }
}
