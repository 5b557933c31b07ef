import type { CommandResult } from './commands.ts';
import type { ContainerTarget } from './workload.ts';

/** Queries and stops containers through the command line of docker, podman or nerdctl. */

export interface Container {
  readonly id: string;
  readonly status: string;
  /** The pid on the host, or 0 if it has no process. */
  readonly pid: number;
  /** It has a restart policy, which may also start it after a reboot. */
  readonly restarts: boolean;
}

/** Runs a command outside the guard's sandbox, under these unit settings. Never rejects. */
export type RunOnHost = (
  argv: readonly string[],
  settings: readonly string[],
) => Promise<CommandResult>;

export interface ContainerHost {
  readonly run: RunOnHost;
  /** False only when the kernel reports that no such process exists. */
  readonly hasProcess: (pid: number) => boolean;
}

const inspectFormat = '{{.Id}} {{.State.Status}} {{.State.Pid}} {{.HostConfig.RestartPolicy.Name}}';
const stoppedStatuses = ['exited', 'stopped', 'created', 'configured', 'dead', 'orphaned'];

/** Every other status may sign again: paused, stopping, restarting, and any that is new. */
export const isStopped = ({ status, pid }: Container): boolean =>
  stoppedStatuses.includes(status) && pid === 0;

const parseContainer = (line: string): Container | null => {
  const [, id, status = '', pid, policy = ''] = /^([0-9a-f]+) (\w+) (\d+) ?(\S*)$/.exec(line) ?? [];
  if (id === undefined) return null;
  return { id, status, pid: Number(pid), restarts: !['', 'no', 'never'].includes(policy) };
};

export const listFilters = (selector: string): string[] => {
  const [name = '', service] = selector.split('/');
  if (service === undefined) return [`name=^/?${name.replaceAll('.', '[.]')}$`];
  return [
    `label=com.docker.compose.project=${name}`,
    ...(service === '' ? [] : [`label=com.docker.compose.service=${service}`]),
  ];
};

export class Containers {
  readonly #target: ContainerTarget;
  readonly #host: ContainerHost;

  constructor(target: ContainerTarget, host: ContainerHost) {
    this.#target = target;
    this.#host = host;
  }

  get selector(): string {
    return this.#target.selector;
  }

  #call(...args: readonly string[]): Promise<CommandResult> {
    return this.#host.run([this.#target.runtime, ...args], this.#target.settings);
  }

  /**
   * Null when the runtime fails. `inspect` exits with the same code for a missing container and for
   * an unreachable daemon, so only a successful listing shows that none exists.
   */
  async list(): Promise<Container[] | null> {
    return (await this.#listOnce()) ?? this.#listOnce();
  }

  /** Fails if a container is removed between the two calls. */
  async #listOnce(): Promise<Container[] | null> {
    const filters = listFilters(this.#target.selector).flatMap((filter) => ['--filter', filter]);
    const listed = await this.#call('ps', '--all', '--quiet', ...filters);
    if (listed.exitCode !== 0) return null;
    const ids = listed.stdout.match(/\S+/g) ?? [];
    if (ids.length === 0) return [];
    const inspected = await this.#call('container', 'inspect', '--format', inspectFormat, ...ids);
    const containers = inspected.stdout.split('\n').flatMap((line) => parseContainer(line) ?? []);
    if (inspected.exitCode !== 0 || containers.length !== ids.length) return null;
    return Promise.all(containers.map((container) => this.#markOrphan(container)));
  }

  /** Podman learns of an exit only from conmon, which dies with the unit that started it. */
  async #markOrphan(container: Container): Promise<Container> {
    if (container.pid === 0 || this.#host.hasProcess(container.pid)) return container;
    const { stdout } = await this.#call('info', '--format', '{{.Host.ServiceIsRemote}}');
    return stdout.trim() === 'false' ? { ...container, status: 'orphaned', pid: 0 } : container;
  }

  /**
   * Turns restart policies off, and lists what is left. Podman before 5.1 cannot change a policy,
   * and an orphan blocks the next start; there only removal helps.
   */
  async settle(listed?: Container[] | null): Promise<Container[] | null> {
    const containers = listed === undefined ? await this.list() : listed;
    const unsettled =
      containers?.filter(({ restarts, status }) => restarts || status === 'orphaned') ?? [];
    if (unsettled.length === 0) return containers;
    for (const container of unsettled) {
      const { exitCode } = await this.#call('update', '--restart=no', container.id);
      const mustGo = exitCode !== 0 || container.status === 'orphaned';
      if (mustGo && this.#target.disposable && isStopped(container)) {
        await this.#call('rm', '--force', container.id);
      }
    }
    return this.list();
  }

  /**
   * The host uid that the containers' programs run as; null unless there is exactly one. An entry
   * point may start as root and drop privileges, so any other user takes precedence over root.
   */
  async findUid(): Promise<number | null> {
    const pids = new Set(
      ((await this.list()) ?? []).map(({ pid }) => pid).filter((pid) => pid > 0),
    );
    const { stdout } = await this.#host.run(['ps', '-e', '-o', 'pid=,ppid=,uid='], []);
    const processes = stdout.split('\n').map((line) => line.trim().split(/\s+/).map(Number));
    const uids = new Set<number>();
    // The loop also visits the children that it adds.
    for (const member of pids) {
      for (const [pid = 0, parent, uid = 0] of processes) {
        if (pid === member) uids.add(uid);
        if (parent === member) pids.add(pid);
      }
    }
    if (uids.size > 1) uids.delete(0);
    const [uid = null] = uids;
    return uids.size === 1 ? uid : null;
  }

  async stop({ id }: Container, graceSeconds: number): Promise<void> {
    await this.#call('stop', '-t', String(graceSeconds), id);
  }

  async kill(container: Container): Promise<void> {
    await this.#call('kill', container.id);
    // Under cgroup v1 a frozen process dies only when it is thawed.
    if (container.status === 'paused') await this.#call('unpause', container.id);
    // Between two restarts there is no process to kill.
    if (container.status !== 'running') await this.stop(container, 0);
  }
}
