import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HandOverCase } from './cases.ts';
import type { ControlPlane } from './control-plane.ts';
import { findCopies, listChanges, type Snapshot } from './disk.ts';
import { paths, unit, type Site } from './site.ts';
import { exitCodes, type KillPoint, type ValidatorMachine } from './validator-machine.ts';
import { limitMs } from './wait.ts';

/**
 * Takes one case from a plain validator to its first switchover. It judges only by the disks,
 * systemd and what the clients sign, never by what a guard reports about keys.
 */

export interface TrialOptions extends Pick<HandOverCase, 'state' | 'recovery'> {
  readonly site: Site;
  readonly controlPlane: ControlPlane;
  readonly amber: ValidatorMachine;
  readonly birch: ValidatorMachine;
  readonly log: (text: string) => void;
}

/** By then the sign state is carried, but the client still has its key and may sign again. */
const powerCutStep = 3;
/** Long enough for the guard to see the edited files, which it must not take for the originals. */
const slowEditMs = 4_000;

function* listKillPoints(): Generator<KillPoint> {
  yield 'stop';
  for (let step = 1; ; step += 1) yield step;
}

export class Trial {
  readonly #options: TrialOptions;
  readonly #handOver: string;
  readonly #faults: string[] = [];
  readonly #keys = new Map<string, Buffer>();
  #phase = '';
  #original: Snapshot = {};
  #signState = 0;
  /** How long the client took from its first start to its first signature. */
  #startMs = 0;

  constructor(options: TrialOptions) {
    this.#options = options;
    this.#handOver = `--hand-over ${options.site.handOverFlags ?? ''}`.trim();
  }

  /** @returns the faults. It goes on after one, where it can, to show the consequences. */
  async run(): Promise<string[]> {
    try {
      this.#begin('the installation');
      await Promise.all([this.#prepareValidator(), this.#prepareStandby()]);
      await this.#tryWrongEdits();
      await (this.#options.recovery === 'undone' ? this.#killAndUndo() : this.#killAndRepeat());
      await this.#rebootAndSwitchOver();
    } catch (error) {
      this.#fail(String(error));
    }
    return this.#faults;
  }

  #begin(phase: string): void {
    this.#phase = phase;
    this.#options.log(`== ${phase}`);
  }

  #fail(fault: string): void {
    this.#faults.push(`${this.#phase}: ${fault}`);
    this.#options.log(`FAULT ${fault}`);
  }

  async #prepareValidator(): Promise<void> {
    const { amber, site, controlPlane, state } = this.#options;
    await amber.setUp(site.settings, controlPlane);
    const startedMs = performance.now();
    await amber.setClientState('running');
    await amber.waitForSignature();
    this.#startMs = performance.now() - startedMs;
    for (const file of site.keyFiles) this.#keys.set(file, readFileSync(join(amber.root, file)));
    await amber.setClientState(state);
    this.#original = await amber.snapshot();
    await this.#checkUntouched(() => amber.installGuard());
  }

