import { join } from 'node:path';
import { BatonError } from '../../../core/errors.ts';
import type { NodeId } from '../../../core/safety/ids.ts';
import { loseContent } from '../../../local/node/tmpfs.ts';
import type { NodeSandbox } from '../../../local/node/sandbox.ts';
import type { DrillChain, DrillNode } from '../../operations/sandbox/chain.ts';
import type { LocalRequest } from './control.ts';

/** One validator's node on a machine. */
interface HostedNode {
  readonly node: DrillNode;
  readonly chain: DrillChain;
  /** The units that it starts at boot. */
  readonly units: readonly string[];
}

/** A simulated machine that the user can break and repair, with every validator on it. */
export class PracticeMachine {
  readonly id: NodeId;
  readonly sandbox: NodeSandbox;
  readonly #hosted: HostedNode[] = [];
  /** The faults of each validator. Only a crash can hit some of them and not others. */
  readonly #faults = new Map<string, Set<LocalRequest['how']>>();

  constructor(id: NodeId, sandbox: NodeSandbox) {
    this.id = id;
    this.sandbox = sandbox;
  }

  get nodes(): readonly DrillNode[] {
    return this.#hosted.map(({ node }) => node);
  }

  add(hosted: HostedNode): void {
    this.#hosted.push(hosted);
  }

  getState(validator: string): string {
    const power = this.sandbox.state();
    const faults = this.#faults.get(validator);
    return power === 'running' && faults ? `broken: ${[...faults].join(', ')}` : power;
  }

  /** @returns a message that says what happened. */
  async break(
    name: string,
    { how, validator }: Pick<LocalRequest, 'how' | 'validator'>,
  ): Promise<string> {
    const { sandbox } = this;
    const affected = this.#hosted.filter(
      ({ node }) => how !== 'crash' || (validator ?? node.validator) === node.validator,
    );
    const validators = affected.map(({ node }) => node.validator);
    const [first = ''] = validators;
    const isFrozen = this.#faults.get(first)?.has('freeze') === true;
    const isDown = sandbox.state() !== 'running' || (how === 'crash' && isFrozen);
    if (isDown && how !== 'destroy' && how !== 'power-off') {
      throw new BatonError('InputInvalid', `${name} is ${this.getState(first)}`, {
        fix: `baton local mend ${name}`,
      });
    }
    for (const id of validators) this.#faults.set(id, new Set(this.#faults.get(id)).add(how));
    switch (how) {
      case 'crash':
        for (const { chain, node } of affected) await chain.breakProcess(node);
        if (this.#hosted.length === 1) return `The validator on ${name} has died and cannot start.`;
        return `On ${name}, ${validators.join(', ')} died and cannot start.`;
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
  async mend(name: string): Promise<string> {
    const { sandbox } = this;
    if (sandbox.state() === 'terminated') {
      throw new BatonError('InputInvalid', `${name} is gone for good`, {
        fix: 'Start again: baton local stop, then baton local',
      });
    }
    for (const { chain, node } of this.#hosted) chain.repair(node);
    sandbox.heal();
    if (sandbox.state() === 'running') {
      sandbox.thaw();
    } else {
      // On a real machine /run is in memory, so the power cut has emptied it.
      for (const { validator } of this.nodes)
        loseContent(join(sandbox.root, 'run', 'baton', validator));
      await sandbox.powerOn();
    }
    // A fence command that could not reach the machine arrives now, and would stop the guard again.
    await sandbox.caughtUp();
    for (const { chain, units } of this.#hosted) {
      for (const unit of new Set([...units, chain.unitName])) {
        await sandbox.systemctl('unmask', unit);
      }
      for (const unit of units) await sandbox.systemctl('start', unit);
    }
    this.#faults.clear();
    const [only, other] = this.nodes;
    const validator = only && !other ? only.validator : 'VALIDATOR';
    return `${name} runs again. If it is in quarantine: baton readmit ${validator} ${name}`;
  }
}

/**
 * Finds the machine of a node's name or id.
 * @throws BatonError InputInvalid if there is none, or if the name is used on several machines.
 */
export const requireMachine = (
  machines: readonly PracticeMachine[],
  { verb, node: given, validator }: LocalRequest,
): { machine: PracticeMachine; name: string } => {
  const [found, other] = machines.flatMap((machine) => {
    const node = machine.nodes.find(
      (node) =>
        (node.name === given || node.id === given) &&
        (validator ?? node.validator) === node.validator,
    );
    return node ? [{ machine, node }] : [];
  });
  if (!found) {
    const nodes = machines.flatMap((machine) => machine.nodes);
    const known = [...Map.groupBy(nodes, ({ name }) => name)]
      .map(([name, same]) => `${name} of ${same.map((node) => node.validator).join(', ')}`)
      .join('; ');
    throw new BatonError('InputInvalid', `NODE is ${given ?? 'missing'}: expected ${known}`, {
      field: 'NODE',
      fix: `baton local ${verb} ${nodes[0]?.name}`,
    });
  }
  if (other) {
    throw new BatonError('InputInvalid', `several machines have a node ${given}`, {
      field: '--validator',
      fix: `baton local ${verb} ${given} --validator ${found.node.validator}`,
    });
  }
  return { machine: found.machine, name: found.node.name };
};
