import { unmarshall } from '@aws-sdk/util-dynamodb';
import { itemKeys } from '../../../adapters/aws/stores/items.ts';
import type { ApprovalRecord } from '../../../core/safety/approval.ts';
import type { NodeConfig, ValidatorConfig } from '../../../core/config/config.ts';
import type { Lease } from '../../../core/safety/lease.ts';
import type { TaskCall } from '../../../local/asl/interpreter.ts';
import type { TaskReply } from '../../../local/asl/tokens.ts';
import type { LocalKms } from '../../../local/aws/kms.ts';
import { homeVantage } from '../../../core/watch/shard.ts';
import { ApprovalLedger } from './checks/approval-ledger.ts';
import { Violations } from './checks/violations.ts';
import { Chain } from './chain.ts';
import type { CloudTiming } from './cloud/cloud-timing.ts';
import { observeServices, type OnCall, type Services } from './cloud/clients.ts';
import { enrolFleet, getFirstHolder, publicKey, type Enrolment } from './enrolment.ts';
import { SimEc2 } from './cloud/ec2.ts';
import type { Deployment } from './checks/exemptions.ts';
import { Faults, type HostFault, type PlannedFault } from './faults/faults.ts';
import { keyId, type MachineOptions } from './node/guard-run.ts';
import type { InvariantChecker } from './checks/checker.ts';
import { SimIam } from './cloud/iam.ts';
import { createKms } from './cloud/kms.ts';
import { Lambda, type LambdaOptions } from './cloud/lambda.ts';
import type { Machine } from './node/machine.ts';
import { createServices } from './cloud/services.ts';
import { jo, Operators, robin } from './operators.ts';
import { Prng } from './prng.ts';
import { Proc } from './node/proc.ts';
import { buildConfig, nodeIds, type Setup } from './setup.ts';
import { Scheduler } from './scheduler.ts';
import type { OutageKind, ServiceName } from './faults/service-outages.ts';
import type { SignatureLog } from './checks/signature-log.ts';
import { createFaultDrawer, SimSsm } from './cloud/ssm.ts';
import { SimStates, type Execution } from './cloud/step-functions.ts';
import { injectHostFault } from './faults/host-faults.ts';
import { Table, type TableWrite } from './cloud/table.ts';
import { SimTopic } from './cloud/topic.ts';
import { SimValidator } from './node/validator.ts';
import { Wire } from './cloud/network.ts';
import { definition, runTask } from './cloud/workflow.ts';

/**
 * One run: a cloud, a chain, machines and operators, with one clock and one random source. `config`,
 * `machines`, `checker`, `signatures`, `lease` and `inspect` are those of the first validator.
 */

/** The documented assumptions. Each can be broken, to show that the checker finds the violation. */
export interface Switches {
  /** The maximum relative error of any clock. The policy assumes 0.05. */
  readonly drift: number;
  readonly falseAttestation: boolean;
  /** The holder's machine prints a proof without stopping. */
  readonly activeLies: boolean;
  /** How many blocks the vantages may lag. The watermark's margin covers 1. */
  readonly maxViewLag: number;
  /** Overrides the chain's chance that a node requests a duty late. */
  readonly lateDutyChance?: number;
  /** Overrides how far the functions' wall clocks may be off. */
  readonly maxSkewMs?: number | undefined;
  /** How long a guard's sync in the background may take. Without it, the guard syncs at once. */
  readonly maxSyncMs?: number | undefined;
}
export const defaultSwitches: Switches = {
  drift: 0.05,
  falseAttestation: false,
  activeLies: false,
  maxViewLag: 1,
};

export interface Scenario extends Setup {
  /** Further validators. Nodes with the same id are on one machine; see fleet.ts. */
  readonly others?: readonly ValidatorConfig[];
  /** Starts the incident. */
  readonly begin: (world: World) => void;
  /** What happens to the holder once the validator has recovered. Baton must recover again. */
  readonly nextFailure?: 'killNode' | 'crash';
}

