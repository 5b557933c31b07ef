import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Clock } from '../../../core/safety/time.ts';
import type { ScriptResult } from '../../../local/machines.ts';
import { trees } from './node.ts';
import { bootArgv, initOf, runIn, waitUp } from './nspawn.ts';

/**
 * A machine that systemd-nspawn boots, with real units and cgroups, and no network but its own
 * loopback, unless it shares this machine's.
 */

export class RigMachine {
  readonly #nspawn: ChildProcess;
  readonly #ended: Promise<unknown>;
  #init = 0;

  private constructor(nspawn: ChildProcess) {
    this.#nspawn = nspawn;
    this.#ended = once(nspawn, 'exit');
  }

  /** What it writes is gone with it. @throws Error when it is not up in time. */
  static async boot(options: {
    rootfs: string;
    name: string;
    clock: Clock;
    binds?: readonly string[];
    /**
     * It reaches this machine's loopback, and boots in this cgroup so that others can run beside
     * it.
     */
    sharedIn?: string;
    /** It may run containers, boots in this cgroup, and writes to `rootfs` itself. */
    containersIn?: string;
  }): Promise<RigMachine> {
    const { rootfs, name, clock, binds = [], sharedIn, containersIn } = options;
    const group = sharedIn ?? containersIn;
    const argv = [
      ...(containersIn
        ? ['--capability=all', '--system-call-filter=add_key keyctl bpf']
        : ['--volatile=overlay']),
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
        // The controllers of cgroup v1 would be read-only there.
        env: { ...process.env, ...(containersIn && { SYSTEMD_NSPAWN_UNIFIED_HIERARCHY: '1' }) },
      }),
    );
    try {
      machine.#init = await waitUp(machine.#nspawn, name, clock);
      return machine;
    } catch (error) {
      await machine.powerOff();
      throw error;
    }
  }

  run(
    script: string,
    env: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ScriptResult> {
    return runIn(this.#init, script, env, timeoutMs);
  }

  /** The power goes: nothing in it runs any more, and nothing was told to stop. */
  async powerOff(): Promise<void> {
    const init = initOf(this.#nspawn);
    if (init > 0) process.kill(init, 'SIGKILL');
    else this.#nspawn.kill('SIGKILL');
    await this.#ended;
  }
}
