import { injectHostFault } from '../faults/host-faults.ts';
import { getMachineId, listHolders, requireFleetRecovery, type FleetOptions } from '../fleet.ts';
import type { Liveness } from '../checks/liveness.ts';
import type { Machine } from '../node/machine.ts';
import type { Prng } from '../prng.ts';
import { robin } from '../operators.ts';
import { followAdvice, repair } from '../repair.ts';
import { advance } from '../unattended.ts';
import { isPage } from '../../../support/pages.ts';
import type { World } from '../world.ts';
import { isDeclaredSafe } from './checker.ts';
import { startDrain, type Command } from './commands.ts';

/** What a scenario for machines is written with. */

type Fleet = Omit<FleetOptions, 'validators'>;

export interface MachineScenario {
  readonly name: string;
  readonly fleet: Fleet | ((random: Prng) => Fleet);
  /** The default is the run's size. */
  readonly validators?: number;
  /** Scales the chance of every random fault. The default is 1. */
  readonly faultRate?: number;
  readonly run: (stage: Stage) => Promise<void>;
}

const maxCommandMs = 300_000;
/** For a repaired machine to boot, catch up and leave its quarantine. */
const rejoinMs = 70_000;
const maxDrains = 3;

export class Stage {
  readonly world: World;
  /** For the scenario's own choices. */
  readonly random: Prng;
  /** No random faults are injected, so the scenario can expect one exact outcome. */
  readonly isCalm: boolean;
  readonly liveness: Liveness[] = [];
  /** The StopInstances calls that met a running machine. */
  powerOrders = 0;
  readonly #folder: string;

  constructor(world: World, random: Prng, isCalm: boolean, folder: string) {
    this.#folder = folder;
    this.world = world;
    this.random = random;
    this.isCalm = isCalm;
  }

  machine(name: string): Machine {
    return this.world.machine(getMachineId(name));
  }

  /** Lets time pass. After a violation of safety none does. */
  wait(lengthMs: number, isOver: () => boolean = () => false): Promise<void> {
    return advance(this.world, lengthMs, () => this.world.checker.isUnsafe || isOver());
  }

  async finish(command: Command): Promise<Command> {
    await this.wait(maxCommandMs, () => command.isOver);
    command.kill();
    return command;
  }

  expect(what: string, actual: number | boolean, expected: number | boolean): void {
    if (actual === expected || this.world.checker.isUnsafe) return;
    this.world.checker.violateLiveness(`${what}: expected ${expected}, found ${actual}`);
  }

  expectIfCalm(...args: Parameters<Stage['expect']>): void {
    if (this.isCalm) this.expect(...args);
  }

  countHeldBy(name: string): number {
    return listHolders(this.world).filter((holder) => holder === name).length;
  }

  /** The requests for approval that approvers were notified of. */
  countRequests(): number {
    const requests = this.world.published.filter(
      ({ attributes: { kind, over } }) => kind === 'waiting' && over !== 'true',
    );
    return new Set(requests.map((request) => request.attributes['page'] ?? request)).size;
  }

  /** The incidents that a pager would have opened, apart from planned moves' requests. */
  countPages(sinceMs = 0): number {
    const pages = this.world.published
      .filter((entry) => entry.atMs >= sinceMs && isPage(entry))
      .filter(
        ({ attributes: { kind, severity } }) => kind !== 'waiting' || severity === 'critical',
      );
    return new Set(pages.map((page) => page.attributes['page'] ?? page)).size;
  }

  /** Waits for a random moment of a drain: shortly after some validator's term is taken. */
  async waitForMiddle(): Promise<void> {
    const { world, random } = this;
    let terms = 1 + random.int(world.validators.length);
    world.writeListeners.push(({ pk, before, after }) => {
      if (pk.startsWith('lease#') && before?.['term']?.N !== after?.['term']?.N) terms -= 1;
    });
    await this.wait(90_000, () => terms <= 0);
    await this.wait(random.between(0, random.chance(0.5) ? 500 : 5_000));
  }

  /** It stays down for good, or comes back by itself. */
  kill(name: string): void {
    const fault = this.random.pick(['crash', 'crash', 'powerOff', 'reboot', 'freeze'] as const);
    injectHostFault(this.machine(name), fault, this.random.between(5_000, 60_000));
  }

  /** Ends the faults. Every validator must sign again: by itself, or else after a repair. */
  async recover(): Promise<void> {
    const { world } = this;
    const results = await requireFleetRecovery(world);
    this.liveness.push(...results);
    if (world.checker.isUnsafe || results.every(({ result }) => result === 'recovered')) return;
    await followAdvice(world, this.#folder);
    await repair(world);
  }

  /** After the faults, running the command again must empty the machine. */
  async drainAgain(name: string): Promise<void> {
    const machine = this.machine(name);
    for (let run = 0; run < maxDrains && !this.world.checker.isUnsafe; run += 1) {
      if ((await this.finish(startDrain(this.world, [name]))).isSafeToReboot) {
        if (!isDeclaredSafe(this.world.table, machine.id)) {
          this.world.checker.violate(`${name} is said to be safe to reboot, and its record is not`);
        }
        return;
      }
      await this.repairMachines();
      // A new holder that failed without a known cause needs an operator to leave its quarantine.
      if (run === 1) await this.#readmitAll();
    }
    this.expect(`${name} is safe to reboot after ${maxDrains} more drains`, false, true);
  }

  async #readmitAll(): Promise<void> {
    const { operators, validators } = this.world;
    for (const { config } of validators) void operators.readmitAll(robin, config);
    await this.wait(rejoinMs);
  }

  async repairMachines(): Promise<void> {
    this.world.log('An operator repairs every machine.');
    for (const node of this.world.nodes) node.heal();
    await this.wait(rejoinMs);
  }
}