/** Replaces the CometBFT chain and its nodes; see drivers/. */
export interface OtherChain extends Enrolment, Pick<Chain, 'getProbes'> {
  /** The table begins empty, and a custodian types the commands. */
  readonly isNew: boolean;
  /** Machines that the configuration does not list. */
  readonly spares: readonly NodeConfig[];
  createMachine(options: MachineOptions): Machine;
}

export interface WorldOptions {
  readonly otherChain?: OtherChain;
  readonly seed: number;
  readonly scenario: Scenario;
  readonly planned?: readonly PlannedFault[];
  readonly chances?: Readonly<Record<string, number>>;
  readonly switches?: Partial<Switches>;
  readonly plant?: LambdaOptions['plant'];
  readonly onCall?: OnCall | undefined;
  readonly createTiming?: (scheduler: Scheduler, random: Prng) => CloudTiming;
  readonly hasQuietTimes?: boolean;
}

const maxLinesPerValidator = 4_000;
/** A different stream from the run's own. */
const agentStream = 0xa6e7;

export class World {
  readonly scheduler = new Scheduler();
  readonly keyId = keyId;
  readonly seed: number;
  readonly random: Prng;
  readonly scenario: Scenario;
  config: ValidatorConfig;
  readonly faults: Faults;
  readonly wire: Wire;
  validators: readonly [SimValidator, ...SimValidator[]];
  /** What the checkers of all validators have found. */
  readonly verdict = new Violations();
  readonly violations = this.verdict.all;
  /** One node of each machine, by id. Its power and network are those of all nodes there. */
  readonly hosts = new Map<string, Machine>();
  readonly chain: Chain;
  readonly otherChain: OtherChain | undefined;
  readonly lambda: Lambda;
  readonly states: SimStates;
  readonly table: Table;
  readonly operators: Operators;
  readonly services: Services;
  readonly switches: Switches;
  readonly lines: string[] = [];
  readonly topic = new SimTopic(this);
  readonly published = this.topic.published;
  readonly approvals = new ApprovalLedger((description) => {
    this.checker.violate(description);
  });
  /** Each is called after every write to the table. */
  readonly writeListeners: ((write: TableWrite) => void)[] = [];
  readonly ssm: SimSsm;
  readonly ec2: SimEc2;
  readonly kms: LocalKms;
  /** What a node's role may write beside its report and facts. Set it before any node boots. */
  furtherNodeItems: readonly string[] = [];
  readonly iam = new SimIam();
  readonly stoppedSchedules = new Set<'Watch' | 'FenceTest' | 'Rehearsal'>();
  /** The vantages whose Watch runs on its schedule. */
  readonly watchers = new Set<string>();
  /** The faults have ended. */
  healing = false;
  /** An operator has stepped in. */
  repairing = false;
  #starts = 0;
  readonly #timing: CloudTiming | undefined;
  /** Step Functions itself. While it is paused, no execution makes progress. */
  readonly #engine = new Proc(this.scheduler, 'states', { rate: 1, aheadMs: 0 });
  readonly #writableKeys = new Map<string, readonly string[] | null>();
  readonly #stateHooks = new Map<string, (() => void)[]>();

