import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { root } from '../../../../adapters/os/installation.ts';
import { ServiceError } from '../../../../local/aws/server.ts';
import { CommandLog, type SentCommand } from '../../../../local/aws/ssm-commands.ts';
import type { Input } from './clients.ts';
import { runDocument } from './documents.ts';
import type { Machine } from '../node/machine.ts';
import type { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';

/** The SSM agents of the simulated machines, with faults that have been seen in production. */

/**
 * - `late`: SSM gives up on the command, but the agent still runs it.
 * - `twice`: the agent later runs it again, without reporting that.
 * - `cut`: the end of its output is lost.
 * - `undeliverable`, `cancelled`: it never arrives.
 */
const agentFaults = ['late', 'twice', 'cut', 'undeliverable', 'cancelled'] as const;
export type AgentFault = (typeof agentFaults)[number];

const visibleAfterMs = 100;
const retryMs = 500;
const runLimitMs = 60_000;
const lateMs = 8_000;
const againMs = 5_000;
const faultChance = 0.04;

const documents = new Map<string, string>();

/** The stack has the documents of this version. */
const readDocument = (name: string): string => {
  const file = join(root, 'infra', 'documents', `${name.replace('baton-', '')}.yaml`);
  const content = documents.get(name) ?? JSON.stringify(parse(readFileSync(file, 'utf8')));
  documents.set(name, content);
  return content;
};

/**
 * Draws a fault for one command in five. It uses a separate random source, so that the rest of the
 * run is unchanged.
 */
export const createFaultDrawer =
  (random: Prng, enabled: () => boolean): (() => AgentFault | null) =>
  () =>
    random.chance(faultChance * agentFaults.length) && enabled() ? random.pick(agentFaults) : null;

export class SimSsm {
  readonly #commands: CommandLog;
  /** For how long a busy agent keeps a fence command waiting after it has accepted it. */
  getQueueMs = (): number => 0;
  /** The machines whose agent accepts no command. */
  readonly deadAgents = new Set<string>();
  #sentCount = 0;
  readonly #scheduler: Scheduler;
  readonly #machines: ReadonlyMap<string, Machine>;
  readonly #drawFault: () => AgentFault | null;
  readonly #beginsMs: number | undefined;

  /** @param options `strike` returns the fault for the next command. The default is no faults. */
  constructor(options: {
    scheduler: Scheduler;
    machines: ReadonlyMap<string, Machine>;
    strike?: () => AgentFault | null;
    /** How long a command takes to reach the agent. By default it arrives at once. */
    beginsMs?: number | undefined;
  }) {
    this.#beginsMs = options.beginsMs;
    this.#commands = new CommandLog(() => options.scheduler.nowMs, visibleAfterMs);
    this.#scheduler = options.scheduler;
    this.#machines = options.machines;
    this.#drawFault = options.strike ?? (() => null);
  }

  serve(action: string, input: Input, staleMs: number): unknown {
    if (action === 'SendCommand') return this.#send(input);
    if (action === 'ListCommands') return this.#commands.list(input, staleMs);
    if (action === 'GetCommandInvocation') return this.#commands.getInvocation(input, staleMs);
    if (action === 'DescribeInstanceInformation') return this.#describeAgents(input);
    if (action === 'GetDocument') return { Content: readDocument(String(input['Name'])) };
    // The functions get their secrets from the simulator.
    if (action === 'DescribeParameters') return { Parameters: [] };
    throw new ServiceError('UnknownOperationException', `ssm:${action} is not served here`);
  }

  #isOnline(machine: Machine): boolean {
    return machine.reachable && !this.deadAgents.has(machine.id);
  }

  #describeAgents(input: Input): unknown {
    const ids = (input['Filters'] as { Values: string[] }[]).flatMap(({ Values }) => Values);
    return {
      InstanceInformationList: ids
        .flatMap((id) => this.#machines.get(id) ?? [])
        .map((machine) => ({
          InstanceId: machine.id,
          PingStatus: this.#isOnline(machine) ? 'Online' : 'ConnectionLost',
        })),
    };
  }

  #send(input: Input): unknown {
    const [node = ''] = (input['InstanceIds'] ?? []) as string[];
    const first = this.#machines.get(node);
    if (!first) throw new ServiceError('InvalidInstanceId', `${node} is not registered`);
    const { Validator: [validator] = [] } = input['Parameters'] as Record<string, string[]>;
    const machine =
      first.host.nodes.find(({ options }) => options.config.id === validator) ?? first;
    this.#sentCount += 1;
    return this.#commands.send(`command-${this.#sentCount}`, input, (command) => {
      this.#dispatch(machine, command, input);
    });
  }

  #dispatch(machine: Machine, command: SentCommand, input: Input): void {
    const scheduler = this.#scheduler;
    const commands = this.#commands;
    const fault = this.#drawFault();
    const deliveryMs = Number(input['TimeoutSeconds']) * 1_000 + runLimitMs;
    const parameters = Object.fromEntries(
      Object.entries(input['Parameters'] as Record<string, string[]>).map(
        ([name, [value = '']]) => [name, value],
      ),
    );
    const runUnreported = (): void => {
      if (machine.reachable) runDocument(machine, command.document, parameters, () => undefined);
    };
    const run = (): void => {
      scheduler.after(runLimitMs, 'ssm limit', () => commands.end(command, 'ExecutionTimedOut'));
      runDocument(machine, command.document, parameters, (exitCode, output) => {
        const stdout = fault === 'cut' ? output.slice(0, output.length / 2) : output;
        // A machine that went away while the document ran never responds.
        if (machine.reachable) commands.finish(command, { exitCode, stdout, stderr: '' });
      });
    };
    // The agent keeps its queue across a reboot, and applies no age limit.
    const dequeue = (): void => {
      if (machine.up && !machine.frozen) run();
      else scheduler.after(retryMs, 'ssm queue', dequeue);
    };
    const accept = (): void => {
      const queueMs = command.document === 'baton-fence' ? this.getQueueMs() : 0;
      command.isStarted = true;
      if (queueMs === 0) run();
      else scheduler.after(queueMs, 'ssm queue', dequeue);
    };
    const deliver = (): void => {
      if (scheduler.nowMs - command.sentMs > deliveryMs) commands.end(command, 'DeliveryTimedOut');
      else if (this.#isOnline(machine)) accept();
      else scheduler.after(retryMs, 'ssm delivery', deliver);
    };
    if (fault === 'twice') scheduler.after(againMs, 'ssm agent, once more', runUnreported);
    if (fault === 'undeliverable') commands.end(command, 'Undeliverable');
    else if (fault === 'cancelled') commands.end(command, 'Canceled');
    else if (fault === 'late') {
      commands.end(command, 'ExecutionTimedOut');
      scheduler.after(lateMs, 'ssm agent, late', runUnreported);
    } else if (this.#beginsMs === undefined) deliver();
    else scheduler.after(this.#beginsMs, 'ssm delivery', deliver);
  }
}
