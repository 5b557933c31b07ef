import { DescribeKeyCommand, type KMSClient } from '@aws-sdk/client-kms';
import {
  DeleteParameterCommand,
  DescribeParametersCommand,
  GetParameterCommand,
  ListTagsForResourceCommand,
  PutParameterCommand,
  type ParameterMetadata,
  type PutParameterRequest,
  type SSMClient,
} from '@aws-sdk/client-ssm';
import { BatonError } from '../../../core/errors.ts';
import { durationMs, type Clock } from '../../../core/safety/time.ts';
import { movingSuffix } from './parameter.ts';
import { withSignal } from '../signal.ts';

/**
 * Re-encrypts the Slack, relay, power and vantage parameters under the stack's own key. Overwriting
 * a parameter would leave its earlier versions readable (`NAME:1`), so it is deleted and created
 * again. Functions read a copy in the meantime.
 *
 *     NAME          open ───────── deleted ┄┄┄┄┄ locked ──────────
 *     NAME.moving          locked ─────────────────────── deleted
 */

/** AWS requires this pause before a deleted name is reused. */
const nameReuseMs = durationMs(30_000);
/** Time for a write to reach every reader, and for reads in flight to finish. */
const settleMs = durationMs(5_000);
/** Parameter Store accepts three writes per second. */
const betweenWritesMs = durationMs(350);

export const secretsAlias = (stack: string): string => `alias/${stack}-secrets`;

export interface SecretsOptions {
  readonly ssm: SSMClient;
  readonly kms: KMSClient;
  readonly stack: string;
  readonly clock: Pick<Clock, 'sleep'>;
}

/** Parameter names, by status. */
export interface SecretsStatus {
  readonly locked: readonly string[];
  readonly open: readonly string[];
  /** An interrupted move left only the copy, which functions can read but operators cannot. */
  readonly stranded: readonly string[];
}

type StoredParameter = ParameterMetadata & { readonly Name: string; readonly locked: boolean };

const isCopy = ({ Name }: StoredParameter): boolean => Name.endsWith(movingSuffix);
const getOriginalName = ({ Name }: StoredParameter): string => Name.slice(0, -movingSuffix.length);
const hasOriginal = (copy: StoredParameter, parameters: readonly StoredParameter[]): boolean =>
  parameters.some(({ Name }) => Name === getOriginalName(copy));

/** Reports only the error's name, because SSM may quote a rejected value in its message. */
const callAws = async <T>(operation: string, call: Promise<T>): Promise<T> => {
  try {
    return await call;
  } catch (cause) {
    throw new BatonError('CommandFailed', `${operation} failed: ${(cause as Error).name}`, {
      cause,
      fix: 'Update the stack first. Then, as an administrator of the account: baton lock-secrets',
    });
  }
};

export class StackSecrets {
  readonly #options: SecretsOptions;

  constructor(options: SecretsOptions) {
    this.#options = options;
  }

  /** Reads no value. @throws BatonError CommandFailed. */
  async inspect(signal?: AbortSignal): Promise<SecretsStatus> {
    const parameters = await this.#listStored(signal);
    const listNames = (locked: boolean): string[] =>
      parameters
        .filter((parameter) => !isCopy(parameter) && parameter.locked === locked)
        .map(({ Name }) => Name);
    return {
      locked: listNames(true),
      open: listNames(false),
      stranded: parameters
        .filter((parameter) => isCopy(parameter) && !hasOriginal(parameter, parameters))
        .map(getOriginalName),
    };
  }