  constructor(options: WorldOptions) {
    this.seed = options.seed;
    this.random = new Prng(options.seed);
    this.otherChain = options.otherChain;
    this.scenario = options.scenario;
    this.switches = { ...defaultSwitches, ...options.switches };
    this.config = options.scenario.config ?? buildConfig(options.scenario, publicKey);
    const { scheduler, random } = this;
    this.faults = new Faults({
      planned: options.planned ?? [],
      chances: options.chances ?? {},
      random,
    });
    const timing = options.createTiming?.(scheduler, random);
    this.#timing = timing;
    this.wire = new Wire({ scheduler, random, faults: this.faults, timing });
    const first = new SimValidator(this, this.config);
    const others = (options.scenario.others ?? []).map((config) => new SimValidator(this, config));
    this.validators = [first, ...others];
    this.table = new Table((write) => {
      this.approvals.onWrite(write);
      for (const entry of this.validators) entry.onWrite(write);
      for (const listener of this.writeListeners) listener(write);
      if (write.pk.startsWith('approval#') && !write.before && write.after) {
        this.operators.onPendingRequest(unmarshall(write.after) as ApprovalRecord);
      }
    });
    const kms = createKms({
      seed: options.seed,
      keyId,
      custodian: jo,
      getWallMs: () => this.scheduler.wallMs,
    });
    this.kms = kms;
    const draws = Object.keys(options.chances ?? {}).length > 0;
    this.ssm = new SimSsm({
      scheduler,
      machines: this.hosts,
      beginsMs: timing?.commandBeginsMs,
      ...(draws
        ? {
            strike: createFaultDrawer(
              new Prng(options.seed + agentStream * 2 ** 32),
              () => this.faults.enabled,
            ),
          }
        : {}),
    });
    this.ec2 = new SimEc2({
      scheduler,
      machines: this.hosts,
      faults: this.faults,
      seed: options.seed,
      draws,
    });
    this.services = observeServices(createServices(this, kms, this.ssm), options.onCall);
    this.chain = new Chain({
      scheduler,
      random,
      wire: this.wire,
      machines: () => this.nodes,
      watchedKey: ({ id }) => this.validator(id).key.publicKey,
      maxViewLag: this.switches.maxViewLag,
      forkChance: 0.2,
      hasQuietTimes: options.hasQuietTimes,
      lateDutyChance: this.switches.lateDutyChance,
    });
    this.lambda = new Lambda({
      scheduler,
      random,
      wire: this.wire,
      services: () => this.services,
      chain: this.otherChain ?? this.chain,
      keyId,
      rate: () =>
        this.scenario.clocks === 'worst'
          ? 1 + this.switches.drift
          : 1 + random.between(-this.switches.drift, this.switches.drift),
      maxSkewMs: this.switches.maxSkewMs,
      plant: options.plant,
      timing,
      onLogged: (text) => {
        this.checkOutput(text);
      },
    });
    this.states = new SimStates({
      definition,
      scheduler,
      random,
      clock: this.#engine.clock,
      invoke: (execution, call) => this.#invoke(execution, call),
      onEnd: (execution, result) => {
        const subject = this.#getSubject(execution);
        subject.checker.onEnd(execution, result);
        if (result.status === 'FAILED') this.topic.requireAlert(subject, result.error);
      },
      log: (message) => {
        this.log(message);
      },
    });
    this.operators = new Operators(this);
    for (const entry of this.validators) this.#install(entry);
    if (this.otherChain?.isNew) return;
    enrolFleet(
      this.table,
      this.validators.map(({ config }) => config),
      kms,
      this.otherChain,
    );
  }

