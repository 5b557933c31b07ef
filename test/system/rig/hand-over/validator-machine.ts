import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { systemClock as clock, randomHex } from '../../../../adapters/os/clock.ts';
import { crashLoopCause } from '../../../../guard/one-time/hand-over/started-client.ts';
import { RigNode, type RigNodeOptions } from '../node.ts';
import type { ControlPlane } from './control-plane.ts';
import { snapshotFiles, type Snapshot } from './disk.ts';
import { clientLog, paths, unit, unitFile, validator, type Settings, type Site } from './site.ts';
import { limitMs, waitFor } from './wait.ts';

/** One machine of a site, and what its operator does there. */

export type ClientState = 'running' | 'stopped' | 'crash-looping';
/** See kill-at.mjs. */
export type KillPoint = number | 'stop';

export const exitCodes = { done: 0, refused: 4, killed: 137 };

export const guardUnit = `baton-guard@${validator}.service`;
const timing = { pollMs: 500, movingPollMs: 500, stopMs: 10_000, leaseMs: 30_000 };

/** Acts like the OOM killer, so that a crash loop needs no change to the client or its files. */
const crasherUnit = `[Service]
ExecStart=/bin/sh -c 'while sleep 0.3; do systemctl kill --signal=SIGKILL ${unit}; done'
StandardError=null
`;

interface MachineOptions extends Pick<RigNodeOptions, 'name' | 'dir' | 'rootfs' | 'group'> {
  readonly site: Site;
  /** The folder of the bundled guard. */
  readonly release: string;
  readonly log: (text: string) => void;
}

export class ValidatorMachine extends RigNode {
  readonly #site: Site;
  readonly #log: MachineOptions['log'];

  constructor({ site, release, log, ...options }: MachineOptions) {
    const binds = [
      [process.execPath, '/usr/bin/node'],
      [release, '/opt/guard'],
      [join(import.meta.dirname, 'kill-at.mjs'), '/opt/kill-at.mjs'],
      ...site.programs,
    ] as const;
    super({ ...options, clock, binds, disk: 'memory', diskMiB: 1_024 });
    this.#site = site;
    this.#log = log;
  }

  /** Boots it with the client enabled but not yet started. */
  async setUp(
    settings: Settings,
    controlPlane: Pick<ControlPlane, 'getGuardConfig' | 'getEnvironment'>,
  ): Promise<void> {
    const variables = Object.entries(controlPlane.getEnvironment(this.name));
    const chain = this.#site.getGuardChain(this.name);
    const config = { ...controlPlane.getGuardConfig(this.name), chain, unit, paths, timing };
    this.prepare();
    this.write('/etc/machine-id', `${randomHex(16)}\n`);
    this.write('/etc/hostname', `${this.name}\n`);
    await this.boot();
    await this.edit({
      ...settings,
      [clientLog]: '',
      '/root/guard.json': JSON.stringify({
        ...config,
        launches: this.#site.launches,
        build: 'rig',
      }),
      '/etc/systemd/system/crasher.service': crasherUnit,
      [`/etc/systemd/system/${guardUnit}.d/aws.conf`]: `[Service]\nEnvironment=${variables.map((pair) => pair.join('=')).join(' ')}\n`,
    });
    await this.#site.setUp(this);
    await this.must(`systemctl enable ${unit}`);
  }

  /** @param pauseMs how long the operator takes before `systemctl daemon-reload`. */
  async edit(settings: Settings, pauseMs = 0): Promise<void> {
    for (const [path, text] of Object.entries(settings)) this.write(path, text);
    await sleep(pauseMs);
    if (unitFile in settings) await this.must('systemctl daemon-reload');
  }

  async show(property: string): Promise<string> {
    return (await this.must(`systemctl show -p ${property} --value ${unit}`)).trim();
  }

