import {
  DescribeExecutionCommand,
  ExecutionDoesNotExist,
  GetExecutionHistoryCommand,
  ListExecutionsCommand,
  StartExecutionCommand,
  type ExecutionListItem,
  type HistoryEvent,
  type SFNClient,
} from '@aws-sdk/client-sfn';
import { BatonError } from '../../../core/errors.ts';
import {
  parseOutputMessage,
  type Execution,
  type WorkflowEvent,
} from '../../../core/failover/history.ts';
import { executionName, type ExecutionName } from '../../../core/safety/ids.ts';
import { isThrowaway } from '../../../core/self-test/ids.ts';
import { withSignal } from '../signal.ts';

/** Executions of the failover state machine. The lists omit those of the self-test. */

export type { Execution, WorkflowEvent };

/** An event with all the details that Step Functions stores. */
export interface FullEvent {
  readonly id: number;
  readonly type: string;
  readonly atMs: number;
  /** The id of the previous event, or 0 if there is none. */
  readonly before: number;
  /** The type-specific details, unchanged: strings that contain JSON are not parsed. */
  readonly details: Readonly<Record<string, unknown>>;
}

/** One entry in the list of executions. The times come from Step Functions. */
export interface ExecutionSummary {
  readonly name: string;
  readonly status: string;
  readonly startedMs: number;
  readonly stoppedMs?: number;
}

const maxPages = 30;
const maxRunning = 1_000;

const workflowError = (what: string, cause: unknown, fix: string): BatonError =>
  new BatonError('WorkflowFailed', `${what}: ${(cause as Error).name}`, { cause, fix });

const getErrorDetails = (event: HistoryEvent): { error?: string; cause?: string } => {
  const details =
    event.executionFailedEventDetails ??
    event.taskFailedEventDetails ??
    event.lambdaFunctionFailedEventDetails ??
    event.taskTimedOutEventDetails ??
    event.evaluationFailedEventDetails ??
    {};
  return {
    ...(details.error === undefined ? {} : { error: details.error }),
    ...(details.cause === undefined ? {} : { cause: details.cause }),
  };
};

const toWorkflowEvent = (event: HistoryEvent): WorkflowEvent => {
  const state = event.stateEnteredEventDetails?.name ?? event.stateExitedEventDetails?.name;
  const output = event.stateExitedEventDetails?.output;
  return {
    id: event.id ?? 0,
    type: event.type ?? '',
    atMs: event.timestamp?.getTime() ?? 0,
    ...(state === undefined ? {} : { state }),
    ...(output === undefined ? {} : { output }),
    ...getErrorDetails(event),
  };
};

const toFullEvent = (event: HistoryEvent): FullEvent => {
  const [, details] =
    Object.entries(event).find(
      ([name, value]) => name.endsWith('EventDetails') && value !== undefined,
    ) ?? [];
  return {
    id: event.id ?? 0,
    type: event.type ?? '',
    atMs: event.timestamp?.getTime() ?? 0,
    before: event.previousEventId ?? 0,
    details: { ...(details as Record<string, unknown> | undefined) },
  };
};

const toExecutionSummary = ({
  name,
  status,
  startDate,
  stopDate,
}: ExecutionListItem): ExecutionSummary => ({
  name: name ?? '',
  status: status ?? 'UNKNOWN',
  startedMs: startDate?.getTime() ?? 0,
  ...(stopDate === undefined ? {} : { stoppedMs: stopDate.getTime() }),
});

const finalStatuses: readonly string[] = ['SUCCEEDED', 'FAILED', 'TIMED_OUT', 'ABORTED'];

export class Workflow {
  readonly #client: SFNClient;
  readonly #stateMachine: string;

  constructor(options: { client: SFNClient; stateMachine: string }) {
    this.#client = options.client;
    this.#stateMachine = options.stateMachine;
  }

