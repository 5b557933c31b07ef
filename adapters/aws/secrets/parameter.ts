import { GetParameterCommand, type SSMClient } from '@aws-sdk/client-ssm';
import type { z } from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { firstIssue } from '../../../core/parse.ts';
import { elapsedMs, type Clock, type MonotonicMs } from '../../../core/safety/time.ts';
import { withSignal } from '../signal.ts';

/**
 * Secrets from one encrypted parameter. They never appear in a message, error or log: an invalid
 * value is reported by its field name.
 */

const cachedMs = 60_000;

/** The suffix of the copy that functions read while `baton lock-secrets` replaces a parameter. */
export const movingSuffix = '.moving';

/** The decrypted value, or null if the parameter does not exist. @throws the SDK's error. */
export const readParameter = async (
  client: SSMClient,
  name: string,
  signal: AbortSignal | undefined,
): Promise<string | null> => {
  try {
    const command = new GetParameterCommand({ Name: name, WithDecryption: true });
    return String((await client.send(command, withSignal(signal))).Parameter?.Value);
  } catch (error) {
    if ((error as Error).name === 'ParameterNotFound') return null;
    throw error;
  }
};

export interface SecretParameterOptions<S extends z.ZodType> {
  readonly client: SSMClient;
  readonly name: string;
  readonly schema: S;
  readonly clock: Clock;
  /** The advice for an invalid parameter. */
  readonly fix: string;
  /** The advice for when Parameter Store does not respond. Defaults to `fix`. */
  readonly again?: string;
}

export class SecretParameter<S extends z.ZodType> {
  readonly #options: SecretParameterOptions<S>;
  #cached: { readonly atMs: MonotonicMs; readonly value: z.output<S> | null } | undefined;

  constructor(options: SecretParameterOptions<S>) {
    this.#options = options;
  }

  /**
   * The value, cached for a minute. Null if the parameter does not exist.
   * @throws BatonError ConfigInvalid if it is malformed, or WorkflowFailed if it cannot be read.
   */
  async find(signal?: AbortSignal): Promise<z.output<S> | null> {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.#cached === undefined || elapsedMs(this.#cached.atMs, nowMs) >= cachedMs) {
      const { name } = this.#options;
      const value =
        (await this.#fetch(name, signal)) ?? (await this.#fetch(`${name}${movingSuffix}`, signal));
      this.#cached = { atMs: nowMs, value };
    }
    return this.#cached.value;
  }

  /**
   * Like `find`, for a required parameter. A missing one is not cached.
   * @throws BatonError ConfigInvalid if it is missing or malformed, or WorkflowFailed if it cannot
   * be read.
   */
  async read(signal?: AbortSignal): Promise<z.output<S>> {
    const found = await this.find(signal);
    if (found !== null) return found;
    this.#cached = undefined;
    throw this.#invalid('does not exist');
  }

  async #fetch(name: string, signal: AbortSignal | undefined): Promise<z.output<S> | null> {
    const { client, fix, again = fix } = this.#options;
    try {
      const text = await readParameter(client, name, signal);
      return text === null ? null : this.#parse(text);
    } catch (cause) {
      if (cause instanceof BatonError) throw cause;
      const { name: kind } = cause as Error;
      throw new BatonError('WorkflowFailed', `parameter ${name} could not be read: ${kind}`, {
        reason: 'ServiceUnreachable',
        cause,
        field: name,
        fix: again,
      });
    }
  }

  #parse(text: string): z.output<S> {
    let value: unknown;
    try {
      value = JSON.parse(text);
    } catch {
      // The parser's error is dropped because it quotes the secret.
      throw this.#invalid('is not JSON');
    }
    const found = this.#options.schema.safeParse(value);
    if (found.success) return found.data;
    throw this.#invalid(
      `${firstIssue(found.error).path.map(String).join('.') || 'the value'} is missing or invalid`,
      ':',
    );
  }

  #invalid(problem: string, separator = ''): BatonError {
    const { name, fix } = this.#options;
    return new BatonError('ConfigInvalid', `parameter ${name}${separator} ${problem}`, {
      field: name,
      fix,
    });
  }
}
