import { basename } from 'node:path';
import { anyOf } from '../../adapters/os/workload.ts';
import type { Invocation, ClientLaunch } from '../../chains/interface/node/launch.ts';
import type { Launches } from '../../core/guard/launches.ts';
import { defaultPath, toGap, toInvocation, type Command, type Findings } from './command.ts';
import { readCompose } from './compose.ts';
import { readContainerRun } from './container-run.ts';
import { followCommand } from './follow.ts';
import type { LaunchHost } from './host.ts';
import { parseOptions } from './options.ts';
import { listProcessTree, readProcesses } from './processes.ts';
import { Runtime, type ContainerLaunch, type StartedContainers } from './runtime.ts';

/** The programs in the containers that a unit starts. */

const globalSwitches = anyOf('-D --debug --tls --tlsverify -r --remote --syslog');

/** A container's users are not this machine's. */
const findNoUser: LaunchHost['findUser'] = async () => null;

const inContainer = (
  { image, network, toCommand }: ContainerLaunch,
  command: Command,
): Invocation => ({
  ...toInvocation(command),
  image,
  hasOwnNetwork: network !== 'host',
  toCommand,
});

export class ContainerReader {
  readonly next: Invocation[] = [];
  readonly running: Invocation[] = [];
  /** The containers' processes, which podman may keep in the unit's cgroup. */
  readonly pids = new Set<number>();
  /** The folders of this machine that the containers mount. */
  readonly mounts = new Set<string>();
  readonly selected: NonNullable<ClientLaunch['containers']>[number][] = [];
  readonly runtimes = new Set<Runtime>();
  readonly #host: LaunchHost;
  readonly #findings: Findings;

  /** @param deadline is for all queries together, because a project may have many services. */
  constructor(host: LaunchHost, findings: Findings, deadline: AbortSignal) {
    const run: LaunchHost['run'] = async (argv) => {
      const reply = await host.run(argv, deadline);
      if (deadline.aborted) throw new Error('it does not respond in time');
      return reply;
    };
    this.#host = { ...host, run };
    this.#findings = findings;
  }

  /** Reads one call of a container runtime or of Compose. */
  async readCall(caller: Command): Promise<void> {
    const [program = '', ...args] = caller.args;
    const [, engine] = /^(.*)-compose$/.exec(basename(program)) ?? [];
    const { operands } = parseOptions(args, (name) => !globalSwitches.test(name));
    const prefix = caller.args.slice(0, caller.args.length - operands.length);
    const [action, ...rest] = operands[0] === 'container' ? operands.slice(1) : operands;
    const runtime = new Runtime(engine === undefined ? prefix : [engine], caller, this.#host);
    const findings = this.#findings;
    await this.#add(runtime, async () => {
      if (engine !== undefined) return readCompose({ program: [program], args }, runtime, findings);
      switch (action) {
        case 'compose':
          return readCompose({ program: [...prefix, action], args: rest }, runtime, findings);
        case 'run':
        case 'create':
          return readContainerRun(rest, runtime, findings);
        case 'start':
          return this.#readExisting(
            runtime,
            rest.filter((word) => !word.startsWith('-')),
          );
        default:
          return { containers: [], selectors: [] };
      }
    });
  }

  /** Reads the container that `launches` names, for a unit whose commands did not lead to it. */
  async readDeclared(declared: Exclude<Launches, string>, base: Command): Promise<void> {
    const selector =
      'container' in declared
        ? declared.container
        : `${declared.composeProject}/${declared.composeService ?? ''}`;
    const user = declared.user === undefined ? null : await this.#host.findUser(declared.user);
    // The unit's user may be able to edit its variables, so they must not choose another's program.
    const keepsVariables = typeof base.user !== 'string' && [0, user?.uid].includes(base.user.uid);
    const variables = keepsVariables ? base.environment : { PATH: defaultPath };
    const caller = {
      ...base,
      ...(user && { user, environment: { ...variables, HOME: user.home } }),
      args: [declared.runtime],
    };
    const runtime = new Runtime(caller.args, caller, this.#host);
    await this.#add(runtime, async () =>
      this.next.length > 0
        ? { containers: [], selectors: [selector] }
        : this.#readExisting(runtime, [selector]),
    );
  }

  async #readExisting(runtime: Runtime, selectors: string[]): Promise<StartedContainers> {
    const containers = (await Promise.all(selectors.map((name) => runtime.list(name)))).flat();
    if (containers.length === 0) throw new Error(`it has no container ${selectors.join(' or ')}`);
    return { containers, selectors };
  }

  async #add(runtime: Runtime, read: () => Promise<StartedContainers>): Promise<void> {
    try {
      const { containers, selectors } = await read();
      if (containers.length > 0) this.runtimes.add(runtime);
      for (const container of containers) {
        for (const { source } of container.command.mounts) if (source) this.mounts.add(source);
        const host = { ...this.#host, findUser: findNoUser };
        const commands = await followCommand(container.command, host, this.#findings);
        this.next.push(...commands.map((command) => inContainer(container, command)));
      }
      for (const selector of selectors) await this.#addRunning(runtime, selector);
    } catch (error) {
      this.runtimes.add(runtime);
      this.#findings.gaps.push(
        toGap(error, `Baton cannot tell what ${runtime.caller.args[0]} starts`),
      );
    }
  }

  async #addRunning(runtime: Runtime, selector: string): Promise<void> {
    for (const container of await runtime.list(selector)) {
      if (container.pid === 0 || this.pids.has(container.pid)) continue;
      const { args, user } = runtime.caller;
      const tool = (args[0] ?? '').replace(/-compose$/, '');
      this.selected.push({
        runtime: tool,
        selector,
        user: typeof user === 'string' ? user : user.name,
      });
      const pids = await listProcessTree(container.pid, this.#host);
      for (const pid of pids) this.pids.add(pid);
      const host = { run: this.#host.run, findUser: findNoUser };
      const commands = await readProcesses(pids, container.command, host);
      this.running.push(...commands.map((command) => inContainer(container, command)));
    }
  }
}
