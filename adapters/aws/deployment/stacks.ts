import {
  type CloudFormationClient,
  CreateStackCommand,
  DeleteStackCommand,
  DescribeStacksCommand,
  UpdateStackCommand,
  type UpdateStackInput,
} from '@aws-sdk/client-cloudformation';
import { type Clock, durationMs } from '../../../core/safety/time.ts';
import { BatonError } from '../../../core/errors.ts';
import { poll, retry, type Wait } from '../poll.ts';
import { findFailureCause } from './stack-events.ts';

type Values = Readonly<Record<string, string | undefined>>;

export interface DeployedStack {
  readonly status: string;
  readonly parameters: Values;
  readonly outputs: Values;
}

const pollMs = durationMs(2_000);
const operationMs = 1_800_000;
/** The first read shows whether CloudFormation can be reached at all, so it gives up sooner. */
const firstReadMs = 60_000;
/** A stack in one of these states can only be deleted. */
const unusableStatuses = ['ROLLBACK_COMPLETE', 'ROLLBACK_FAILED', 'CREATE_FAILED', 'DELETE_FAILED'];

/** CloudFormation distinguishes these cases only by the message. */
const isValidationError = (error: unknown, text: string): boolean =>
  error instanceof Error && error.name === 'ValidationError' && error.message.includes(text);

const isSettled = (stack: DeployedStack | undefined): boolean =>
  !stack?.status.endsWith('_IN_PROGRESS');

/**
 * The CloudFormation stacks of one site. Each method first waits for any operation that an
 * interrupted run left in progress.
 */
export class Stacks {
  readonly #client: CloudFormationClient;
  readonly #clock: Clock;

  constructor(client: CloudFormationClient, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  #wait(limitMs: number): Wait {
    return { clock: this.#clock, limitMs, everyMs: pollMs };
  }

  async #describe(name: string): Promise<DeployedStack | undefined> {
    const response = await this.#client
      .send(new DescribeStacksCommand({ StackName: name }))
      .catch((error: unknown) => {
        if (!isValidationError(error, 'does not exist')) throw error;
      });
    const [stack] = response?.Stacks ?? [];
    if (!stack) return undefined;
    const { StackStatus: status = '', Parameters = [], Outputs = [] } = stack;
    return {
      status,
      parameters: Object.fromEntries(
        Parameters.map(({ ParameterKey = '', ParameterValue }) => [ParameterKey, ParameterValue]),
      ),
      outputs: Object.fromEntries(
        Outputs.map(({ OutputKey = '', OutputValue }) => [OutputKey, OutputValue]),
      ),
    };
  }

  async #awaitSettled(name: string): Promise<DeployedStack | undefined> {
    const stack = await poll(this.#wait(operationMs), () => this.#describe(name), isSettled);
    if (isSettled(stack)) return stack;
    throw await this.#stackError(name, `stack ${name} is still in progress after half an hour`);
  }

  async #stackError(name: string, message: string): Promise<BatonError> {
    const region = await this.#client.config.region();
    return new BatonError('SetupFailed', message, {
      fix: `Find the cause with: aws cloudformation describe-stack-events --stack-name ${name} --region ${region}. Fix it, then run the same command again.`,
    });
  }

  async read(name: string): Promise<DeployedStack | undefined> {
    const stack = await retry(this.#wait(firstReadMs), () => this.#describe(name));
    return isSettled(stack) ? stack : this.#awaitSettled(name);
  }

  /** Creates the stack, or updates it to this template and these parameters. */
  async deploy(name: string, template: string, parameters: Values): Promise<void> {
    const input = {
      TemplateBody: template,
      Parameters: Object.entries(parameters).map(([ParameterKey, ParameterValue]) => ({
        ParameterKey,
        ParameterValue,
      })),
    };
    const stack = await this.read(name);
    if (stack && !unusableStatuses.includes(stack.status)) return this.#update(name, input);
    if (stack) await this.delete(name);
    await this.#client.send(
      new CreateStackCommand({ ...input, StackName: name, Capabilities: ['CAPABILITY_NAMED_IAM'] }),
    );
    return this.#require(name, 'CREATE_COMPLETE');
  }

  /** Changes one parameter. The template and all other parameters stay. */
  async setParameter(name: string, key: string, value: string): Promise<void> {
    const Parameters = Object.keys((await this.read(name))?.parameters ?? {}).map((ParameterKey) =>
      ParameterKey === key
        ? { ParameterKey, ParameterValue: value }
        : { ParameterKey, UsePreviousValue: true },
    );
    await this.#update(name, { UsePreviousTemplate: true, Parameters });
  }

  async delete(name: string): Promise<void> {
    if (!(await this.read(name))) return;
    await this.#client.send(new DeleteStackCommand({ StackName: name }));
    await this.#require(name, undefined);
  }

  async #update(name: string, input: Partial<UpdateStackInput>): Promise<void> {
    try {
      await this.#client.send(
        new UpdateStackCommand({
          ...input,
          StackName: name,
          Capabilities: ['CAPABILITY_NAMED_IAM', 'CAPABILITY_AUTO_EXPAND'],
        }),
      );
    } catch (error) {
      if (isValidationError(error, 'No updates are to be performed')) return;
      throw error;
    }
    await this.#require(name, 'UPDATE_COMPLETE');
  }

  async #require(name: string, expectedStatus: string | undefined): Promise<void> {
    const status = (await this.#awaitSettled(name))?.status;
    if (status === expectedStatus) return;
    const source = { client: this.#client, wait: this.#wait(firstReadMs) };
    const cause = await findFailureCause(source, name);
    const headline = `stack ${name} is ${status ?? 'deleted'}`;
    throw await this.#stackError(name, cause ? `${headline}; ${cause.details}` : headline);
  }
}
