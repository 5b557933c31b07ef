import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../../adapters/aws/stores/items.ts';
import { homeVantage } from '../../../../core/watch/shard.ts';
import type { NodeConfig, ValidatorConfig } from '../../../../core/config/config.ts';
import type { ApprovalRecord } from '../../../../core/safety/approval.ts';
import type { Lease } from '../../../../core/safety/lease.ts';
import { isMidMove } from '../../../../core/safety/resumption.ts';
import type { LocalKms } from '../../../../local/aws/kms.ts';
import type { Chain } from '../chain.ts';
import { ReleaseLog } from '../checks/halts.ts';
import type { Services } from '../cloud/clients.ts';
import { SimEc2 } from '../cloud/ec2.ts';
import type { Faults } from '../faults/faults.ts';
import { callKms, createKms } from '../cloud/kms.ts';
import { Lambda, type LambdaOptions } from '../cloud/lambda.ts';
import { Machine } from '../node/machine.ts';
import { jo, Operators } from '../operators.ts';
import type { Prng } from '../prng.ts';
import { Proc } from '../node/proc.ts';
import type { Scheduler } from '../scheduler.ts';
import { SimSsm } from '../cloud/ssm.ts';
import { SimStates } from '../cloud/step-functions.ts';
import { Table, type TableWrite } from '../cloud/table.ts';
import { SimTopic } from '../cloud/topic.ts';
import type { Wire } from '../cloud/network.ts';
import { definition, runTask } from '../cloud/workflow.ts';
import type { Checker } from './checker.ts';
import { SystemdDaemon } from './daemon.ts';
import { watchedKey } from './validators.ts';

/** One deployment of Baton: its table, custody key, functions, workflow, approvers and nodes. */

/** What the stacks of a run share. */
export interface Shared {
  readonly seed: number;
  readonly folder: string;
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly faults: Faults;
  readonly wire: Wire;
  readonly chain: Chain;
  readonly checker: Checker;
  /** The machines of all stacks. */
  readonly machines: Machine[];
  readonly custodyKeys: LocalKms[];
  readonly log: (message: string) => void;
}

export interface StackOptions extends Pick<LambdaOptions, 'plant'> {
  /** Nobody approves or attests unless the test types the command. */
  readonly isUnattended?: boolean;
}

/** The bound that the policy assumes. */
const drift = 0.05;

export class Stack {
  readonly name: string;
  readonly keyId: string;
  readonly operators: Operators;
  readonly lambda: Lambda;
  readonly states: SimStates;
  readonly ec2: SimEc2;
  readonly topic: SimTopic;
  readonly machines = new Map<string, Machine>();
  readonly table = new Table((write) => {
    this.#onWrite(write);
  });
  readonly #shared: Shared;
  readonly #services: Services;
  /** What the guard of each node was installed with. */
  readonly #installed = new Map<string, { config: ValidatorConfig }>();
  readonly #configuredKeys = new Map<string, string>();
  /** For each node, the released term in which its guard last got the file for another key. */
  readonly rekeyedIn = new Map<string, number | undefined>();
  /** An operator still attests, although the faults have ended. */
  isRepairing = false;

  readonly #releases = new Map<string, ReleaseLog>();
  readonly #destroyed = new Set<string>();
  readonly #watchers = new Set<string>();

