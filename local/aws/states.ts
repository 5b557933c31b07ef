import { canonicalJson } from '../../core/canonical.ts';
import type { Clock } from '../../core/safety/time.ts';
import type { Definition } from '../asl/definition.ts';
import {
  Interpretation,
  type Checkpoint,
  type HistoryEntry,
  type RunOptions,
  type RunResult,
} from '../asl/interpreter.ts';
import { StateError } from '../asl/state-error.ts';
import type { TaskTokens } from '../asl/tokens.ts';
import { ServiceError, getText, type Service } from './server.ts';

/**
 * A fake Step Functions: executions of one state machine, with history, task tokens, stop and
 * redrive.
 */

interface LocalExecution {
  readonly arn: string;
  readonly name: string;
  readonly input: string;
  readonly startMs: number;
  status: 'RUNNING' | RunResult['status'];
  output?: string;
  error?: string;
  cause?: string;
  at?: Checkpoint;
  readonly events: HistoryEntry[];
  controller: AbortController;
  done: Promise<void>;
}

export interface LocalStatesOptions {
  readonly arn: string;
  readonly definition: Definition;
  readonly clock: Clock;
  readonly tokens: TaskTokens;
  readonly invoke: RunOptions['invoke'];
  readonly random: () => number;
  /** Called for each execution that ends, like an EventBridge rule. */
  readonly onEnd?: (detail: Readonly<Record<string, unknown>>) => void;
}

const toWire = (event: HistoryEntry, region: string): Record<string, unknown> => {
  const wire: Record<string, unknown> = {
    id: event.id,
    type: event.type,
    timestamp: event.atMs / 1_000,
    previousEventId: event.id - 1,
  };
  const failed = { error: event.error, cause: event.cause };
  const task = { resource: 'invoke', resourceType: 'lambda' };
  if (event.type === 'ExecutionStarted') {
    wire['executionStartedEventDetails'] = { input: JSON.stringify(event.input ?? null) };
  }
  if (event.type === 'ExecutionSucceeded') {
    wire['executionSucceededEventDetails'] = { output: JSON.stringify(event.output ?? null) };
  }
  if (event.type === 'TaskScheduled') {
    wire['taskScheduledEventDetails'] = {
      ...task,
      region,
      parameters: JSON.stringify(event.input ?? null),
    };
  }
  if (event.type === 'TaskSubmitted') {
    wire['taskSubmittedEventDetails'] = { ...task, output: JSON.stringify(event.output ?? null) };
  }
  if (event.type === 'TaskSucceeded') {
    wire['taskSucceededEventDetails'] = { ...task, output: JSON.stringify(event.output ?? null) };
  }
  if (event.type.endsWith('StateEntered')) {
    wire['stateEnteredEventDetails'] = {
      name: event.state,
      input: JSON.stringify(event.input ?? null),
    };
  }
  if (event.type.endsWith('StateExited')) {
    wire['stateExitedEventDetails'] = {
      name: event.state,
      output: JSON.stringify(event.output ?? null),
    };
  }
  if (event.type === 'TaskFailed') wire['taskFailedEventDetails'] = { ...failed, ...task };
  if (event.type === 'TaskTimedOut') wire['taskTimedOutEventDetails'] = { ...failed, ...task };
  if (event.type === 'ExecutionFailed') wire['executionFailedEventDetails'] = failed;
  return wire;
};

type StatesInput = Record<string, unknown>;

const parseOutput = (input: StatesInput): unknown => {
  try {
    return JSON.parse(getText(input, 'output')) as unknown;
  } catch {
    throw new ServiceError('InvalidOutput', 'the output is not JSON');
  }
};

const withServiceErrors = (action: () => void): unknown => {
  try {
    action();
    return {};
  } catch (error) {
    if (error instanceof StateError) throw new ServiceError(error.error, error.message);
    throw error;
  }
};

export class LocalStates implements Service {
  readonly target = 'AWSStepFunctions';
  readonly #options: LocalStatesOptions;
  readonly #executions = new Map<string, LocalExecution>();

  constructor(options: LocalStatesOptions) {
    this.#options = options;
  }

  executions(): readonly { name: string; status: string }[] {
    return [...this.#executions.values()].map(({ name, status }) => ({ name, status }));
  }

  async stopAll(): Promise<void> {
    for (const { controller } of this.#executions.values()) controller.abort('Aborted');
    await Promise.all([...this.#executions.values()].map(({ done }) => done));
  }

  #launch(execution: LocalExecution, from?: Checkpoint): void {
    const { definition, clock, tokens, invoke, random } = this.#options;
    const run = new Interpretation({
      definition,
      clock,
      tokens,
      invoke,
      random,
      signal: execution.controller.signal,
      onEvent: (event) => {
        execution.events.push({ ...event, id: execution.events.length + 1 });
      },
      execution: {
        id: execution.arn,
        name: execution.name,
        input: JSON.parse(execution.input) as unknown,
      },
      ...(from ? { from } : {}),
    });
    execution.done = run.run().then((result) => {
      execution.status = result.status;
      if (result.status === 'SUCCEEDED') execution.output = JSON.stringify(result.output);
      else Object.assign(execution, { error: result.error, cause: result.cause, at: result.at });
      this.#options.onEnd?.(this.#buildEndDetail(execution));
    });
  }

  #buildEndDetail({
    arn,
    name,
    status,
    startMs,
    events,
    input,
    output,
  }: LocalExecution): Record<string, unknown> {
    const stopDate = events.at(-1)?.atMs ?? startMs;
    const included = { included: true };
    const payloads = {
      input,
      inputDetails: included,
      output: output ?? null,
      outputDetails: output === undefined ? null : included,
    };
    return {
      executionArn: arn,
      stateMachineArn: this.#options.arn,
      name,
      status,
      startDate: startMs,
      stopDate,
      ...payloads,
    };
  }

  #find(input: StatesInput): LocalExecution {
    const arn = getText(input, 'executionArn');
    const execution = this.#executions.get(arn);
    if (!execution) {
      throw new ServiceError('ExecutionDoesNotExist', `Execution Does Not Exist: '${arn}'`);
    }
    return execution;
  }

