import { InvokeCommand, type LambdaClient } from '@aws-sdk/client-lambda';
import { BatonError } from '../../../core/errors.ts';

/**
 * Invokes the stack's FenceTest function. Only a test with the stack's permissions and network
 * position shows what a real failover could do.
 */

export interface FenceTestRequest {
  readonly by: string;
  readonly validator?: string;
  readonly node?: string;
  readonly cutPower?: boolean;
}

const maxErrorLength = 500;

/** The error message that the Lambda runtime returns for a failed function. */
const parseErrorMessage = (payload: Uint8Array | undefined): string => {
  try {
    const { errorMessage } = JSON.parse(Buffer.from(payload ?? []).toString('utf8')) as {
      errorMessage?: unknown;
    };
    return String(errorMessage).slice(0, maxErrorLength);
  } catch {
    return 'the function returned no reason';
  }
};

export class FenceTester {
  readonly #client: LambdaClient;
  readonly #name: string;

  constructor(options: { client: LambdaClient; name: string }) {
    this.#client = options.client;
    this.#name = options.name;
  }

  /**
   * Resolves once the results are recorded.
   * @throws BatonError CommandFailed. The test may still have run.
   */
  async run(request: FenceTestRequest): Promise<void> {
    const fix = 'baton doctor';
    const command = new InvokeCommand({
      FunctionName: this.#name,
      InvocationType: 'RequestResponse',
      Payload: Buffer.from(JSON.stringify(request)),
    });
    const response = await this.#client.send(command).catch((cause: unknown) => {
      throw new BatonError(
        'CommandFailed',
        `${this.#name} could not be invoked: ${(cause as Error).name}`,
        { cause, fix },
      );
    });
    if (response.FunctionError !== undefined) {
      throw new BatonError(
        'CommandFailed',
        `${this.#name} failed: ${parseErrorMessage(response.Payload)}`,
        {
          fix,
        },
      );
    }
  }
}