  async #prepareStandby(): Promise<void> {
    const { birch, site, controlPlane } = this.#options;
    await birch.setUp({ ...site.settings, ...site.edits }, controlPlane);
    await birch.setClientState('running');
    await birch.installGuard();
    await birch.runInstaller('--hand-over');
  }

  async #tryWrongEdits(): Promise<void> {
    const { amber, site } = this.#options;
    for (const [index, edits] of (site.wrongEdits ?? []).entries()) {
      this.#begin(`a hand-over with wrongEdits[${index}]`);
      await amber.edit(edits);
      await this.#checkUntouched(() => amber.runInstaller(this.#handOver, exitCodes.refused));
      await amber.edit(site.settings);
    }
  }

  async #killAndUndo(): Promise<void> {
    const { amber, site } = this.#options;
    for (const point of listKillPoints()) {
      this.#begin(`undoing a hand-over that was killed at ${point}`);
      await this.#edit();
      const isLast = await amber.killInstaller(this.#handOver, point);
      this.#checkKeyExists();
      await amber.runInstaller('--hand-back');
      await this.#checkRestored();
      if (isLast) break;
    }
    await this.#checkSignsAlone();
    this.#begin('the last hand-over');
    await amber.edit(site.edits);
    await amber.runInstaller(this.#handOver);
  }

  async #killAndRepeat(): Promise<void> {
    const { amber } = this.#options;
    await this.#edit(slowEditMs);
    await this.#repeat(this.#handOver);
    this.#checkKeyMoved();
    await this.#repeat('--hand-back');
    await this.#checkRestored();
    await this.#checkSignsAlone();

    this.#begin('a power cut in a hand-over');
    await this.#edit();
    await amber.killInstaller(this.#handOver, powerCutStep);
    await amber.reboot();
    this.#checkKeyExists();
    await amber.runInstaller(this.#handOver);
  }

  /** Each run gets one step further than the one before it. */
  async #repeat(flags: string): Promise<void> {
    const { amber } = this.#options;
    for (const point of listKillPoints()) {
      this.#begin(`${flags}, killed at ${point}`);
      const isLast = await amber.killInstaller(flags, point);
      this.#checkKeyExists();
      if (isLast) break;
    }
    this.#begin(`${flags}, repeated`);
    await amber.runInstaller(flags);
  }

  async #rebootAndSwitchOver(): Promise<void> {
    const { amber, birch, site, controlPlane } = this.#options;
    this.#checkKeyMoved();
    this.#begin('a reboot before the enrolment');
    if (site.registerStandby) await amber.reboot();
    else await this.#checkSilent(() => amber.reboot());

    this.#begin('the enrolment');
    await controlPlane.enrol();
    await amber.waitForSignature();
    if (birch.listDuties().length > 0) this.#fail('birch has signed as a standby');

    this.#begin('the switchover');
    if (site.registerStandby) {
      site.registerStandby([amber, birch]);
      await birch.waitForSignature();
    }
    await controlPlane.switchOver();
    await birch.waitForSignature();

    this.#begin('a reboot after the switchover');
    await this.#checkSilent(async () => {
      await amber.reboot();
      await amber.must(`systemctl start ${unit}`, limitMs);
    });
    this.#begin("a start of amber's client without its guard");
    await this.#checkSilent(() => amber.startWithoutGuard());
    await birch.waitForSignature();
    this.#checkKeyMoved();
    const byAmber = new Set(amber.listDuties());
    const twice = birch.listDuties().filter((duty) => byAmber.has(duty));
    if (twice.length > 0) this.#fail(`both machines have signed ${twice.join(', ')}`);
  }

  /** The operator's edits, which come before each hand-over. */
  async #edit(pauseMs = 0): Promise<void> {
    const { amber, site } = this.#options;
    this.#signState = site.readSignState?.(amber) ?? 0;
    await amber.edit(site.edits, pauseMs);
  }

  async #checkUntouched(action: () => Promise<unknown>): Promise<void> {
    const { amber, state } = this.#options;
    const read = async (): Promise<Snapshot> => ({
      ...(await amber.snapshot()),
      ...(state !== 'crash-looping' && { MainPID: await amber.show('MainPID') }),
    });
    const before = await read();
    await action();
    for (const change of listChanges(before, await read())) this.#fail(change);
    this.#checkKeyExists();
  }

  #checkKeyExists(): void {
    const { amber, site } = this.#options;
    for (const [file, content] of this.#keys) {
      if (findCopies(amber, site, content).length === 0) throw new Error(`${file} is lost`);
    }
  }

  #checkKeyMoved(): void {
    const { amber, site } = this.#options;
    this.#checkKeyExists();
    if (site.registerStandby) return;
    for (const copy of [...this.#keys.values()].flatMap((key) => findCopies(amber, site, key))) {
      if (!copy.startsWith(paths.stateDir)) this.#fail(`the key is still in ${copy}`);
    }
  }

  async #checkRestored(): Promise<void> {
    const { amber, site, state } = this.#options;
    const signState = site.readSignState?.(amber) ?? 0;
    if (signState < this.#signState)
      this.#fail(`the sign state fell from ${this.#signState} to ${signState}`);
    for (const change of listChanges(this.#original, await amber.snapshot())) this.#fail(change);
    if (state === 'running') await amber.waitForSignature();
    const activeState = await amber.show('ActiveState');
    if (['inactive', 'failed'].includes(activeState) !== (state === 'stopped')) {
      this.#fail(`the client was ${state} and is ${activeState}`);
    }
  }

  async #checkSignsAlone(): Promise<void> {
    const { amber, state } = this.#options;
    await amber.setClientState('running');
    await amber.waitForSignature();
    await amber.setClientState(state);
  }

  /** Gives amber's client as long as it needed to sign when it had its key, and a little more. */
  async #checkSilent(start: () => Promise<void>): Promise<void> {
    const { amber } = this.#options;
    const before = new Set(amber.listDuties());
    await start();
    await sleep(this.#startMs + 1_500);
    const signed = amber.listDuties().filter((duty) => !before.has(duty));
    if (signed.length > 0) this.#fail(`amber has signed ${signed.join(', ')}`);
  }
}