  #start(input: StatesInput): unknown {
    const name = getText(input, 'name');
    const text = getText(input, 'input') || '{}';
    const { arn: machine, clock } = this.#options;
    if (input['stateMachineArn'] !== machine) {
      throw new ServiceError('StateMachineDoesNotExist', 'State Machine Does Not Exist');
    }
    if (!/^[A-Za-z0-9_.-]{1,80}$/.test(name)) {
      throw new ServiceError('InvalidName', `Invalid Name: '${name}'`);
    }
    const arn = `${machine.replace(':stateMachine:', ':execution:')}:${name}`;
    const existing = this.#executions.get(arn);
    if (
      existing &&
      existing.status === 'RUNNING' &&
      canonicalJson(JSON.parse(existing.input)) === canonicalJson(JSON.parse(text))
    ) {
      return { executionArn: arn, startDate: existing.startMs / 1_000 };
    }
    if (existing) {
      throw new ServiceError('ExecutionAlreadyExists', `Execution Already Exists: '${arn}'`);
    }
    const execution: LocalExecution = {
      arn,
      name,
      input: text,
      startMs: clock.epochMs(),
      status: 'RUNNING',
      events: [],
      controller: new AbortController(),
      done: Promise.resolve(),
    };
    this.#executions.set(arn, execution);
    this.#launch(execution);
    return { executionArn: arn, startDate: execution.startMs / 1_000 };
  }

  #describe(input: StatesInput): unknown {
    const {
      arn,
      name,
      status,
      startMs,
      events,
      input: text,
      output,
      error,
      cause,
    } = this.#find(input);
    const stopDate = status === 'RUNNING' ? undefined : (events.at(-1)?.atMs ?? startMs) / 1_000;
    const description = {
      name,
      status,
      startDate: startMs / 1_000,
      stopDate,
      input: text,
      output,
      error,
      cause,
    };
    return { executionArn: arn, stateMachineArn: this.#options.arn, ...description };
  }

  #history(input: StatesInput): unknown {
    const { events } = this.#find(input);
    const from = Number(input['nextToken'] ?? 0);
    const max = Number(input['maxResults'] ?? 100);
    return {
      events: events
        .slice(from, from + max)
        .map((event) => toWire(event, this.#options.arn.split(':')[3] ?? '')),
      ...(from + max < events.length ? { nextToken: String(from + max) } : {}),
    };
  }

  /** Newest first. */
  #list(input: StatesInput): unknown {
    if (input['stateMachineArn'] !== this.#options.arn) {
      throw new ServiceError('StateMachineDoesNotExist', 'State Machine Does Not Exist');
    }
    const statusFilter = getText(input, 'statusFilter');
    const all = [...this.#executions.values()]
      .filter(({ status }) => statusFilter === '' || status === statusFilter)
      .toReversed();
    const from = Number(input['nextToken'] ?? 0);
    const max = Number(input['maxResults'] ?? 100);
    const executions = all.slice(from, from + max).map(({ arn }) => {
      const {
        input: _input,
        output: _output,
        error: _error,
        cause: _cause,
        ...summary
      } = this.#describe({ executionArn: arn }) as StatesInput;
      return summary;
    });
    return { executions, ...(from + max < all.length ? { nextToken: String(from + max) } : {}) };
  }

  #redrive(input: StatesInput): unknown {
    const execution = this.#find(input);
    if (execution.status === 'RUNNING' || execution.status === 'SUCCEEDED' || !execution.at) {
      throw new ServiceError(
        'ExecutionNotRedrivable',
        `a ${execution.status} execution cannot be redriven`,
      );
    }
    execution.controller = new AbortController();
    execution.status = 'RUNNING';
    this.#launch(execution, execution.at);
    return { redriveDate: this.#options.clock.epochMs() / 1_000 };
  }

  #stop(input: StatesInput): unknown {
    this.#find(input).controller.abort('Aborted');
    return { stopDate: this.#options.clock.epochMs() / 1_000 };
  }

  async handle(action: string, input: StatesInput): Promise<unknown> {
    const { tokens } = this.#options;
    const token = getText(input, 'taskToken');
    const failure = {
      error: getText(input, 'error') || 'States.TaskFailed',
      cause: getText(input, 'cause'),
    };
    switch (action) {
      case 'StartExecution':
        return this.#start(input);
      case 'DescribeExecution':
        return this.#describe(input);
      case 'ListExecutions':
        return this.#list(input);
      case 'GetExecutionHistory':
        return this.#history(input);
      case 'StopExecution':
        return this.#stop(input);
      case 'RedriveExecution':
        return this.#redrive(input);
      case 'SendTaskSuccess':
        return withServiceErrors(() => {
          tokens.answer(token, { ok: true, result: parseOutput(input) });
        });
      case 'SendTaskFailure':
        return withServiceErrors(() => {
          tokens.answer(token, { ok: false, ...failure });
        });
      case 'SendTaskHeartbeat':
        return withServiceErrors(() => {
          tokens.beat(token);
        });
      default:
        throw new ServiceError('UnknownOperationException', `states:${action} is not served here`);
    }
  }
}
