import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { reportsDistress } from '../../../../core/compat/legacy-text.ts';
import type { ValidatorConfig } from '../../../../core/config/config.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import type { Watermark } from '../../../../core/safety/watermark.ts';
import { blockMs } from '../chain.ts';
import { Machine } from '../node/machine.ts';
import { OwnKey } from '../node/own-key.ts';
import type { Table } from '../cloud/table.ts';
import { isRetired, type Invocation, type Target } from './commands.ts';
import { firstKey } from './keys.ts';
import type { Operator } from './operator.ts';
import type { Shared } from './stack.ts';

/**
 * An excursion: a validator leaves Baton, signs with a plain key file, and comes back. This file
 * holds its state, and what the operator does on the machines. The installer is a model here, but
 * the guard that then observes the node is the real one.
 */

const pollMs = 1_000;
const maxWaitMs = 60_000;
/** Longer than a node may be late with a duty. */
const changeMachineMs = 3 * blockMs;

/** A machine that Baton does not know. */
class OutsideMachine extends Machine {
  override startGuard(): void {
    // It has none.
  }
}

const addOutsideMachine = ({ checker, chain, machines }: Shared, { options }: Machine): Machine => {
  const name = 'outside';
  const machine = new OutsideMachine({
    ...options,
    node: { ...options.node, name },
    onSigned: (duty, _signature, key) => {
      checker.onSigned(name, duty, key);
      chain.onSigned(name, duty, key);
    },
  });
  machines.push(machine);
  machine.boot();
  return machine;
};

export class Excursion {
  readonly shared: Shared;
  readonly operator: Operator;
  readonly target: Target;
  readonly config: ValidatorConfig;
  readonly outside: Machine;
  readonly hasOutages: boolean;
  /** The table before the validator left. */
  readonly backup: { readonly items: ReturnType<Table['copy']>; readonly atMs: number };
  /** What `export-state` printed last. */
  exported: { readonly term: number; readonly state: Watermark } | null = null;

  constructor(shared: Shared, operator: Operator, target: Target) {
    const config = target.stack.config(target.id);
    if (!config) throw new TypeError('only an enrolled validator can leave');
    this.shared = shared;
    this.operator = operator;
    this.target = target;
    this.config = config;
    this.outside = addOutsideMachine(shared, this.holder);
    this.hasOutages = shared.random.chance(0.35);
    this.backup = { items: target.stack.table.copy(), atMs: shared.scheduler.nowMs };
  }

  get lease(): Lease {
    return this.target.stack.lease(this.target.id) as Lease;
  }

  get nodes(): Machine[] {
    return [...this.target.stack.machines.values()];
  }

  get holder(): Machine {
    return this.target.stack.machines.get(this.lease.holder) as Machine;
  }

  get standby(): Machine {
    return this.nodes.find((node) => node !== this.holder) as Machine;
  }

  /** The machine that has the plain key file. */
  get keyMachine(): Machine | undefined {
    return this.shared.machines.find(({ ownKey }) => ownKey !== null);
  }

  get exportedState(): Watermark | null {
    return this.exported?.term === this.lease.term ? this.exported.state : null;
  }

  get isRetired(): boolean {
    return isRetired(this.target);
  }

  get needsAdoption(): boolean {
    const { table } = this.target.stack;
    return table.restored && !table.items.has(itemKeys.table());
  }

  get isInService(): boolean {
    return !this.isRetired && !this.needsAdoption;
  }

  get isAtRest(): boolean {
    return !this.target.stack.states.running;
  }

  /** It has signed the last blocks, and no outage will interrupt it. */
  signsSteadily(machine: Machine): boolean {
    const { chain } = this.shared;
    if (!machine.canSign() || (this.hasOutages && machine !== this.outside)) return false;
    return [0, 1, 2].every((age) => chain.getSigner(chain.head - age) === machine.name);
  }

  reportsOwnKey({ id }: Machine): boolean {
    const report = this.target.stack.read(itemKeys.node(this.target.id, id));
    return reportsDistress(report as NodeReport | undefined, 'OwnKey');
  }

  /** @returns whether the command was accepted. */
  async type(name: string, invocation: Invocation): Promise<boolean> {
    return (await this.operator.type(name, this.target, invocation)) === 'accepted';
  }

  async waitUntil(isDone: () => boolean): Promise<boolean> {
    for (let waitedMs = 0; waitedMs < maxWaitMs && !isDone(); waitedMs += pollMs) {
      await this.operator.sleep(pollMs);
    }
    return isDone();
  }

  /** Like `--hand-back`, it starts a node's validator only after its guard has reported the key. */
  async installKey(machine: Machine): Promise<void> {
    const { chain, log } = this.shared;
    // Without an exported state, the operator lets the block in progress pass.
    const estimate: Watermark = { kind: 'consensus', height: chain.head + 2, round: 0, step: 0 };
    machine.disableNode();
    machine.ownKey = new OwnKey(firstKey.publicKey, this.exportedState ?? estimate);
    machine.guardMasked = false;
    machine.nodeMasked = false;
    machine.killGuard();
    if (machine === this.outside || (await this.waitUntil(() => this.reportsOwnKey(machine)))) {
      log(`${machine.name} has a plain key file.`);
      await this.startClient(machine);
    } else {
      await this.removeKey(machine);
    }
  }

  async startClient(machine: Machine): Promise<void> {
    machine.enableNode();
    if (machine === this.outside) await this.waitUntil(() => this.signsSteadily(machine));
  }

  /** On a node, this is `--hand-over`. */
  async removeKey(machine: Machine): Promise<void> {
    this.shared.log(`${machine.name} gives up its key file.`);
    machine.disableNode();
    machine.ownKey = null;
    this.exported = null;
    await this.operator.sleep(changeMachineMs);
    machine.killGuard();
    machine.enableNode();
  }
}
