import {
  SendTaskSuccessCommand,
  type SFNClient,
  SendTaskFailureCommand,
  type SendTaskFailureInput,
} from '@aws-sdk/client-sfn';
import { logAndReturn } from '../../os/failure-log.ts';
import { BatonError } from '../../../core/errors.ts';
import { noToken } from '../../../core/safety/approval.ts';
import { withSignal } from '../signal.ts';

const taskClosedErrors = ['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken'];

/** Completes workflow tasks that wait for approvers. Only a few functions may make these calls. */
export class DecisionSender {
  readonly #client: SFNClient;

  constructor(client: SFNClient) {
    this.#client = client;
  }

  /**
   * Sends a decision to the task that waits on this token.
   * @throws BatonError ApprovalExpired if it is no longer waiting.
   */
  async sendAnswer(
    token: string,
    answer: Record<string, unknown>,
    signal?: AbortSignal,
  ): Promise<void> {
    if (token === noToken) return;
    try {
      await this.#client.send(
        new SendTaskSuccessCommand({ taskToken: token, output: JSON.stringify(answer) }),
        withSignal(signal),
      );
    } catch (cause) {
      const { name, $metadata } = cause as Error & { $metadata?: { attempts?: number } };
      // The SDK's first attempt completed the task, but its response was lost.
      if (name === 'TaskTimedOut' && ($metadata?.attempts ?? 1) > 1) return;
      if (taskClosedErrors.includes(name)) {
        throw new BatonError('ApprovalExpired', 'the execution no longer waits for this decision', {
          cause,
          fix: 'baton status',
        });
      }
      throw new BatonError(
        'WorkflowFailed',
        `the decision could not be delivered to the execution: ${name}`,
        {
          cause,
          fix: 'Submit your decision again.',
        },
      );
    }
  }
}

/**
 * Separate from DecisionSender, so that the function that requests approval contains no code that can
 * grant it.
 */
export class TaskCanceller {
  readonly #client: SFNClient;

  constructor(client: SFNClient) {
    this.#client = client;
  }

  /**
   * Fails the task whose approval request another execution has replaced. If this call fails, the
   * task still times out.
   */
  sendReplaced(token: string, replacedBy: string, signal?: AbortSignal): Promise<void> {
    return this.#fail({ taskToken: token, error: 'Replaced', cause: replacedBy }, signal);
  }

  /**
   * Fails the task whose request is no longer needed. Watch repeats this until it has ended.
   * @param reason completes "because", unless the workflow knows why from its plan.
   */
  sendWithdrawn(token: string, signal?: AbortSignal, reason = 'watch'): Promise<void> {
    return this.#fail({ taskToken: token, error: 'Withdrawn', cause: reason }, signal);
  }

  async #fail(input: SendTaskFailureInput, signal: AbortSignal | undefined): Promise<void> {
    if (input.taskToken === noToken) return;
    await this.#client
      .send(new SendTaskFailureCommand(input), withSignal(signal))
      .catch(logAndReturn(`Ending the ${input.error?.toLowerCase()} task`, undefined));
  }
}
