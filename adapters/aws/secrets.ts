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
import { BatonError } from '../../core/errors.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import { movingSuffix } from './parameter.ts';
import { withSignal } from './signal.ts';

/**
 * Brings the parameters of Slack, relay and power under the stack's own key. Overwriting one would
 * leave its earlier versions readable (`NAME:1`), so it is deleted and made anew. Functions read a
 * copy meanwhile.
 *
 *     NAME          open ───────── deleted ┄┄┄┄┄ locked ──────────
 *     NAME.moving          locked ─────────────────────── deleted
 */

/** AWS asks for this pause before a deleted name is used again. */
const reuseMs = durationMs(30_000);
/** Lets a write reach every reader, and a read that is under way end. */
const settleMs = durationMs(5_000);
/** Parameter Store takes three writes a second. */
const betweenWritesMs = durationMs(350);

export const secretsAlias = (stack: string): string => `alias/${stack}-secrets`;

export interface SecretsOptions {
  readonly ssm: SSMClient;
  readonly kms: KMSClient;
  readonly stack: string;
  readonly clock: Pick<Clock, 'sleep'>;
}

/** Names of parameters. */
export interface SecretsSeen {
  readonly locked: readonly string[];
  readonly open: readonly string[];
  /** A move was cut short: only the copy is left. Functions read it, and no person can. */
  readonly stranded: readonly string[];
}

type Stored = ParameterMetadata & { readonly Name: string; readonly locked: boolean };

const isCopy = ({ Name }: Stored): boolean => Name.endsWith(movingSuffix);
const originalOf = ({ Name }: Stored): string => Name.slice(0, -movingSuffix.length);
const hasOriginal = (copy: Stored, all: readonly Stored[]): boolean =>
  all.some(({ Name }) => Name === originalOf(copy));

/** Only the error's name is told: SSM may quote a value that it refuses. */
const asked = async <T>(what: string, call: Promise<T>): Promise<T> => {
  try {
    return await call;
  } catch (cause) {
    throw new BatonError('CommandFailed', `${what} failed: ${(cause as Error).name}`, {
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
  async look(signal?: AbortSignal): Promise<SecretsSeen> {
    const all = await this.#stored(signal);
    const named = (locked: boolean): string[] =>
      all.filter((one) => !isCopy(one) && one.locked === locked).map(({ Name }) => Name);
    return {
      locked: named(true),
      open: named(false),
      stranded: all.filter((one) => isCopy(one) && !hasOriginal(one, all)).map(originalOf),
    };
  }

  /**
   * Wherever it is cut short, functions still find every secret.
   * @throws BatonError CommandFailed.
   */
  async lock(): Promise<void> {
    const { clock } = this.#options;
    const all = await this.#stored();
    const moves: PutParameterRequest[] = [];
    for (const one of all) {
      if (!one.locked && !isCopy(one)) moves.push(await this.#replacementOf(one));
    }
    const copies = new Set(
      all.filter((one) => isCopy(one) && hasOriginal(one, all)).map(({ Name }) => Name),
    );
    for (const { Name, Tags: _, ...rest } of moves) {
      copies.add(`${Name}${movingSuffix}`);
      await this.#put({ ...rest, Name: `${Name}${movingSuffix}`, Overwrite: true });
    }
    if (moves.length > 0) {
      await clock.sleep(settleMs);
      for (const { Name } of moves) await this.#delete(Name);
      await clock.sleep(reuseMs);
      for (const move of moves) await this.#put(move);
      await clock.sleep(settleMs);
    }
    for (const name of copies) await this.#delete(name);
  }

  async #described(signal?: AbortSignal): Promise<ParameterMetadata[]> {
    const { ssm, stack } = this.#options;
    const ParameterFilters = [{ Key: 'Path', Option: 'Recursive', Values: [`/${stack}`] }];
    const all: ParameterMetadata[] = [];
    let NextToken: string | undefined;
    do {
      const command = new DescribeParametersCommand({
        ParameterFilters,
        MaxResults: 50,
        NextToken,
      });
      const page = await asked('ssm:DescribeParameters', ssm.send(command, withSignal(signal)));
      all.push(...(page.Parameters ?? []));
      ({ NextToken } = page);
    } while (NextToken);
    return all.filter(({ Name = '' }) =>
      /^\/[^/]+\/((slack|relay)(\.moving)?|power\/.+)$/.test(Name),
    );
  }

  /** SSM names a key as it was typed: by alias or by id, bare or as an ARN. */
  async #stored(signal?: AbortSignal): Promise<Stored[]> {
    const { kms, stack } = this.#options;
    const all = await this.#described(signal);
    const alias = secretsAlias(stack);
    const names = [alias];
    if (all.some(({ KeyId }) => KeyId?.includes('alias/') === false)) {
      const { KeyMetadata } = await asked(
        `kms:DescribeKey of ${alias}`,
        kms.send(new DescribeKeyCommand({ KeyId: alias }), withSignal(signal)),
      );
      names.push(String(KeyMetadata?.KeyId));
    }
    return all.map((one) => ({
      ...one,
      Name: String(one.Name),
      locked: names.some((name) => one.KeyId?.endsWith(name)),
    }));
  }

  async #replacementOf({ Name, Description, Tier }: Stored): Promise<PutParameterRequest> {
    const { ssm, stack } = this.#options;
    const { Parameter } = await asked(
      `ssm:GetParameter of ${Name}`,
      ssm.send(new GetParameterCommand({ Name, WithDecryption: true })),
    );
    const { TagList = [] } = await asked(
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
    await asked(
      `ssm:PutParameter of ${request.Name}`,
      this.#options.ssm.send(new PutParameterCommand(request)),
    );
    await this.#options.clock.sleep(betweenWritesMs);
  }

  async #delete(Name: string | undefined): Promise<void> {
    await asked(
      `ssm:DeleteParameter of ${Name}`,
      this.#options.ssm.send(new DeleteParameterCommand({ Name })),
    );
    await this.#options.clock.sleep(betweenWritesMs);
  }
}
