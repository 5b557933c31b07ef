import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { Clock } from '../../../core/safety/time.ts';
import type { LocalMachine, ScriptResult } from '../../../local/machines.ts';
import { cut, heal, nodeAddress, type Direction, type CutTarget, type NodeName } from './net.ts';
import { bootArgv, forContainers, runIn, waitForBoot } from './nspawn.ts';

/**
 * One node of the rig: a machine that boots a real systemd, with its own address and a disk that
 * survives power loss. The local cloud's SSM and EC2 act on it.
 */

const rebootExitCode = 133;
/**
 * The cgroup v2 tree, whose freezer and kill act on a whole subtree. On a hybrid host, `trees` also
 * has systemd's v1 tree.
 */
const tree = existsSync('/sys/fs/cgroup/cgroup.controllers')
  ? '/sys/fs/cgroup'
  : '/sys/fs/cgroup/unified';
export const trees = [tree, '/sys/fs/cgroup/systemd'].filter((folder) =>
  existsSync(join(folder, 'cgroup.procs')),
);
const mountMs = 10_000;

export interface RigNodeOptions {
  readonly name: NodeName;
  readonly dir: string;
  readonly rootfs: string;
  readonly clock: Clock;
  /** This rig's cgroup folder, relative to the root of the tree. */
  readonly group: string;
  /** Read-only bind mounts, from a host path to a path in the machine. */
  readonly binds: readonly (readonly [from: string, to: string])[];
  /** `image` uses a separate block device, which can be made to hang. */
  readonly disk: 'memory' | 'image';
  readonly diskMiB: number;
  readonly runsContainers?: boolean | undefined;
}

const run = (...argv: string[]): void => {
  const [program = '', ...args] = argv;
  execFileSync(program, args, { stdio: 'pipe', timeout: mountMs });
};

export class RigNode implements LocalMachine {
  readonly name: NodeName;
  readonly root: string;
  readonly #options: RigNodeOptions;
  readonly #group: string;
  readonly #groups: readonly string[];
  #nspawn: ChildProcess | null = null;
  #init = 0;
  #frozen = false;
  #cutFromCloud = false;
  #off = false;
  /** Whether the SSM agent is running. */
  agent = true;
  /** The provider confirms a power-off without doing it. */
  powerLies = false;
  /** Stays down after a reboot, like a machine stuck in its firmware. */
  holdsAtReboot = false;

  constructor(options: RigNodeOptions) {
    this.#options = options;
    this.name = options.name;
    this.root = join(options.dir, options.name, 'root');
    this.#group = join(tree, options.group, options.name);
    this.#groups = trees.map((folder) => join(folder, options.group, options.name));
  }