  /**
   * Safe to interrupt at any point: functions can still read every secret.
   * @throws BatonError CommandFailed.
   */
  async lock(): Promise<void> {
    const { clock } = this.#options;
    const parameters = await this.#listStored();
    const moves: PutParameterRequest[] = [];
    for (const parameter of parameters) {
      if (!parameter.locked && !isCopy(parameter))
        moves.push(await this.#buildReplacement(parameter));
    }
    const copies = new Set(
      parameters
        .filter((parameter) => isCopy(parameter) && hasOriginal(parameter, parameters))
        .map(({ Name }) => Name),
    );
    for (const { Name, Tags: _, ...rest } of moves) {
      copies.add(`${Name}${movingSuffix}`);
      await this.#put({ ...rest, Name: `${Name}${movingSuffix}`, Overwrite: true });
    }
    if (moves.length > 0) {
      await clock.sleep(settleMs);
      for (const { Name } of moves) await this.#delete(Name);
      await clock.sleep(nameReuseMs);
      for (const move of moves) await this.#put(move);
      await clock.sleep(settleMs);
    }
    for (const name of copies) await this.#delete(name);
  }

  async #describeParameters(signal?: AbortSignal): Promise<ParameterMetadata[]> {
    const { ssm, stack } = this.#options;
    const ParameterFilters = [{ Key: 'Path', Option: 'Recursive', Values: [`/${stack}`] }];
    const parameters: ParameterMetadata[] = [];
    let NextToken: string | undefined;
    do {
      const command = new DescribeParametersCommand({
        ParameterFilters,
        MaxResults: 50,
        NextToken,
      });
      const page = await callAws('ssm:DescribeParameters', ssm.send(command, withSignal(signal)));
      parameters.push(...(page.Parameters ?? []));
      ({ NextToken } = page);
    } while (NextToken);
    return parameters.filter(({ Name = '' }) =>
      /^\/[^/]+\/((slack|relay)(\.moving)?|(power|vantage)\/.+)$/.test(Name),
    );
  }

  /** SSM returns a key id in the form that it was given: an alias or an id, bare or as an ARN. */
  async #listStored(signal?: AbortSignal): Promise<StoredParameter[]> {
    const { kms, stack } = this.#options;
    const parameters = await this.#describeParameters(signal);
    const alias = secretsAlias(stack);
    const names = [alias];
    if (parameters.some(({ KeyId }) => KeyId?.includes('alias/') === false)) {
      const { KeyMetadata } = await callAws(
        `kms:DescribeKey of ${alias}`,
        kms.send(new DescribeKeyCommand({ KeyId: alias }), withSignal(signal)),
      );
      names.push(String(KeyMetadata?.KeyId));
    }
    return parameters.map((parameter) => ({
      ...parameter,
      Name: String(parameter.Name),
      locked: names.some((name) => parameter.KeyId?.endsWith(name)),
    }));
  }

  async #buildReplacement({
    Name,
    Description,
    Tier,
  }: StoredParameter): Promise<PutParameterRequest> {
    const { ssm, stack } = this.#options;
    const { Parameter } = await callAws(
      `ssm:GetParameter of ${Name}`,
      ssm.send(new GetParameterCommand({ Name, WithDecryption: true })),
    );
    const { TagList = [] } = await callAws(
      `ssm:ListTagsForResource of ${Name}`,
      ssm.send(new ListTagsForResourceCommand({ ResourceType: 'Parameter', ResourceId: Name })),
    );
    const Tags = TagList.filter(({ Key }) => !Key?.startsWith('aws:'));
    return {
      Name,
      Description,
      Tier,
      Value: Parameter?.Value,
      Type: 'SecureString',
      KeyId: secretsAlias(stack),
      ...(Tags.length > 0 ? { Tags } : {}),
    };
  }

  async #put(request: PutParameterRequest): Promise<void> {
    await callAws(
      `ssm:PutParameter of ${request.Name}`,
      this.#options.ssm.send(new PutParameterCommand(request)),
    );
    await this.#options.clock.sleep(betweenWritesMs);
  }

  async #delete(Name: string | undefined): Promise<void> {
    await callAws(
      `ssm:DeleteParameter of ${Name}`,
      this.#options.ssm.send(new DeleteParameterCommand({ Name })),
    );
    await this.#options.clock.sleep(betweenWritesMs);
  }
}
