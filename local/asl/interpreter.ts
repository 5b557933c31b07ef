import { durationMs, type Clock, type DurationMs } from '../../core/safety/time.ts';
import type { Catcher, Definition, Retrier, State, TaskState } from './definition.ts';
import { evaluate, type Scope } from './query.ts';
import { matchesError, StateError } from './state-error.ts';
import type { TaskTokens, TaskReply } from './tokens.ts';

/**
 * Runs a state machine one state at a time, with timeouts, heartbeats, retries, catchers, variables
 * and task tokens.
 */

export interface TaskCall {
  readonly resource: string;
  readonly args: unknown;
  readonly state: string;
  readonly signal: AbortSignal;
}

export interface HistoryEntry {
  readonly id: number;
  readonly type: string;
  readonly atMs: number;
  readonly state?: string;
  readonly output?: unknown;
  readonly input?: unknown;
  readonly error?: string;
  readonly cause?: string;
}

export interface RunOptions {
  readonly definition: Definition;
  readonly clock: Clock;
  readonly tokens: TaskTokens;
  readonly invoke: (call: TaskCall) => Promise<TaskReply>;
  /** 0 ≤ x < 1, for retries with jitter. */
  readonly random: () => number;
  readonly onEvent?: (entry: HistoryEntry) => void;
  readonly execution: { readonly id: string; readonly name: string; readonly input: unknown };
  readonly signal: AbortSignal;
  /** Where a redrive begins. */
  readonly from?: Checkpoint;
}

/** The next state to run, with its input and the variables. A redrive starts from this. */
export interface Checkpoint {
  readonly state: string;
  readonly input: unknown;
  readonly variables: Readonly<Record<string, unknown>>;
}

export type RunResult =
  | { readonly status: 'SUCCEEDED'; readonly output: unknown }
  | {
      readonly status: 'FAILED' | 'TIMED_OUT' | 'ABORTED';
      readonly error: string;
      readonly cause: string;
      readonly at: Checkpoint;
    };

const maxEvents = 25_000;
const rfc3339 = /^\d{4}-\d{2}-\d{2}T\d{2}:\d{2}:\d{2}(\.\d+)?(Z|[+-]\d{2}:\d{2})$/;

interface StateResult {
  readonly output: unknown;
  readonly next: string | null;
  readonly variables: Readonly<Record<string, unknown>>;
}

export class Interpretation {
  readonly #options: RunOptions;
  #events = 0;
  #checkpoint: Checkpoint;