  constructor(name: string, shared: Shared, { plant, isUnattended }: StackOptions = {}) {
    const { scheduler, random, wire, chain, faults, seed } = shared;
    const { machines } = this;
    const serial = Buffer.from(name).toString('hex').padStart(12, '0');
    const keyId = `arn:aws:kms:us-east-1:123456789012:key/00000000-0000-4000-8000-${serial}`;
    const logWithName = (message: string): void => {
      shared.log(`[${name}] ${message}`);
    };
    this.name = name;
    this.keyId = keyId;
    this.#shared = shared;
    const kms = createKms({ seed, keyId, custodian: jo, others: shared.custodyKeys });
    shared.custodyKeys.push(kms);
    const ssm = new SimSsm({ scheduler, machines });
    const ec2 = new SimEc2({ scheduler, machines, faults, seed, draws: true });
    this.ec2 = ec2;
    this.topic = new SimTopic({
      scheduler,
      faults,
      wire,
      log: logWithName,
      checkOutput: () => undefined,
    });
    const services: Services = {
      dynamo: (action, input, caller) => this.table.handle(action, input, caller.actor, null),
      kms: (action, input, caller) => callKms(kms, action, input, caller.arn),
      ssm: (action, input, _caller, staleMs) => ssm.serve(action, input, staleMs),
      ec2: (action, input, _caller, staleMs) => ec2.serve(action, input, staleMs),
      sfn: (action, input, _caller, staleMs) => this.states.serve(action, input, staleMs),
      sns: (action, input) => this.topic.serve(action, input),
    };
    this.#services = services;
    const parts = { scheduler, random, wire, chain, keyId };
    const lambda = new Lambda({
      ...parts,
      services: () => services,
      rate: () => 1 + random.between(-drift, drift),
      plant,
      onLogged: () => undefined,
    });
    this.lambda = lambda;
    this.states = new SimStates({
      definition,
      scheduler,
      random,
      clock: new Proc(scheduler, 'states', { rate: 1, aheadMs: 0 }).clock,
      invoke: (_execution, call) =>
        runTask({ faults, lambda, wire }, call, (input) => this.topic.publish(input)),
      onEnd: (execution) => {
        logWithName(`Execution ${execution.name} ends: ${execution.error || execution.status}.`);
      },
      log: logWithName,
    });
    const isRepairing = (): boolean => this.isRepairing;
    this.operators = new Operators({
      ...parts,
      services,
      table: this.table,
      lambda,
      faults,
      machines,
      stoppedSchedules: new Set(),
      log: logWithName,
      checker: { onOutput: () => undefined },
      scenario: { attests: !isUnattended, answerers: isUnattended ? [] : ['honest'] },
      switches: { falseAttestation: false },
      get healing() {
        return !faults.enabled;
      },
      get repairing() {
        return isRepairing();
      },
    });
  }

  /** Invokes Watch now and then every minute, unless it already runs for this vantage. */
  startWatch(vantage: string): void {
    if (this.#watchers.has(vantage)) return;
    this.#watchers.add(vantage);
    const invoke = (): void => {
      void this.lambda.invoke('Watch', { vantage }, undefined);
      if (vantage === homeVantage) void this.lambda.invoke('Rejoin', { sweep: true }, undefined);
      this.#shared.scheduler.after(60_000, 'schedule', invoke);
    };
    invoke();
  }

  read(pk: string): Record<string, unknown> | undefined {
    const item = this.table.items.get(pk);
    return item && unmarshall(item);
  }

  lease(id: string): Lease | undefined {
    return this.read(itemKeys.lease(id)) as Lease | undefined;
  }

  releases(id: string): ReleaseLog {
    const releases = this.#releases.get(id) ?? new ReleaseLog();
    this.#releases.set(id, releases);
    return releases;
  }

  /** Undefined for a retired validator too. */
  config(id: string): ValidatorConfig | undefined {
    return this.read(itemKeys.config(id))?.['config'] as ValidatorConfig | undefined;
  }

  /** Makes it true that no node of this validator can ever sign again. */
  destroyNodes(id: string): void {
    this.#destroyed.add(id);
    for (const machine of this.machines.values()) {
      if (machine.options.config.id !== id) continue;
      machine.destroyed = true;
      machine.pullPlug();
    }
  }

  /** Leaves the table as a release without key claims would have written it. */
  dropKeyClaims(): void {
    for (const pk of this.table.items.keys()) {
      if (pk.startsWith(itemKeys.keyClaim(''))) this.table.items.delete(pk);
    }
  }

  #onWrite(write: TableWrite): void {
    const { pk, before, after, by } = write;
    if (!after) return;
    if (pk.startsWith('approval#') && !before) {
      this.operators.onPendingRequest(unmarshall(after) as ApprovalRecord);
    }
    if (/^config#[^#]+$/.test(pk) && after['hash']) {
      const config = this.config(pk.slice('config#'.length));
      if (config) this.#installLater(config);
    }
    if (pk.startsWith('lease#') && before?.['version']?.N !== after['version']?.N) {
      const { validator, term, phase, holder } = unmarshall(after) as Lease;
      const { table, machines } = this;
      this.releases(validator).onWrite(write, { table, machines, chain: this.#shared.chain });
      const node = machines.get(holder)?.name ?? holder;
      this.#shared.log(
        `[${this.name}] Lease of ${validator}: term ${term} ${phase}, holder ${node} (${by}).`,
      );
    }
  }

  /** A new node comes up soon. After a key change, its guard may keep the old file for long. */
  #installLater(config: ValidatorConfig): void {
    const { scheduler, random } = this.#shared;
    const keyBefore = this.#configuredKeys.get(config.id) ?? watchedKey(config);
    this.#configuredKeys.set(config.id, watchedKey(config));
    for (const node of config.nodes) {
      // The holder has the old key for the rest of its term, whenever its guard gets the file.
      if (keyBefore !== watchedKey(config)) {
        this.rekeyedIn.set(node.id, this.lease(config.id)?.releasedTerm);
      }
      const isLate = this.#installed.has(node.id) && random.chance(0.6);
      scheduler.after(random.between(0, isLate ? 90_000 : 3_000), 'install', () => {
        this.#install(this.config(config.id) ?? config, node);
      });
    }
  }

