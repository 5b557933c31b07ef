import { ServiceError, textOf } from '../../../local/aws/server.ts';
import type { Input } from './clients.ts';
import { runDocument } from './documents.ts';
import type { Machine } from './machine.ts';
import type { Prng } from './prng.ts';
import type { Scheduler } from './scheduler.ts';

/**
 * SSM Run Command: delivers to a machine that can be reached within the time to deliver and to run,
 * and tells no more than the service would. Its agents have faults of their own, each of which was
 * seen in the field.
 */

/** What the service calls an end; what it was stands in its details. */
const statusOf = {
  Pending: 'Pending',
  InProgress: 'InProgress',
  Success: 'Success',
  Failed: 'Failed',
  Undeliverable: 'Failed',
  DeliveryTimedOut: 'TimedOut',
  ExecutionTimedOut: 'TimedOut',
  Canceled: 'Cancelled',
} as const;
type Details = keyof typeof statusOf;

/**
 * `late`: the service gives the command up, and the agent runs it all the same. `twice`: the agent
 * runs it again after a while, and tells nobody. `cut`: of what it printed the end is missing.
 * `undeliverable`, `cancelled`: it never gets there.
 */
const agentFaults = ['late', 'twice', 'cut', 'undeliverable', 'cancelled'] as const;
export type AgentFault = (typeof agentFaults)[number];

interface Sent {
  readonly id: string;
  readonly document: string;
  readonly node: string;
  readonly comment: string;
  readonly sentMs: number;
  readonly parameters: Readonly<Record<string, string>>;
  status: Details;
  /** When the status became final. */
  endedMs: number;
  stdout: string;
}

const visibleAfterMs = 100;
const retryMs = 500;
const runLimitMs = 60_000;
const lateMs = 8_000;
const againMs = 5_000;
const faultChance = 0.04;

/**
 * Draws a fault for one command in five, from a source of its own: the rest of the run is as
 * without it.
 */
export const drawnFaults =
  (random: Prng, enabled: () => boolean): (() => AgentFault | null) =>
  () =>
    random.chance(faultChance * agentFaults.length) && enabled() ? random.pick(agentFaults) : null;

export class SimSsm {
  readonly #sent: Sent[] = [];
  readonly #scheduler: Scheduler;
  readonly #machines: ReadonlyMap<string, Machine>;
  readonly #strike: () => AgentFault | null;

  /** @param of.strike which fault meets the next command; none when it is left out. */
  constructor(of: {
    scheduler: Scheduler;
    machines: ReadonlyMap<string, Machine>;
    strike?: () => AgentFault | null;
  }) {
    this.#scheduler = of.scheduler;
    this.#machines = of.machines;
    this.#strike = of.strike ?? (() => null);
  }

  serve(action: string, input: Input, staleMs: number): unknown {
    if (action === 'SendCommand') return this.#send(input);
    if (action === 'ListCommands') return this.#list(input, staleMs);
    if (action === 'GetCommandInvocation') return this.#invocation(input, staleMs);
    throw new ServiceError('UnknownOperationException', `ssm:${action} is not served here`);
  }

  #send(input: Input): unknown {
    const [node = ''] = (input['InstanceIds'] ?? []) as string[];
    if (!this.#machines.has(node)) {
      throw new ServiceError('InvalidInstanceId', `${node} is not registered`);
    }
    const given = input['Parameters'] as Record<string, string[]>;
    const one: Sent = {
      id: `command-${this.#sent.length + 1}`,
      document: textOf(input, 'DocumentName'),
      node,
      comment: textOf(input, 'Comment'),
      sentMs: this.#scheduler.nowMs,
      parameters: Object.fromEntries(
        Object.entries(given).map(([name, [value = '']]) => [name, value]),
      ),
      status: 'Pending',
      endedMs: Infinity,
      stdout: '',
    };
    this.#sent.push(one);
    this.#begin(one, Number(input['TimeoutSeconds']) * 1_000 + runLimitMs);
    return { Command: { CommandId: one.id, Comment: one.comment } };
  }

  #begin(one: Sent, deliveryMs: number): void {
    const fault = this.#strike();
    if (fault === 'undeliverable') this.#end(one, 'Undeliverable');
    if (fault === 'cancelled') this.#end(one, 'Canceled');
    if (fault === 'undeliverable' || fault === 'cancelled') return;
    if (fault === 'late') this.#end(one, 'ExecutionTimedOut');
    const again = (): void => {
      const machine = this.#machines.get(one.node);
      if (machine?.reachable === true) {
        runDocument(machine, one.document, one.parameters, () => undefined);
      }
    };
    if (fault === 'twice') this.#scheduler.after(againMs, 'ssm agent, once more', again);
    if (fault === 'late') this.#scheduler.after(lateMs, 'ssm agent, late', again);
    else this.#deliver(one, deliveryMs, fault === 'cut');
  }

  #end(one: Sent, status: Details, stdout = ''): void {
    if (one.endedMs !== Infinity) return;
    Object.assign(one, { status, stdout, endedMs: this.#scheduler.nowMs });
  }

  #deliver(one: Sent, deliveryMs: number, isCut: boolean): void {
    const machine = this.#machines.get(one.node);
    if (!machine || this.#scheduler.nowMs - one.sentMs > deliveryMs) {
      this.#end(one, 'DeliveryTimedOut');
      return;
    }
    if (!machine.reachable) {
      this.#scheduler.after(retryMs, 'ssm delivery', () => {
        this.#deliver(one, deliveryMs, isCut);
      });
      return;
    }
    one.status = 'InProgress';
    this.#scheduler.after(runLimitMs, 'ssm limit', () => {
      this.#end(one, 'ExecutionTimedOut');
    });
    runDocument(machine, one.document, one.parameters, (exitCode, stdout) => {
      // A machine that went away while it ran never answers.
      if (machine.reachable) {
        this.#end(
          one,
          exitCode === 0 ? 'Success' : 'Failed',
          isCut ? stdout.slice(0, stdout.length / 2) : stdout,
        );
      }
    });
  }

  #list(input: Input, staleMs: number): unknown {
    const filters = (input['Filters'] ?? []) as { key: string; value: string }[];
    const document = filters.find(({ key }) => key === 'DocumentName')?.value;
    const shown = this.#sent.filter(
      (one) =>
        one.document === document &&
        one.node === input['InstanceId'] &&
        one.sentMs <= this.#scheduler.nowMs - staleMs,
    );
    return {
      Commands: shown.map(({ id, comment }) => ({ CommandId: id, Comment: comment })).toReversed(),
    };
  }

  #invocation(input: Input, staleMs: number): unknown {
    const one = this.#sent.find(
      ({ id, node }) => id === input['CommandId'] && node === input['InstanceId'],
    );
    const seenMs = this.#scheduler.nowMs - staleMs;
    if (!one || seenMs - one.sentMs < visibleAfterMs) {
      throw new ServiceError('InvocationDoesNotExist', 'no such invocation');
    }
    const ended = one.endedMs <= seenMs;
    return {
      CommandId: one.id,
      InstanceId: one.node,
      Status: ended ? statusOf[one.status] : 'InProgress',
      StatusDetails: ended ? one.status : 'InProgress',
      StandardOutputContent: ended ? one.stdout : '',
    };
  }
}