  #toArn(name: ExecutionName): string {
    return `${this.#stateMachine.replace(':stateMachine:', ':execution:')}:${name}`;
  }

  /** Starts an execution once. Returns false if one with this name already exists. */
  async start(
    execution: { name: ExecutionName; input: Record<string, unknown> },
    signal?: AbortSignal,
  ): Promise<boolean> {
    try {
      await this.#client.send(
        new StartExecutionCommand({
          stateMachineArn: this.#stateMachine,
          name: execution.name,
          input: JSON.stringify(execution.input),
        }),
        withSignal(signal),
      );
      return true;
    } catch (cause) {
      if ((cause as Error).name === 'ExecutionAlreadyExists') return false;
      throw workflowError(
        `${execution.name} could not be started`,
        cause,
        'Run the command again. An execution of the same name starts only once.',
      );
    }
  }

  async describe(name: ExecutionName, signal?: AbortSignal): Promise<Execution> {
    try {
      const {
        status = 'UNKNOWN',
        error,
        cause,
        output,
        startDate,
        stopDate,
      } = await this.#client.send(
        new DescribeExecutionCommand({ executionArn: this.#toArn(name) }),
        withSignal(signal),
      );
      const sentence = parseOutputMessage(output);
      return {
        status,
        ...(error === undefined ? {} : { error }),
        ...(cause === undefined ? {} : { cause }),
        ...(sentence === undefined ? {} : { sentence }),
        ...(startDate === undefined ? {} : { startedMs: startDate.getTime() }),
        ...(stopDate === undefined ? {} : { stoppedMs: stopDate.getTime() }),
      };
    } catch (cause) {
      throw workflowError(
        `${name} could not be read`,
        cause,
        'Try again. To check the name, list the executions with baton history.',
      );
    }
  }

  /** Undefined if the execution never existed or is past Step Functions' retention. */
  async find(name: ExecutionName, signal?: AbortSignal): Promise<Execution | undefined> {
    try {
      return await this.describe(name, signal);
    } catch (error) {
      if ((error as BatonError).cause instanceof ExecutionDoesNotExist) return undefined;
      throw error;
    }
  }

  /** True unless Step Functions reports that it has ended or does not exist. */
  async isRunning(name: ExecutionName, signal?: AbortSignal): Promise<boolean> {
    const execution = await this.find(name, signal);
    return execution !== undefined && !finalStatuses.includes(execution.status);
  }

  /** The names of the running executions, newest first, up to `maxRunning`. */
  async running(signal?: AbortSignal): Promise<ExecutionName[]> {
    try {
      const { executions = [] } = await this.#client.send(
        new ListExecutionsCommand({
          stateMachineArn: this.#stateMachine,
          statusFilter: 'RUNNING',
          maxResults: maxRunning,
        }),
        withSignal(signal),
      );
      return executions
        .flatMap(({ name }) => executionName.safeParse(name).data ?? [])
        .filter((name) => !isThrowaway(name));
    } catch (cause) {
      throw workflowError('the running executions could not be listed', cause, 'Run it again.');
    }
  }

  history(name: ExecutionName, signal?: AbortSignal): Promise<WorkflowEvent[]> {
    return this.#events(name, toWorkflowEvent, signal);
  }

  /** The history with all details, for an incident record. It may contain task tokens. */
  fullHistory(name: ExecutionName): Promise<FullEvent[]> {
    return this.#events(name, toFullEvent);
  }

  async #events<T>(
    name: ExecutionName,
    map: (event: HistoryEvent) => T,
    signal?: AbortSignal,
  ): Promise<T[]> {
    const events: T[] = [];
    let next: string | undefined;
    for (let page = 0; page < maxPages; page += 1) {
      try {
        const response = await this.#client.send(
          new GetExecutionHistoryCommand({
            executionArn: this.#toArn(name),
            maxResults: 1_000,
            includeExecutionData: true,
            nextToken: next,
          }),
          withSignal(signal),
        );
        events.push(...(response.events ?? []).map(map));
        if (response.nextToken === undefined) return events;
        next = response.nextToken;
      } catch (cause) {
        throw workflowError(`the history of ${name} could not be read`, cause, 'Run it again.');
      }
    }
    return events;
  }

  /**
   * The running executions, or those started since `sinceMs`, newest first and at most 30,000. The
   * list may lag by a few seconds.
   * @throws BatonError WorkflowFailed.
   */
  async list(
    filter: { readonly running: true } | { readonly sinceMs: number },
    signal?: AbortSignal,
  ): Promise<ExecutionSummary[]> {
    const all: ExecutionSummary[] = [];
    const sinceMs = 'sinceMs' in filter ? filter.sinceMs : 0;
    let next: string | undefined;
    for (let page = 0; page < maxPages; page += 1) {
      try {
        const response = await this.#client.send(
          new ListExecutionsCommand({
            stateMachineArn: this.#stateMachine,
            maxResults: 1_000,
            nextToken: next,
            ...('running' in filter ? { statusFilter: 'RUNNING' as const } : {}),
          }),
          withSignal(signal),
        );
        const summaries = (response.executions ?? []).map(toExecutionSummary);
        all.push(
          ...summaries.filter(({ name, startedMs }) => startedMs >= sinceMs && !isThrowaway(name)),
        );
        if (
          response.nextToken === undefined ||
          summaries.some(({ startedMs }) => startedMs < sinceMs)
        ) {
          return all;
        }
        next = response.nextToken;
      } catch (cause) {
        throw workflowError('the executions could not be listed', cause, 'Run it again.');
      }
    }
    return all;
  }
}
