import { ExecutionDoesNotExist } from '@aws-sdk/client-sfn';
import type { Definition } from '../../../../local/asl/definition.ts';
import {
  Interpretation,
  type Checkpoint,
  type RunResult,
  type TaskCall,
} from '../../../../local/asl/interpreter.ts';
import { type TaskReply, TaskTokens } from '../../../../local/asl/tokens.ts';
import { StateError } from '../../../../local/asl/state-error.ts';
import { epochAtStartMs } from '../node/proc.ts';
import { ServiceError, getText } from '../../../../local/aws/server.ts';
import type { Clock } from '../../../../core/safety/time.ts';
import type { Input } from './clients.ts';
import type { Prng } from '../prng.ts';
import type { Scheduler } from '../scheduler.ts';

/** Step Functions: executions of the real state machine in the interpreter. */

export interface Execution {
  readonly name: string;
  readonly input: string;
  readonly startMs: number;
  status: 'RUNNING' | RunResult['status'];
  error: string;
  cause?: string;
  endedMs: number;
  /** On the wall clock, which includes skipped time. */
  stopDate?: Date;
  at: Checkpoint | null;
  /** The states that it has entered. */
  readonly entered: Set<string>;
  controller: AbortController;
  /** The state from which it was redriven, until it leaves that state. */
  redrivenIn?: string;
}

export interface StatesOptions {
  readonly definition: Definition;
  readonly scheduler: Scheduler;
  readonly random: Prng;
  readonly clock: Clock;
  readonly invoke: (execution: Execution, call: TaskCall) => Promise<TaskReply>;
  readonly onEnd: (execution: Execution, result: RunResult) => void;
  readonly log: (message: string) => void;
}

export class SimStates {
  readonly executions = new Map<string, Execution>();
  readonly tokens: TaskTokens;
  readonly #options: StatesOptions;

  constructor(options: StatesOptions) {
    this.#options = options;
    this.tokens = new TaskTokens(() => `task-token-${options.random.hex(8)}`);
  }

  get running(): boolean {
    for (const { status } of this.executions.values()) if (status === 'RUNNING') return true;
    return false;
  }

  /** Oldest first. */
  listExecutions(validator: string): Execution[] {
    return [...this.executions.values()].filter(({ name }) => name.startsWith(`${validator}.`));
  }

  serve(action: string, input: Input, staleMs: number): unknown {
    switch (action) {
      case 'StartExecution':
        return this.#start(getText(input, 'name'), getText(input, 'input'));
      case 'DescribeExecution':
        return this.#describe(getText(input, 'executionArn').split(':').at(-1) ?? '', staleMs);
      // No history is kept, so `baton explain` shows only how an execution ended.
      case 'GetExecutionHistory':
        return { events: [] };
      case 'ListExecutions':
        return this.#list(staleMs);
      case 'SendTaskSuccess':
      case 'SendTaskFailure':
        try {
          this.tokens.answer(
            getText(input, 'taskToken'),
            action === 'SendTaskSuccess'
              ? { ok: true, result: JSON.parse(getText(input, 'output')) as unknown }
              : { ok: false, error: getText(input, 'error'), cause: getText(input, 'cause') },
          );
          return {};
        } catch (error) {
          throw error instanceof StateError ? new ServiceError(error.error, error.message) : error;
        }
      default:
        throw new ServiceError('UnknownOperationException', `states:${action} is not served here`);
    }
  }

  #start(name: string, input: string): unknown {
    const known = this.executions.get(name);
    if (known?.status === 'RUNNING' && known.input === input) return { executionArn: name };
    if (known) throw new ServiceError('ExecutionAlreadyExists', 'Execution Already Exists');
    const execution: Execution = {
      name,
      input,
      startMs: this.#options.scheduler.nowMs,
      status: 'RUNNING',
      error: '',
      endedMs: Infinity,
      at: null,
      entered: new Set(),
      controller: new AbortController(),
    };
    this.executions.set(name, execution);
    this.#options.log(`Execution ${name} starts.`);
    this.#launch(execution, null);
    return { executionArn: name };
  }

  #describe(name: string, staleMs: number): unknown {
    const execution = this.executions.get(name);
    const viewMs = this.#options.scheduler.nowMs - staleMs;
    if (!execution || execution.startMs > viewMs) {
      throw new ExecutionDoesNotExist({ message: 'Execution Does Not Exist', $metadata: {} });
    }
    return {
      status: execution.endedMs > viewMs ? 'RUNNING' : execution.status,
      ...(execution.endedMs <= viewMs && {
        stopDate: execution.stopDate,
      }),
      ...(execution.error !== '' && { error: execution.error }),
      cause: execution.cause,
    };
  }

  /** The executions that were running `staleMs` ago. */
  #list(staleMs: number): unknown {
    const viewMs = this.#options.scheduler.nowMs - staleMs;
    const running = [...this.executions.values()].filter(
      ({ startMs, endedMs }) => startMs <= viewMs && endedMs > viewMs,
    );
    return {
      executions: running.map(({ name, startMs }) => ({
        name,
        status: 'RUNNING',
        startDate: new Date(startMs),
      })),
    };
  }

  /** An operator stops the execution. It can be redriven. */
  stop(execution: Execution): void {
    if (execution.status !== 'RUNNING') return;
    this.#options.log(`Execution ${execution.name} is stopped by a person.`);
    execution.controller.abort('Aborted');
  }

  /**
   * Resumes from where it ended, or from an earlier state. Anything that it remembers may be stale.
   */
  redrive(execution: Execution, from: Checkpoint | null = execution.at): void {
    if (execution.status === 'RUNNING' || execution.status === 'SUCCEEDED' || from === null) return;
    this.#options.log(`Execution ${execution.name} is redriven from ${from.state}.`);
    execution.status = 'RUNNING';
    execution.endedMs = Infinity;
    execution.controller = new AbortController();
    execution.redrivenIn = from.state;
    this.#launch(execution, from);
  }

  #launch(execution: Execution, from: Checkpoint | null): void {
    const { definition, clock, random, scheduler } = this.#options;
    const run = new Interpretation({
      definition,
      clock,
      tokens: this.tokens,
      invoke: (call) => this.#options.invoke(execution, call),
      random: () => random.next(),
      signal: execution.controller.signal,
      onEvent: ({ type, state }) => {
        if (type.endsWith('StateEntered') && state !== undefined) {
          execution.entered.add(state);
          if (state !== execution.redrivenIn) delete execution.redrivenIn;
          this.#options.log(`Execution ${execution.name} enters ${state}.`);
        }
      },
      execution: {
        id: `arn:${execution.name}`,
        name: execution.name,
        input: JSON.parse(execution.input) as unknown,
      },
      ...(from ? { from } : {}),
    });
    void run.run().then((result) => {
      execution.status = result.status;
      execution.endedMs = scheduler.nowMs;
      execution.stopDate = new Date(epochAtStartMs + scheduler.wallMs);
      if (result.status !== 'SUCCEEDED') {
        execution.error = result.error;
        execution.cause = result.cause;
        execution.at = result.at;
      }
      this.#options.onEnd(execution, result);
    });
  }
}
