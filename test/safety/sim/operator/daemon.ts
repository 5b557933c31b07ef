import { mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import {
  voteTypes,
  type Proposal,
  type Vote,
} from '../../../../chains/cometbft/node/privval/read.ts';
import { getNodeCode } from '../../../../chains/registries/nodes.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import type { GuardConfig } from '../../../../guard/config/config.ts';
import type { Succession } from '../../../../guard/machine/succession.ts';
import type { ValidatorUnit } from '../../../../guard/unit/validator-unit.ts';
import type { CommandResult } from '../../../../adapters/os/commands.ts';
import type { Daemon } from '../node/guard-run.ts';
import type { Machine } from '../node/machine.ts';
import type { Proc } from '../node/proc.ts';
import { Docker } from './docker.ts';
import { createExec, openValidatorUnit } from './guard-host.ts';
import { currentMachine } from './sandbox.ts';
import { Signer } from './signer.ts';
import { defineValidator, failure, printed, MachineSystemd, unitName } from './systemd.ts';
import { AfterGuard } from './after-guard.ts';
import type { After } from '../../../../local/systemd/host.ts';

/** A machine's validator of kind `systemd`: the machine's side, with a fake systemd and Docker. */

export interface DaemonOptions {
  /** A real folder of this machine's own. */
  readonly folder: string;
  /** Called when the guard starts a program that has no fake. */
  readonly onUnknownProgram: (commandLine: string) => void;
}

const createDriver = await getNodeCode({ kind: 'systemd' }).driver();

export class SystemdDaemon implements Daemon {
  readonly guardFile: Daemon['guardFile'];
  readonly createDriver = createDriver;
  /** Null if the unit runs the validator directly. */
  readonly docker: Docker | null;
  readonly #machine: Machine;
  readonly #options: DaemonOptions;
  readonly #keyDir: string;
  readonly #signer: Signer;
  #systemd: MachineSystemd;
  #afterGuard!: AfterGuard;
  #kernel: Proc | null = null;

  constructor(machine: Machine, options: DaemonOptions) {
    const { random } = machine.options;
    this.#machine = machine;
    this.#options = options;
    this.#keyDir = join(options.folder, 'run');
    const stateDir = join(options.folder, 'state');
    mkdirSync(stateDir, { recursive: true });
    const after = this.#after;
    const shutdownMs = random.pick([random.between(50, 400), random.between(1_000, 9_000), null]);
    const signer = new Signer({ keyDir: this.#keyDir, after, shutdownMs });
    this.#signer = signer;
    this.docker = random.chance(0.8)
      ? new Docker({ signer, after, random, restarts: random.chance(0.3) })
      : null;
    this.#systemd = this.#newSystemd();
    this.guardFile = {
      unit: unitName,
      paths: { keyDir: this.#keyDir, stateDir },
      chain: {
        kind: 'systemd',
        healthCommand: ['health'],
        readinessCommand: ['ready'],
        watermarkCommand: random.chance(0.5) ? ['last-slot'] : null,
        stateCheckCommand: null,
      },
    };
  }

  get publicKey(): string | null {
    return this.#signer.publicKey;
  }

  readonly #after: After = (lengthMs, action) => {
    const kernel = this.#kernel;
    this.#machine.options.scheduler.after(lengthMs, `${this.#machine.name} machine`, () => {
      kernel?.deliver(action);
    });
  };

  #newSystemd(): MachineSystemd {
    const main = this.docker ?? this.#signer;
    return new MachineSystemd({
      main,
      definition: defineValidator(main, 'systemd'),
      after: this.#after,
      nowMs: () => this.#machine.options.scheduler.nowMs,
      boot: this.#machine.host.boots,
      isMasked: () => this.#machine.nodeMasked,
    });
  }

  openUnit(config: GuardConfig, clock: Clock): ValidatorUnit {
    return openValidatorUnit(config, {
      clock,
      disk: this.#machine.disk,
      program: this.#signer.commandLine,
      isRunning: () => this.#systemd.isRunning,
    });
  }

  hostGuard<T>(proc: Proc, guard: () => T): T {
    const exec = createExec(this.#machine, { proc, after: this.#after }, (argv, reply) => {
      if (!this.#run(argv, reply)) this.#options.onUnknownProgram(argv.join(' '));
    });
    return currentMachine.run(exec, guard);
  }

  #run([program, ...args]: readonly string[], reply: (result: CommandResult) => void): boolean {
    const { synced, options } = this.#machine;
    switch (program) {
      case 'systemctl':
        return this.#systemd.systemctl(args, reply);
      case '/usr/bin/docker':
        return this.docker?.docker(args, reply) === true;
      case 'health':
        reply(printed(JSON.stringify({ synced, height: options.head() - (synced ? 0 : 10) })));
        return true;
      case 'ready':
        reply(this.publicKey === null ? failure : printed());
        return true;
      case 'last-slot':
        reply(printed(String(this.#signer.lastSlot)));
        return true;
      default:
        return false;
    }
  }

  /** The daemon signs one vote per height. */
  requestSignature(duty: Vote | Proposal): void {
    const isDue = duty.kind === 'vote' && duty.type === voteTypes.precommit;
    if (!isDue || this.docker?.isPaused === true) return;
    const key = this.#signer.sign(Number(duty.height));
    if (key !== null) this.#machine.options.onSigned({ ...duty, round: 0 }, '', key);
  }

  fence(): boolean {
    this.#systemd.kill();
    this.#afterGuard.wipeKey();
    if (this.docker?.isHung === true) return false;
    this.docker?.disableRestart();
    this.docker?.stop(0, () => undefined);
    return true;
  }

  onBoot(): void {
    this.#kernel = this.#machine.program('kernel');
    this.#systemd = this.#newSystemd();
    this.#afterGuard = new AfterGuard({
      systemd: this.#systemd,
      after: this.#after,
      keyDir: this.#keyDir,
    });
    this.docker?.onBoot();
  }

  onPowerLoss(): void {
    this.#signer.vanish();
    rmSync(this.#keyDir, { recursive: true, force: true });
  }

  setStartLock(isLocked: boolean): void {
    this.#systemd.isStartLocked = isLocked;
  }

  openSuccession(): Succession {
    return this.#afterGuard.open();
  }

  onGuardReady(): void {
    this.#afterGuard.onGuardReady();
  }

  onGuardExit(): void {
    this.#afterGuard.onGuardExit();
  }
}