  #install(config: ValidatorConfig, node: NodeConfig): void {
    const installed = this.#installed.get(node.id);
    if (!installed) {
      this.addMachine({ config }, node).boot();
    } else if (watchedKey(installed.config) !== watchedKey(config)) {
      const lease = this.lease(config.id);
      // `apply` tells the operator to leave an old guard's file alone until the move has ended.
      if (this.machines.get(node.id)?.hasOldGuard && lease && isMidMove(lease)) {
        this.#shared.scheduler.after(10_000, 'install', () => {
          this.#install(this.config(config.id) ?? config, node);
        });
        return;
      }
      this.#shared.log(`The guard of ${node.name} is installed for the new key.`);
      installed.config = config;
      this.rekeyedIn.set(node.id, this.lease(config.id)?.releasedTerm);
      this.machines.get(node.id)?.killGuard();
    }
  }

  /** The machine is off. Whenever its guard starts, it reads `files`. */
  addMachine(files: { config: ValidatorConfig }, node: NodeConfig): Machine {
    this.#installed.set(node.id, files);
    const { scheduler, random, wire, chain, checker, log } = this.#shared;
    const folder = join(this.#shared.folder, node.name);
    mkdirSync(folder);
    const machine: Machine = new Machine({
      get config() {
        return files.config;
      },
      get node() {
        return files.config.nodes.find(({ id }) => id === node.id) ?? node;
      },
      keyId: this.keyId,
      folder,
      publishesFacts: true,
      publishesLastDuty: this.#shared.seed % 3 !== 0,
      rate: 1 + random.between(-drift, drift),
      aheadMs: random.between(-2_000, 2_000),
      scheduler,
      random,
      wire,
      services: () => this.#services,
      head: () => chain.head,
      log,
      round: () => chain.round(),
      commit: (height) => chain.commit(height),
      onSigned: (duty, _signature, key) => {
        checker.onSigned(node.name, duty, key);
        if (machine.nodeUp) chain.onSigned(node.name, duty, key);
      },
      onDurable: () => undefined,
    });
    if (files.config.chain.kind === 'systemd') {
      machine.daemon = new SystemdDaemon(machine, {
        folder,
        onUnknownProgram: (commandLine) => {
          checker.violate(`the simulator has no fake for ${commandLine}`);
        },
      });
    }
    machine.hasOldGuard = (this.#shared.seed + this.machines.size) % 5 === 0;
    this.machines.set(node.id, machine);
    this.#shared.machines.push(machine);
    machine.destroyed = this.#destroyed.has(files.config.id);
    return machine;
  }
}
