import { join } from 'node:path';
import { BatonError } from '../../core/errors.ts';
import { wipe } from '../../adapters/os/key-files.ts';
import type { DrillChain, DrillNode } from '../drill/chain.ts';
import type { LocalRequest } from './control.ts';

/** A simulated node that the user can break and repair. */
export class PracticeNode {
  readonly node: DrillNode;
  readonly #chain: DrillChain;
  readonly #units: readonly string[];
  readonly #faults = new Set<string>();

  /** @param units the units that it starts at boot. */
  constructor(node: DrillNode, chain: DrillChain, units: readonly string[]) {
    this.node = node;
    this.#chain = chain;
    this.#units = units;
  }

  get state(): string {
    const power = this.node.sandbox.state();
    return power === 'running' && this.#faults.size > 0
      ? `broken: ${[...this.#faults].join(', ')}`
      : power;
  }

  /** @returns a message that says what happened. */
  async break(how: LocalRequest['how']): Promise<string> {
    const { sandbox, name } = this.node;
    const isDown = sandbox.state() !== 'running' || (how === 'crash' && this.#faults.has('freeze'));
    if (isDown && how !== 'destroy' && how !== 'power-off') {
      throw new BatonError('InputInvalid', `${name} is ${this.state}`, {
        fix: `baton local mend ${name}`,
      });
    }
    this.#faults.add(how);
    switch (how) {
      case 'crash':
        await this.#chain.breakProcess(this.node);
        return `The validator on ${name} has died and cannot start.`;
      case 'freeze':
        sandbox.freeze();
        return `Every process on ${name} is frozen.`;
      case 'cut':
        sandbox.cut();
        return `${name} is cut off from the cloud, but not from its chain.`;
      case 'power-off':
        await sandbox.powerOff();
        return `${name} has lost its power.`;
      case 'destroy':
        await sandbox.destroy();
        return `${name} is gone for good.`;
    }
  }

  /**
   * Ends every fault, and does what an operator would do on a fenced machine. The lease still
   * decides who signs.
   */
  async mend(): Promise<string> {
    const { sandbox, name, validator } = this.node;
    if (sandbox.state() === 'terminated') {
      throw new BatonError('InputInvalid', `${name} is gone for good`, {
        fix: 'Start afresh: baton local stop, then baton local',
      });
    }
    this.#chain.repair(this.node);
    sandbox.heal();
    if (sandbox.state() === 'running') {
      sandbox.thaw();
    } else {
      // On a real machine /run is in memory, so the power cut has emptied it.
      wipe(join(sandbox.root, 'run', 'baton', validator));
      await sandbox.powerOn();
    }
    // A fence command that could not reach the machine arrives now, and would stop the guard again.
    await sandbox.caughtUp();
    for (const unit of new Set([...this.#units, this.#chain.unitName])) {
      await sandbox.systemctl('unmask', unit);
    }
    for (const unit of this.#units) await sandbox.systemctl('start', unit);
    this.#faults.clear();
    return `${name} runs again. If it is in quarantine: baton readmit ${validator} ${name}`;
  }
}
