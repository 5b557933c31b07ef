import { durationMs, type Clock } from '../../core/safety/time.ts';
import { StateError } from './state-error.ts';

/** A task's outcome: its result, or the error that Retry and Catch match. */
export type TaskReply =
  | { readonly ok: true; readonly result: unknown }
  | { readonly ok: false; readonly error: string; readonly cause: string };

interface WaitingTask {
  settle: ((reply: TaskReply) => void) | null;
  early: TaskReply | null;
  beats: number;
}

/**
 * The pending task tokens. As in the real service, a token whose task has ended gives TaskTimedOut.
 */
export class TaskTokens {
  readonly #waiting = new Map<string, WaitingTask>();
  readonly #random: () => string;

  constructor(random: () => string) {
    this.#random = random;
  }

  create(): string {
    const token = this.#random();
    this.#waiting.set(token, { settle: null, early: null, beats: 0 });
    return token;
  }

  forget(token: string): void {
    this.#waiting.delete(token);
  }

  #find(token: string): WaitingTask {
    const task = this.#waiting.get(token);
    if (!task) {
      throw new StateError('TaskTimedOut', 'Task Timed Out: the task is not waited for any more');
    }
    return task;
  }

  /** @throws StateError TaskTimedOut if the task has ended. */
  answer(token: string, reply: TaskReply): void {
    const task = this.#find(token);
    this.#waiting.delete(token);
    if (task.settle) task.settle(reply);
    else {
      // The response may arrive before the task that issued the token has returned.
      task.early = reply;
      this.#waiting.set(token, { ...task, settle: null, early: reply });
    }
  }

  beat(token: string): void {
    this.#find(token).beats += 1;
  }

  /** Waits for the token's response. A missed heartbeat ends the wait. */
  async wait(
    token: string,
    options: { clock: Clock; heartbeatMs: number | null; signal: AbortSignal },
  ): Promise<TaskReply> {
    const task = this.#find(token);
    if (task.early) return task.early;
    const completed = new Promise<TaskReply>((resolve) => {
      task.settle = resolve;
    });
    return options.heartbeatMs === null
      ? completed
      : Promise.race([
          completed,
          this.#missedBeat(task, options.clock, options.heartbeatMs, options.signal),
        ]);
  }

  async #missedBeat(
    task: WaitingTask,
    clock: Clock,
    heartbeatMs: number,
    signal: AbortSignal,
  ): Promise<TaskReply> {
    for (let lastBeats = -1; lastBeats !== task.beats;) {
      lastBeats = task.beats;
      await clock.sleep(durationMs(heartbeatMs), signal);
    }
    return {
      ok: false,
      error: 'States.Timeout',
      cause: '',
    };
  }
}