  constructor(options: RunOptions) {
    this.#options = options;
    this.#checkpoint = options.from ?? {
      state: options.definition.StartAt,
      input: options.execution.input,
      variables: {},
    };
  }

  #record(type: string, rest: Omit<HistoryEntry, 'id' | 'type' | 'atMs'> = {}): void {
    this.#events += 1;
    if (this.#events > maxEvents) {
      throw new StateError('States.Runtime', `more than ${maxEvents} events`);
    }
    this.#options.onEvent?.({
      id: this.#events,
      type,
      atMs: this.#options.clock.epochMs(),
      ...rest,
    });
  }

  #scope(input: unknown, extra: Record<string, unknown> = {}, token?: string): Scope {
    const { execution, clock } = this.#options;
    const context = {
      Execution: { Id: execution.id, Name: execution.name, Input: execution.input },
      State: { Name: this.#checkpoint.state, EnteredTime: new Date(clock.epochMs()).toISOString() },
      ...(token === undefined ? {} : { Task: { Token: token } }),
    };
    return { states: { input, context, ...extra }, variables: this.#checkpoint.variables };
  }

  async #assign(
    value: Readonly<Record<string, unknown>> | undefined,
    scope: Scope,
  ): Promise<Readonly<Record<string, unknown>>> {
    if (value === undefined) return this.#checkpoint.variables;
    const assigned = (await evaluate(value, scope, 'Assign')) as Record<string, unknown>;
    return { ...this.#checkpoint.variables, ...assigned };
  }

  /** Runs to the end. Never rejects. */
  async run(): Promise<RunResult> {
    const { definition, execution } = this.#options;
    this.#record(this.#options.from ? 'ExecutionRedriven' : 'ExecutionStarted', {
      input: execution.input,
    });
    try {
      for (;;) {
        const state = definition.States[this.#checkpoint.state];
        if (!state) {
          throw new StateError('States.Runtime', `state ${this.#checkpoint.state} does not exist`);
        }
        this.#record(`${state.Type}StateEntered`, {
          state: this.#checkpoint.state,
          input: this.#checkpoint.input,
        });
        const step = await this.#enter(state);
        this.#record(`${state.Type}StateExited`, {
          state: this.#checkpoint.state,
          output: step.output,
        });
        if (step.next === null) {
          this.#record('ExecutionSucceeded', { output: step.output });
          return { status: 'SUCCEEDED', output: step.output };
        }
        this.#checkpoint = { state: step.next, input: step.output, variables: step.variables };
      }
    } catch (error) {
      return this.#toFailure(error);
    }
  }

  #toFailure(thrown: unknown): RunResult {
    if (this.#options.signal.aborted) {
      const timedOut = this.#options.signal.reason === 'States.Timeout';
      this.#options.onEvent?.({
        id: this.#events + 1,
        type: timedOut ? 'ExecutionTimedOut' : 'ExecutionAborted',
        atMs: this.#options.clock.epochMs(),
      });
      return {
        status: timedOut ? 'TIMED_OUT' : 'ABORTED',
        error: timedOut ? 'States.Timeout' : 'Aborted',
        cause: '',
        at: this.#checkpoint,
      };
    }
    const error =
      thrown instanceof StateError ? thrown : new StateError('States.Runtime', String(thrown));
    this.#options.onEvent?.({
      id: this.#events + 1,
      type: 'ExecutionFailed',
      atMs: this.#options.clock.epochMs(),
      error: error.error,
      cause: error.message,
    });
    return { status: 'FAILED', error: error.error, cause: error.message, at: this.#checkpoint };
  }

  async #enter(state: State): Promise<StateResult> {
    const { input } = this.#checkpoint;
    switch (state.Type) {
      case 'Task':
        return this.#task(state);
      case 'Choice': {
        const scope = this.#scope(input);
        for (const rule of state.Choices) {
          const met = await evaluate(rule.Condition, scope, 'Condition');
          if (typeof met !== 'boolean') {
            throw new StateError(
              'States.QueryEvaluationError',
              `Condition gives ${JSON.stringify(met)}, not true or false`,
            );
          }
          if (met) {
            return {
              output:
                rule.Output === undefined ? input : await evaluate(rule.Output, scope, 'Output'),
              next: rule.Next,
              variables: await this.#assign(rule.Assign, scope),
            };
          }
        }
        if (state.Default === undefined) {
          throw new StateError(
            'States.NoChoiceMatched',
            'no choice matched and there is no Default',
          );
        }
        return {
          output:
            state.Output === undefined ? input : await evaluate(state.Output, scope, 'Output'),
          next: state.Default,
          variables: await this.#assign(state.Assign, scope),
        };
      }
      case 'Wait': {
        await this.#options.clock.sleep(
          await this.#waitMs(state, this.#scope(input)),
          this.#options.signal,
        );
        return this.#leave(state, input);
      }
      case 'Pass':
        return this.#leave(state, input);
      case 'Succeed':
        return {
          output:
            state.Output === undefined
              ? input
              : await evaluate(state.Output, this.#scope(input), 'Output'),
          next: null,
          variables: this.#checkpoint.variables,
        };
      case 'Fail':
        throw new StateError(
          String(await evaluate(state.Error, this.#scope(input), 'Error')),
          String(await evaluate(state.Cause, this.#scope(input), 'Cause')),
        );
    }
  }

  async #waitMs(state: Extract<State, { Type: 'Wait' }>, scope: Scope): Promise<DurationMs> {
    if (state.Timestamp === undefined) {
      return durationMs(Number(await evaluate(state.Seconds, scope, 'Seconds')) * 1_000);
    }
    const at = await evaluate(state.Timestamp, scope, 'Timestamp');
    if (typeof at !== 'string' || !rfc3339.test(at) || Number.isNaN(Date.parse(at))) {
      throw new StateError(
        'States.QueryEvaluationError',
        `Timestamp gives ${JSON.stringify(at)}, not a moment`,
      );
    }
    return durationMs(Math.max(0, Date.parse(at) - this.#options.clock.epochMs()));
  }

  async #leave(
    state: Extract<State, { Type: 'Task' | 'Pass' | 'Wait' }>,
    result: unknown,
  ): Promise<StateResult> {
    const scope = this.#scope(this.#checkpoint.input, { result });
    const output =
      state.Output === undefined ? result : await evaluate(state.Output, scope, 'Output');
    return { output, next: state.Next ?? null, variables: await this.#assign(state.Assign, scope) };
  }

  async #task(state: TaskState): Promise<StateResult> {
    const attempts = new Map<Retrier, number>();
    for (;;) {
      let failure: StateError;
      try {
        return await this.#leave(state, await this.#attempt(state));
      } catch (error) {
        if (this.#options.signal.aborted || !(error instanceof StateError)) throw error;
        failure = error;
      }
      const retrier = state.Retry?.find(({ ErrorEquals }) =>
        matchesError(ErrorEquals, failure.error),
      );
      const retries = retrier ? (attempts.get(retrier) ?? 0) : 0;
      if (retrier && retries < (retrier.MaxAttempts ?? 3)) {
        attempts.set(retrier, retries + 1);
        await this.#options.clock.sleep(
          durationMs(this.#retryDelayMs(retrier, retries)),
          this.#options.signal,
        );
        continue;
      }
      const catcher = state.Catch?.find(({ ErrorEquals }) =>
        matchesError(ErrorEquals, failure.error),
      );
      if (!catcher) throw failure;
      return this.#catch(catcher, failure);
    }
  }

  #retryDelayMs(retrier: Retrier, retries: number): number {
    const full =
      Math.min(
        (retrier.IntervalSeconds ?? 1) * (retrier.BackoffRate ?? 2) ** retries,
        retrier.MaxDelaySeconds ?? Infinity,
      ) * 1_000;
    return retrier.JitterStrategy === 'FULL' ? full * this.#options.random() : full;
  }

  async #catch(catcher: Catcher, failure: StateError): Promise<StateResult> {
    const errorOutput = { Error: failure.error, Cause: failure.message };
    const scope = this.#scope(this.#checkpoint.input, { errorOutput });
    const output =
      catcher.Output === undefined ? errorOutput : await evaluate(catcher.Output, scope, 'Output');
    return { output, next: catcher.Next, variables: await this.#assign(catcher.Assign, scope) };
  }

  async #attempt(state: TaskState): Promise<unknown> {
    const { clock, tokens, signal } = this.#options;
    const waitsForToken = state.Resource.endsWith('.waitForTaskToken');
    const token = waitsForToken ? tokens.create() : undefined;
    const scope = this.#scope(this.#checkpoint.input, {}, token);
    const args =
      state.Arguments === undefined
        ? this.#checkpoint.input
        : await evaluate(state.Arguments, scope, 'Arguments');
    const timeoutMs = Number(await evaluate(state.TimeoutSeconds, scope, 'TimeoutSeconds')) * 1_000;
    const heartbeatMs =
      state.HeartbeatSeconds === undefined
        ? null
        : Number(await evaluate(state.HeartbeatSeconds, scope, 'HeartbeatSeconds')) * 1_000;
    const controller = new AbortController();
    const attemptSignal = AbortSignal.any([signal, controller.signal]);
    this.#record('TaskScheduled', { state: this.#checkpoint.state, input: args });
    const timeout = clock.sleep(durationMs(timeoutMs), attemptSignal).then((): TaskReply => ({
      ok: false,
      error: 'States.Timeout',
      // As on AWS.
      cause: '',
    }));
    try {
      const called = this.#options.invoke({
        resource: state.Resource,
        args,
        state: this.#checkpoint.state,
        signal: attemptSignal,
      });
      const completed =
        token === undefined
          ? called
          : called.then((reply) => {
              if (!reply.ok) return reply;
              if (!attemptSignal.aborted) {
                this.#record('TaskSubmitted', {
                  state: this.#checkpoint.state,
                  output: reply.result,
                });
              }
              return tokens.wait(token, { clock, heartbeatMs, signal: attemptSignal });
            });
      const reply = await Promise.race([completed, timeout]);
      if (reply.ok) {
        this.#record('TaskSucceeded', { state: this.#checkpoint.state, output: reply.result });
        return reply.result;
      }
      this.#record(reply.error === 'States.Timeout' ? 'TaskTimedOut' : 'TaskFailed', {
        state: this.#checkpoint.state,
        error: reply.error,
        cause: reply.cause,
      });
      throw new StateError(reply.error, reply.cause);
    } finally {
      if (token !== undefined) tokens.forget(token);
      timeout.catch(() => undefined);
      controller.abort();
    }
  }
}
