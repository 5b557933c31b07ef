import type { SystemdHost } from './host.ts';
import { Service } from './service.ts';

/**
 * The model of systemd for the local cloud, the simulator and the unit tests: the services of one
 * boot, and their jobs. test/support/systemd/cases.ts compares it with the real one.
 */

export type JobKind = 'start' | 'stop' | 'restart';
type OnDone = (isSuccess: boolean) => void;

interface Job {
  readonly id: number;
  kind: JobKind;
  hasBegun: boolean;
  readonly waiting: OnDone[];
}

export class Systemd {
  readonly host: SystemdHost;
  readonly #services = new Map<string, Service>();
  readonly #jobs = new Map<Service, Job>();
  readonly #events: (() => void)[] = [];
  readonly #replies: (() => void)[] = [];
  #isDispatching = false;
  #lastJobId = 0;

  constructor(host: SystemdHost) {
    this.host = host;
  }

  /** Every service that has been named so far. */
  get services(): Service[] {
    return [...this.#services.values()];
  }

  getService(name: string): Service {
    const service: Service =
      this.#services.get(name) ??
      new Service(name, {
        host: this.host,
        dispatch: (event) => this.#dispatch(event),
        requestRestart: () => {
          if (this.getJob(name)?.kind !== 'stop') this.#addJob('restart', service);
        },
      });
    this.#services.set(name, service);
    return service;
  }

  getJob(name: string): Readonly<Job> | undefined {
    return this.#jobs.get(this.getService(name));
  }

  enqueue(kind: JobKind, name: string, onDone?: OnDone): void {
    this.#dispatch(() => {
      const job = this.#addJob(kind, this.getService(name));
      if (onDone) job.waiting.push(onDone);
    });
  }

  runJobs(): void {
    this.#dispatch(() => undefined);
  }

  /** A simulated process may end within the call that starts it, so events wait for their turn. */
  #dispatch(event: () => void): void {
    this.#events.push(event);
    if (this.#isDispatching) return;
    this.#isDispatching = true;
    try {
      while (this.#events.length > 0) {
        this.#events.shift()?.();
        for (const [service, job] of this.#jobs) {
          if (job.kind !== 'start') this.#advanceStop(service, job);
          if (job.kind === 'start') this.#advanceStart(service, job);
        }
      }
    } finally {
      this.#isDispatching = false;
    }
    this.host.onChange?.();
    for (const reply of this.#replies.splice(0)) reply();
  }

  /** A unit has one job. A new one joins it, or cancels it. */
  #addJob(kind: JobKind, service: Service): Job {
    const isStopQueued = this.#jobs.get(service)?.kind === 'stop';
    if (isStopQueued !== (kind === 'stop')) this.#endJob(service, false);
    const queued = this.#jobs.get(service);
    if (queued && (kind === queued.kind || kind === 'start')) return queued;
    this.#lastJobId += 1;
    const job = { id: this.#lastJobId, kind, hasBegun: false, waiting: queued?.waiting ?? [] };
    this.#jobs.set(service, job);
    this.#propagate(kind, service);
    return job;
  }

  #propagate(kind: JobKind, { name, definition }: Service): void {
    if (kind !== 'stop') {
      for (const wanted of definition.listWords('Wants').map((unit) => this.getService(unit))) {
        if (wanted.definition.loadState === 'loaded') this.#addJob('start', wanted);
      }
    }
    if (kind === 'start') return;
    for (const other of this.services) {
      const isPart = other.definition.listWords('PartOf').includes(name);
      if (isPart && (kind === 'stop' || !other.isStopped)) this.#addJob(kind, other);
    }
  }

  #endJob(service: Service, isSuccess: boolean): void {
    const job = this.#jobs.get(service);
    if (job === undefined) return;
    this.#jobs.delete(service);
    for (const onDone of job.waiting) this.#replies.push(() => onDone(isSuccess));
    this.runJobs();
  }

  /** Of two ordered units the later one stops first and starts last, and stops precede starts. */
  #mustWait(service: Service, { kind }: Job): boolean {
    const isAfter = (later: Service, earlier: Service): boolean =>
      later.definition.listWords('After').includes(earlier.name) ||
      earlier.definition.listWords('Before').includes(later.name);
    return [...this.#jobs].some(
      ([other, job]) =>
        (kind === 'start' && isAfter(service, other)) ||
        (job.kind !== 'start' && isAfter(other, service)),
    );
  }

  #advanceStop(service: Service, job: Job): void {
    if (!job.hasBegun) {
      if (this.#mustWait(service, job)) return;
      job.hasBegun = true;
      service.stop();
    }
    if (!service.isStopped) return;
    if (job.kind === 'stop') return this.#endJob(service, true);
    job.kind = 'start';
    job.hasBegun = false;
    this.runJobs();
  }

  #advanceStart(service: Service, job: Job): void {
    if (!job.hasBegun) {
      if (this.#mustWait(service, job) || this.host.isStartDelayed?.(service.name)) return;
      if (service.activeState === 'deactivating' || service.subState === 'auto-restart') return;
      job.hasBegun = true;
      const outcome = service.isStopped ? service.start() : 'begun';
      if (outcome !== 'begun') return this.#endJob(service, outcome === 'skipped');
    }
    const hasEnded = service.isStopped || service.subState === 'auto-restart';
    if (hasEnded || service.activeState === 'active') {
      this.#endJob(service, service.result === 'success');
    }
  }
}