  /** The operator's files, and the unit as systemd has loaded it. */
  async snapshot(): Promise<Snapshot> {
    const shown = await this.must(
      `systemctl show -p ExecStart,UnitFileState,BindsTo,Restart,TimeoutStopUSec,RuntimeDirectory ${unit}`,
    );
    const properties = [...shown.matchAll(/^(\w+)=(.*?)(?: ; ignore_errors.*)?$/gm)].map(
      ([, name = '', value = '']) => [name, value] as const,
    );
    const unitText = await this.must(`systemctl cat ${unit}`);
    const waitsForGuard = String(unitText.includes(`After=${guardUnit}`));
    return { ...snapshotFiles(this, this.#site), ...Object.fromEntries(properties), waitsForGuard };
  }

  async setClientState(state: ClientState): Promise<void> {
    await this.must(
      `systemctl ${state === 'crash-looping' ? 'start' : 'stop'} crasher
      systemctl ${state === 'stopped' ? 'stop' : 'start'} ${unit}`,
      limitMs,
    );
    if (state !== 'crash-looping') return;
    await waitFor('a crash', async () => (await this.show('SubState')) !== 'running');
  }

  /**
   * Runs install.sh, and returns its output.
   * @throws Error if it exits with another code.
   */
  async runInstaller(flags: string, expectedCode = exitCodes.done, env = {}): Promise<string> {
    // In a session of its own, as over SSH. Otherwise all machines' commands get one share of the CPU.
    const command = `setsid --wait sh /opt/guard/install.sh --validator ${validator} --unit ${unit} ${flags} 2>&1`;
    const { exitCode, stdout } = await this.run(command, env, limitMs);
    const transcript = `${this.name}$ install.sh ${flags}\n${stdout}exit ${exitCode}`;
    this.#log(transcript);
    if (exitCode === expectedCode) return stdout;
    if (stdout.includes(crashLoopCause) && (await this.#isCrashLooping())) {
      // The client was killed before it could show that it uses its guard. The advice must work.
      await this.must('systemctl stop crasher');
      const output = await this.runInstaller(flags, expectedCode, env);
      await this.setClientState('crash-looping');
      return output;
    }
    throw new Error(`${transcript}, expected ${expectedCode}`);
  }

  async #isCrashLooping(): Promise<boolean> {
    return (await this.run('systemctl is-active crasher', {}, limitMs)).exitCode === 0;
  }

  async installGuard(): Promise<void> {
    await this.runInstaller('--config /root/guard.json --keep-running');
  }

  /** @returns true if the command had finished its last step. */
  async killInstaller(flags: string, point: KillPoint): Promise<boolean> {
    const env = { NODE_OPTIONS: '--import=/opt/kill-at.mjs', KILL_AT: String(point) };
    const output = await this.runInstaller(flags, exitCodes.killed, env);
    if (point === 'stop') return false;
    if (/^Step \d/m.test(output)) return /^Step (\d+) of \1\b/m.test(output);
    if (point === 1) throw new Error(`${flags} took no step:\n${output}`);
    // An earlier run has left it nothing to do.
    return true;
  }

  /** Cuts the power, and boots again. */
  async reboot(): Promise<void> {
    await this.losePower();
    await this.boot();
  }

  /** Restarts the client with nothing that could keep it from using a key on its disk. */
  async startWithoutGuard(): Promise<void> {
    await this.must(
      `set -e; systemctl stop ${unit} ${guardUnit}
      rm -f ${unitFile}.d/baton.conf; systemctl daemon-reload; systemctl start ${unit}`,
      limitMs,
    );
  }

  listDuties(): string[] {
    return this.#site.listDuties(this);
  }

  /** A duty that it repeats, as CometBFT does after a restart, does not count. */
  async waitForSignature(): Promise<void> {
    const before = new Set(this.listDuties());
    await waitFor(`a signature of ${this.name}`, async () =>
      this.listDuties().some((duty) => !before.has(duty)),
    );
  }
}