  /** Creates its disk. */
  prepare(): void {
    const { dir, name, rootfs, disk, diskMiB } = this.#options;
    const nodeDir = join(dir, name);
    const store = join(nodeDir, 'disk');
    for (const folder of [store, this.root, ...this.#groups]) {
      mkdirSync(folder, { recursive: true });
    }
    if (disk === 'memory') run('mount', '-t', 'tmpfs', '-o', `size=${diskMiB}m`, 'tmpfs', store);
    else {
      const image = join(nodeDir, 'image');
      run('truncate', '-s', `${diskMiB}M`, image);
      run('mkfs.ext4', '-q', image);
      run('mount', '-o', 'loop', image, store);
    }
    for (const folder of ['upper', 'work']) mkdirSync(join(store, folder));
    const layers = `lowerdir=${rootfs},upperdir=${join(store, 'upper')},workdir=${join(store, 'work')}`;
    run('mount', '-t', 'overlay', 'overlay', '-o', layers, this.root);
  }

  async boot(): Promise<void> {
    const { name, binds, clock, runsContainers } = this.#options;
    const argv = bootArgv({
      name,
      root: this.root,
      network: `--network-namespace-path=/run/netns/${name}`,
      binds: binds.map(([from, to]) => `${from}:${to}`),
    });
    if (runsContainers) argv.push(...forContainers.flags);
    const enter = this.#groups.map((folder) => `echo 0 >${folder}/cgroup.procs`).join(' && ');
    const child = spawn('sh', ['-c', `${enter} && exec "$@"`, 'sh', 'systemd-nspawn', ...argv], {
      stdio: 'ignore',
      env: { ...process.env, ...(runsContainers && forContainers.env) },
    });
    this.#nspawn = child;
    this.#off = false;
    child.once('exit', (code) => {
      this.#nspawn = null;
      this.#init = 0;
      if (code === rebootExitCode && !this.holdsAtReboot) void this.boot().catch(() => undefined);
    });
    this.#init = await waitForBoot(child, name, clock);
  }

  /** Runs a script as root, as if at the machine's console. */
  sh(script: string, timeoutMs = 30_000): Promise<ScriptResult> {
    return this.run(script, {}, timeoutMs);
  }

  /** @throws Error with the script's output if it fails. */
  async must(script: string, timeoutMs?: number): Promise<string> {
    const { exitCode, stdout, stderr } = await this.sh(script, timeoutMs);
    if (exitCode !== 0) {
      throw new Error(
        `${this.name}: ${script.slice(0, 120)}: exit ${exitCode} ${stderr}${stdout}`.trim(),
      );
    }
    return stdout;
  }

  run(
    script: string,
    env: Readonly<Record<string, string>>,
    timeoutMs: number,
  ): Promise<ScriptResult> {
    if (this.#init === 0) {
      return Promise.resolve({ exitCode: 255, stdout: '', stderr: 'the machine is off' });
    }
    return runIn(this.#init, script, env, timeoutMs);
  }

  write(path: string, content: string, mode = 0o644): void {
    const file = join(this.root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, content, { mode });
  }

  freeze(): void {
    this.#frozen = true;
    writeFileSync(join(this.#group, 'cgroup.freeze'), '1');
  }

  thaw(): void {
    this.#frozen = false;
    writeFileSync(join(this.#group, 'cgroup.freeze'), '0');
  }

  /** Makes its disk block on every write. */
  hang(): void {
    run('fsfreeze', '-f', join(this.#options.dir, this.name, 'disk'));
  }

  unhang(): void {
    run('fsfreeze', '-u', join(this.#options.dir, this.name, 'disk'));
  }

  cut(target: CutTarget, directions?: readonly Direction[]): void {
    if (target === 'cloud' || target === 'all') this.#cutFromCloud = true;
    cut(this.name, target, directions);
  }

  heal(): void {
    this.#cutFromCloud = false;
    heal(this.name);
  }

  get address(): string {
    return nodeAddress[this.name];
  }

  get initPid(): number {
    return this.#init;
  }

  isUp(): boolean {
    return this.#init > 0;
  }

  reachable(): boolean {
    return this.agent && this.#init > 0 && !this.#frozen && !this.#cutFromCloud;
  }

  state(): 'running' | 'stopped' {
    return this.#off ? 'stopped' : 'running';
  }

  /**
   * Pulls the plug: every process ends without being asked to stop. The provider still reports the
   * machine as running.
   */
  async losePower(): Promise<void> {
    const child = this.#nspawn;
    if (child === null) return;
    const ended = once(child, 'exit');
    writeFileSync(join(this.#group, 'cgroup.kill'), '1');
    await ended;
    if (this.#frozen) this.thaw();
  }

  /** A power-off through the provider. */
  async powerOff(): Promise<void> {
    this.#off = true;
    if (!this.powerLies) await this.losePower();
  }

  /** The machine's journal, for debugging a failure. */
  async journal(): Promise<string> {
    const journalCommand = (filter: string, lines: number): string =>
      `journalctl --no-pager -o short-monotonic ${filter} | tail -n ${lines}`;
    return this.#frozen
      ? 'frozen'
      : (
          await this.sh(
            `${journalCommand("-u 'baton-guard*' -u init.scope", 200)}; ${journalCommand('', 200)}`,
            10_000,
          )
        ).stdout;
  }

  async close(): Promise<void> {
    if (this.#frozen) this.thaw();
    await this.losePower();
  }
}

/** Removes a rig's cgroups once they are empty. */
export const removeGroup = (group: string): void => {
  for (const folder of trees.map((path) => join(path, group)).filter((path) => existsSync(path))) {
    const folders = execFileSync('find', [folder, '-depth', '-type', 'd'], { encoding: 'utf8' })
      .trim()
      .split('\n');
    for (const path of folders) rmdirSync(path);
  }
};
