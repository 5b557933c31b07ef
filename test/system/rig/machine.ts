import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Clock } from '../../../core/safety/time.ts';
import type { ScriptResult } from '../../../local/machines.ts';
import { trees } from './node.ts';
import { bootArgv, findInitPid, forContainers, runIn, waitForBoot } from './nspawn.ts';

/**
 * A machine booted by systemd-nspawn, with real units and cgroups. Its only network is its own
 * loopback, unless it shares the host's.
 */

export class RigMachine {
  readonly #nspawn: ChildProcess;
  readonly #ended: Promise<unknown>;
  #init = 0;

  private constructor(nspawn: ChildProcess) {
    this.#nspawn = nspawn;
    this.#ended = once(nspawn, 'exit');
  }

  /** Its writes are discarded when it stops. @throws Error if it does not boot in time. */
  static async boot(options: {
    rootfs: string;
    name: string;
    clock: Clock;
    binds?: readonly string[];
    writableBinds?: readonly string[];
    /** Shares the host's loopback, and boots in this cgroup so that others can run alongside. */
    sharedIn?: string;
    /** It may run containers, boots in this cgroup, and writes to `rootfs` itself. */
    containersIn?: string;
  }): Promise<RigMachine> {
    const { rootfs, name, clock, binds = [], sharedIn, containersIn } = options;
    const group = sharedIn ?? containersIn;
    const argv = [
      ...(containersIn ? forContainers.flags : ['--volatile=overlay']),
      ...(options.writableBinds ?? []).map((bind) => `--bind=${bind}`),
      ...bootArgv({
        name,
        root: rootfs,
        network: sharedIn ? '--resolv-conf=off' : '--private-network',
        binds,
      }),
    ];
    const enter = group
      ? trees.map(
          (tree) =>
            `mkdir -p ${tree}/${group}/${name}; echo 0 >${tree}/${group}/${name}/cgroup.procs;`,
        )
      : [];
    const machine = new RigMachine(
      spawn('sh', ['-ec', `${enter.join('')} exec systemd-nspawn "$@"`, 'sh', ...argv], {
        stdio: 'ignore',
        env: { ...process.env, ...(containersIn && forContainers.env) },
      }),
    );
    try {
      machine.#init = await waitForBoot(machine.#nspawn, name, clock);
      return machine;
    } catch (error) {
      await machine.powerOff();
      throw error;
    }
  }

  /** The pid of its systemd, whose namespaces a program enters to run in the machine. */
  get initPid(): number {
    return this.#init;
  }

  run(
    script: string,
    env: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ScriptResult> {
    return runIn(this.#init, script, env, timeoutMs);
  }

  /** Cuts the power: every process ends without being asked to stop. */
  async powerOff(): Promise<void> {
    const init = findInitPid(this.#nspawn);
    if (init > 0) process.kill(init, 'SIGKILL');
    else this.#nspawn.kill('SIGKILL');
    await this.#ended;
  }
}