  #install(entry: SimValidator): void {
    for (const node of [...entry.config.nodes, ...(this.otherChain?.spares ?? [])]) {
      const machine = entry.createMachine(node, this.hosts.get(node.id));
      entry.machines.set(node.id, machine);
      if (!this.hosts.has(node.id)) this.hosts.set(node.id, machine);
    }
    entry.checker.publish(getFirstHolder(entry.config), 1);
  }

  /**
   * Gives the first validator's machines, which have no guard now, to a new first validator. Its id
   * may be the same only if it was never enrolled.
   */
  replaceFirst(config: ValidatorConfig): void {
    const next = new SimValidator(this, config);
    next.takeMachines(this.validators[0]);
    next.checker.publish(getFirstHolder(config), 1);
    this.config = config;
    this.validators = [next, ...this.validators.filter(({ id }) => id !== config.id)];
    this.#writableKeys.clear();
  }

  get machines(): Map<string, Machine> {
    return this.validators[0].machines;
  }

  get checker(): InvariantChecker {
    return this.validators[0].checker;
  }

  get signatures(): SignatureLog {
    return this.validators[0].signatures;
  }

  /** The nodes of all validators. */
  get nodes(): Machine[] {
    return this.validators.flatMap(({ machines }) => [...machines.values()]);
  }

  /** The subjects of all messages to the topic. */
  get notices(): string[] {
    return this.published.map(({ subject }) => subject);
  }

  validator(id: string): SimValidator {
    const found = this.validators.find((entry) => entry.id === id);
    if (!found) throw new Error(`there is no validator ${id}`);
    return found;
  }

  #getSubject({ input }: Execution): SimValidator {
    const { validator: id } = JSON.parse(input) as { validator?: string };
    return this.validators.find((entry) => entry.id === id) ?? this.validators[0];
  }

  /** Checks the invariants of every validator. */
  afterEvent(): void {
    for (const { checker } of this.validators) checker.afterEvent();
  }

  checkOutput(text: string): void {
    for (const { checker } of this.validators) checker.onOutput(text);
  }

  log(message: string): void {
    this.scheduler.mix(message);
    if (this.lines.length < maxLinesPerValidator * this.validators.length) {
      this.lines.push(`${(this.scheduler.nowMs / 1_000).toFixed(3)} s  ${message}`);
    }
  }

  machine(id: string): Machine {
    const found = this.machines.get(id) ?? this.hosts.get(id);
    if (!found) throw new Error(`there is no machine ${id}`);
    return found;
  }

  lease(): Lease {
    return this.validators[0].lease();
  }

  /** The validator's true state. */
  inspect(): Deployment {
    return this.validators[0].inspect();
  }

  injectFault(id: string, fault: HostFault, lengthMs: number): void {
    injectHostFault(this.machine(id), fault, lengthMs);
  }

  /**
   * Takes a service away from all of its callers. When Lambda is down, running invocations die.
   * When Step Functions is down, running executions stand still.
   */
  takeAway(service: ServiceName, lengthMs: number, kind: OutageKind = 'down'): void {
    this.log(`Outage of ${service} (${kind}) for ${lengthMs / 1_000} s.`);
    this.wire.outages.begin(service, lengthMs, kind);
    if (kind !== 'down') return;
    if (service === 'lambda') this.lambda.killAll();
    if (service !== 'sfn') return;
    this.#engine.pause();
    this.scheduler.after(lengthMs, 'outage', () => {
      this.#engine.resume();
    });
  }

  /** Lasting damage remains: a machine that is off stays off, and a dead validator stays dead. */
  endFaults(): void {
    this.log('The faults end.');
    this.healing = true;
    this.faults.enabled = false;
    this.wire.outages.endAll();
    this.removeCopy();
    for (const machine of this.nodes) machine.endFaults();
  }

  /** Runs `action` once, just before an execution next begins this Task state. */
  beforeState(state: string, action: () => void): void {
    this.#stateHooks.set(state, [...(this.#stateHooks.get(state) ?? []), action]);
  }

  getWritableKeys(arn: string): readonly string[] | null {
    const known = this.#writableKeys.get(arn);
    if (known !== undefined) return known;
    // A node keeps its role when the configuration drops it.
    const own = this.validators.flatMap(({ id, config, machines }) =>
      [...machines.values()]
        .map(({ options }) => options.node)
        .filter(({ principal }) => principal === arn)
        .flatMap((node) => [
          itemKeys.node(id, node.id),
          itemKeys.rest(id, node.id),
          itemKeys.facts(id, node.id),
          ...this.furtherNodeItems.map((name) => `${itemKeys.node(id, node.id)}#${name}`),
          ...(config.custody === 'gate' ? [itemKeys.arbiter(id), itemKeys.arbiter(id, '*')] : []),
        ]),
    );
    const keys = own.length > 0 ? [...own, itemKeys.bell()] : null;
    this.#writableKeys.set(arn, keys);
    return keys;
  }

  /** A copy of its disk boots as another machine, with the same identity. */
  copyMachine(id: string): void {
    const { options, disk, name } = this.machine(id);
    const copy = this.validators[0].createMachine({ ...options.node, name: `copy of ${name}` });
    copy.disk.copyFrom(disk);
    this.log(`A copy of the disk of ${name} boots.`);
    this.machine(id).sharedIdentity = true;
    this.machines.set('copy', copy);
    copy.boot();
  }

  /** Operators find the clone and shut it down. */
  removeCopy(): void {
    this.machines.get('copy')?.pullPlug();
    this.machines.delete('copy');
  }

  async #invoke(execution: Execution, call: TaskCall): Promise<TaskReply> {
    this.#onState(execution, call.state);
    if (this.#engine.paused) await this.#awaitEngine();
    if (this.#timing) await this.#timing.awaitTransition();
    const reply = await runTask(this, call, (input) => this.topic.publish(input));
    if (this.#engine.paused) await this.#awaitEngine();
    return reply;
  }

  #awaitEngine(): Promise<void> {
    return new Promise((resolve) => {
      this.#engine.deliver(resolve);
    });
  }

  #onState(execution: Execution, state: string): void {
    const hooks = this.#stateHooks.get(state) ?? [];
    this.#stateHooks.delete(state);
    for (const hook of hooks) hook();
    for (const kind of this.faults.draw(`enter ${state}`, 'state')) {
      const lengthMs = this.random.between(1_000, 25_000);
      const waitMs = this.random.chance(0.5) ? 0 : this.random.between(0, 3_000);
      this.scheduler.after(waitMs, 'fault', () => {
        const [nodeName = '', hostFault = ''] = kind.split('_');
        if (hostFault !== '') {
          const id = nodeIds[nodeName as keyof typeof nodeIds];
          // In a fleet without that machine, the fault strikes the validator's first holder.
          const { machines, config } = this.#getSubject(execution);
          const machine = machines.get(id) ?? this.machine(getFirstHolder(config));
          injectHostFault(machine, hostFault as HostFault, lengthMs);
        } else {
          this.#injectOperatorFault(execution, kind, lengthMs);
        }
      });
    }
  }

  #injectOperatorFault(execution: Execution, kind: string, lengthMs: number): void {
    if (kind === 'second') {
      this.startByOperator('failover', 0, robin, this.#getSubject(execution).id);
      return;
    }
    this.states.stop(execution);
    if (kind !== 'stopAndRedrive') return;
    this.scheduler.after(lengthMs, 'person', () => {
      this.states.redrive(execution);
    });
  }

  startByVerdict(afterMs: number): void {
    this.startByOperator('failover', afterMs, 'watch');
  }

  startByOperator(
    kind: 'failover' | 'switchover',
    afterMs: number,
    by: string = robin,
    id = this.config.id,
  ): void {
    this.#starts += 1;
    const episode = `start-${this.#starts}`;
    this.scheduler.after(afterMs, 'start', () => {
      this.operators.failover(kind, by, episode, id).catch((error: unknown) => {
        this.log(`${episode} is refused: ${(error as Error).name}.`);
      });
    });
  }

  /** Invokes Watch every minute, and at home Rejoin too, as EventBridge Scheduler does. */
  startWatch(vantage: string, afterMs: number): void {
    this.watchers.add(vantage);
    this.scheduler.after(afterMs, 'schedule', () => {
      if (!this.stoppedSchedules.has('Watch'))
        void this.lambda.invoke('Watch', { vantage }, undefined);
      if (vantage === homeVantage) void this.lambda.invoke('Rejoin', { sweep: true }, undefined);
      this.startWatch(vantage, 60_000);
    });
  }
}
