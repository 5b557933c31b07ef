import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import type { NodeConfig, ValidatorConfig } from '../../../../core/config/config.ts';
import type { ValidatorId } from '../../../../core/safety/ids.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import type { NodeReport } from '../../../../core/safety/report.ts';
import { InvariantChecker } from '../checks/checker.ts';
import { ReleaseLog } from '../checks/halts.ts';
import type { TableWrite } from '../cloud/table.ts';
import { getTestKey, type TestKey } from '../enrolment.ts';
import type { Deployment } from '../checks/exemptions.ts';
import type { MachineOptions } from './guard-run.ts';
import { Machine } from './machine.ts';
import { SignatureLog } from '../checks/signature-log.ts';
import { endStates } from '../cloud/workflow.ts';
import type { World } from '../world.ts';

/** One validator of a world: its nodes, its signatures and the checker of its invariants. */
export class SimValidator {
  readonly id: ValidatorId;
  /** An operator may apply another. */
  config: ValidatorConfig;
  readonly key: TestKey;
  /** By node id. */
  readonly machines = new Map<string, Machine>();
  readonly signatures = new SignatureLog();
  /** Each is called when one of its nodes has signed. */
  readonly signatureListeners: ((machine: Machine) => void)[] = [];
  readonly checker: InvariantChecker;
  readonly #releases = new ReleaseLog();
  readonly #world: World;
  /** Tells its log lines from those of the other validators. */
  readonly #prefix: string;

  constructor(world: World, config: ValidatorConfig) {
    this.#world = world;
    this.id = config.id;
    this.config = config;
    this.key = getTestKey(config.id, world.otherChain?.key);
    this.#prefix = world.scenario.others ? `[${config.id}] ` : '';
    this.checker = new InvariantChecker({
      scheduler: world.scheduler,
      config: () => this.config,
      machines: this.machines,
      approvals: world.approvals,
      endStates,
      secrets: this.key.secrets,
      verdict: world.verdict,
      prefix: this.#prefix,
      getTransitMs: () => world.wire.transitMs,
      hasZombies: () => world.faults.struck.some((fault) => fault.endsWith('=zombie')),
      isRestored: () => world.table.restored,
      getReport: (node) => {
        const item = world.table.items.get(itemKeys.node(config.id, node));
        return item && (unmarshall(item) as NodeReport);
      },
      log: (message) => {
        this.#log(message);
      },
    });
  }

  #log(message: string): void {
    this.#world.log(`${this.#prefix}${message}`);
  }

  onWrite(write: TableWrite): void {
    this.checker.onWrite(write);
    if (write.pk !== itemKeys.lease(this.id)) return;
    const { table, chain } = this.#world;
    this.#releases.onWrite(write, { table, chain, machines: this.machines });
  }

  lease(): Lease {
    const item = this.#world.table.items.get(itemKeys.lease(this.id));
    if (!item) throw new Error(`${this.id} has no lease`);
    return unmarshall(item) as Lease;
  }

  /** Its true state. */
  inspect(): Deployment {
    const { id: name, config, machines } = this;
    const { table, ec2, lambda, topic, chain, states } = this.#world;
    const executions = states.listExecutions(name);
    const signer = { publicKey: this.key.publicKey, lastSignedMs: this.signatures.lastMs };
    const lease = this.lease();
    return {
      name,
      config,
      lease,
      machines,
      table,
      executions,
      ec2,
      lambda,
      topic,
      chain,
      releases: this.#releases,
      ...signer,
    };
  }

  /**
   * Creates a node that reports its signatures and disk writes to the checker and the chain.
   * @param neighbour another validator's node on the same machine.
   */
  createMachine(node: NodeConfig, neighbour?: Machine): Machine {
    const world = this.#world;
    const { scheduler, random, wire, scenario, switches, chain, keyId } = world;
    const { rate, aheadMs } = neighbour?.options ?? {
      // The worst case: a guard with a slow clock signs for longer, and a function with a fast
      // clock concludes earlier that it has stopped.
      rate:
        scenario.clocks === 'worst'
          ? 1 - switches.drift
          : 1 + random.between(-switches.drift, switches.drift),
      aheadMs: random.between(-2_000, 2_000),
    };
    const create = (options: MachineOptions): Machine =>
      world.otherChain?.createMachine(options) ?? new Machine(options, neighbour?.host);
    const machine: Machine = create({
      config: this.config,
      node,
      keyId,
      rate,
      aheadMs,
      maxSyncMs: switches.maxSyncMs,
      scheduler,
      random,
      wire,
      services: () => world.services,
      head: () => chain.head,
      log: (message) => {
        this.#log(message);
      },
      round: () => chain.round(),
      commit: (height) => chain.commit(height),
      onSigned: (duty, signature, key) => {
        this.checker.onSigned(machine, duty, signature);
        // A node that died while its vote waited sends nothing.
        if (!machine.nodeUp) return;
        chain.onSigned(node.name, duty, key);
        for (const listener of this.signatureListeners) listener(machine);
        if (key === this.key.publicKey) this.signatures.add(scheduler.nowMs, Number(duty.height));
      },
      ...this.#observe(node),
    });
    return machine;
  }

  #observe({ name }: NodeConfig): Pick<MachineOptions, 'onOpening' | 'onDurable'> {
    return {
      onOpening: (lease) => {
        this.checker.onOpening(name, lease);
      },
      onDurable: (text) => {
        this.checker.onDurable(name, text);
      },
    };
  }

  /** Only for the machines of drivers/, whose signatures reach the checker in another way. */
  takeMachines({ machines }: SimValidator): void {
    for (const [id, machine] of machines) {
      Object.assign(machine.options, { config: this.config }, this.#observe(machine.options.node));
      this.machines.set(id, machine);
    }
    machines.clear();
  }
}
