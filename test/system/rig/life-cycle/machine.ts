import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock, randomHex } from '../../../../adapters/os/clock.ts';
import { forwardPort } from '../net.ts';
import { RigNode, type RigNodeOptions } from '../node.ts';
import { eventually } from './eventually.ts';

/** An EC2 instance of the life cycle, with a network of its own, so that it has the guide's ports. */

export const machineIds = {
  amber: 'i-0a11ce0000000001',
  birch: 'i-0b0b000000000002',
  cedar: 'i-0ceda00000000003',
};

const commandMs = 600_000;
/** A login shell, in which sudo keeps the account's endpoints. */
const shell = `set -ae; . /etc/environment; PATH=/usr/local/bin:$PATH; HOME=/root; set +a; cd; exec 2>&1`;

interface MachineOptions extends Omit<RigNodeOptions, 'clock' | 'disk' | 'diskMiB'> {
  readonly log: (text: string) => void;
}

export class Machine extends RigNode {
  readonly id = machineIds[this.name];
  readonly #log: MachineOptions['log'];
  #power: PromiseWithResolvers<void> | undefined;
  #booting: Promise<void> | undefined;

  constructor({ log, ...options }: MachineOptions) {
    const binds = [[process.execPath, '/usr/bin/node'], ...options.binds] as const;
    super({ ...options, binds, clock, disk: 'memory', diskMiB: 4_096 });
    this.#log = log;
    this.prepare();
    this.write('/etc/machine-id', `${randomHex(16)}\n`);
    this.write('/etc/hosts', '127.0.0.1 localhost\n');
    this.write('/etc/resolv.conf', '');
    this.write('/etc/hostname', `${this.name}\n`);
  }

  /** Without power, EC2 shows the instance as pending. */
  override async boot(): Promise<void> {
    await this.#power?.promise;
    if (this.isUp()) return;
    await (this.#booting ??= super.boot().finally(() => (this.#booting = undefined)));
  }

  async reboot(): Promise<void> {
    await this.sh('systemctl poweroff');
    await eventually(() => assert(!this.isUp(), `${this.name} does not shut down`));
    await this.boot();
  }

  async cutPower(): Promise<void> {
    this.#power = Promise.withResolvers();
    this.cut('all');
    await this.losePower();
  }

  async restorePower(): Promise<void> {
    this.heal();
    this.#power?.resolve();
    await this.boot();
  }

  /** Serves a loopback URL of the test on this machine's loopback. */
  forward(url: string, port?: string): void {
    forwardPort(this.name, new URL(url).port, port);
  }

  read(path: string): string {
    return readFileSync(join(this.root, path), 'utf8');
  }

  /** An operator types a script here. @throws Error at the first command that fails. */
  async type(script: string): Promise<string> {
    const { exitCode, stdout } = await this.sh(`${shell}\n${script}`, commandMs);
    const transcript = `${this.name}$ ${script.trim()}\n${stdout}`;
    this.#log(transcript);
    if (exitCode !== 0) throw new Error(`${transcript}exit ${exitCode}`);
    return stdout;
  }

  runInstaller(names: { validator: string; unit: string }, flags: string): Promise<string> {
    const { validator, unit } = names;
    return this.type(
      `sudo /opt/baton/${validator}/current/install.sh --validator ${validator} --unit ${unit} ${flags}`,
    );
  }
}
