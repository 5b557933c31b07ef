import {
  SendTaskSuccessCommand,
  type SFNClient,
  SendTaskFailureCommand,
} from '@aws-sdk/client-sfn';
import { BatonError } from '../../core/errors.ts';
import { withSignal } from './signal.ts';

const waitsNoMore = ['TaskTimedOut', 'TaskDoesNotExist', 'InvalidToken'];

/** Tasks of the workflow that wait for people. Few functions may make these calls. */
export class TaskAnswers {
  readonly #client: SFNClient;

  constructor(client: SFNClient) {
    this.#client = client;
  }

  /**
   * Hands an answer to the task that waits with this token.
   * @throws BatonError ApprovalExpired when it waits no more.
   */
  async sendAnswer(
    token: string,
    answer: Record<string, unknown>,
    signal?: AbortSignal,
  ): Promise<void> {
    try {
      await this.#client.send(
        new SendTaskSuccessCommand({ taskToken: token, output: JSON.stringify(answer) }),
        withSignal(signal),
      );
    } catch (cause) {
      const { name, $metadata } = cause as Error & { $metadata?: { attempts?: number } };
      // The SDK's first try closed the task, and its reply was lost.
      if (name === 'TaskTimedOut' && ($metadata?.attempts ?? 1) > 1) return;
      if (waitsNoMore.includes(name)) {
        throw new BatonError('ApprovalExpired', 'the execution no longer waits for this answer', {
          cause,
          fix: 'baton status',
        });
      }
      throw new BatonError('WorkflowFailed', `the answer could not be handed over: ${name}`, {
        cause,
        fix: 'Answer again.',
      });
    }
  }
}

/** Apart from TaskAnswers, so that the function which asks carries no code that answers. */
export class TaskQuestions {
  readonly #client: SFNClient;

  constructor(client: SFNClient) {
    this.#client = client;
  }

  /**
   * Ends the task whose question another execution has replaced. If this fails, its deadline does.
   */
  async sendReplaced(token: string, by: string, signal?: AbortSignal): Promise<void> {
    const command = new SendTaskFailureCommand({ taskToken: token, error: 'Replaced', cause: by });
    await this.#client.send(command, withSignal(signal)).catch(() => undefined);
  }
}
