import type { KMSClient } from '@aws-sdk/client-kms';
import type { PutParameterRequest, SSMClient } from '@aws-sdk/client-ssm';
import { StackSecrets } from '../../../adapters/aws/secrets/secrets.ts';

const refusal = (name: string): Error => Object.assign(new Error(name), { name });
export const stackKey = 'alias/baton-secrets';
export const stackKeyId = '0a1b2c3d-0000-4000-8000-000000000009';

/**
 * A fake Parameter Store with the quirks that complicate re-encryption: old versions keep their
 * key, a deleted name cannot be reused immediately, and pages are short.
 */
export class ParameterStore {
  readonly versions = new Map<string, PutParameterRequest[]>();
  readonly #deletedMs = new Map<string, number>();
  #nowMs = 0;
  /** Runs before each call by an operator. If it throws, that call fails. */
  beforeCall = async (): Promise<void> => undefined;

  put(request: PutParameterRequest): void {
    const name = String(request.Name);
    const before = this.versions.get(name) ?? [];
    if (request.Overwrite && request.Tags) throw refusal('ValidationException');
    if (before.length > 0 && !request.Overwrite) throw refusal('ParameterAlreadyExists');
    if (this.#nowMs - (this.#deletedMs.get(name) ?? -Infinity) < 30_000) {
      throw refusal('TooManyUpdates');
    }
    this.versions.set(name, [
      ...before,
      { ...(request.Type === 'String' ? {} : { KeyId: 'alias/aws/ssm' }), ...request },
    ]);
  }

  #serve(action: string, input: Record<string, string>, caller: 'person' | 'function'): unknown {
    if (action === 'PutParameterCommand') return this.put(input as never);
    if (action === 'DescribeParametersCommand') {
      const from = Number(input['NextToken'] ?? 0);
      const all = [...this.versions.values()].map((version) => ({
        ...version.at(-1),
        Value: undefined,
        Tags: undefined,
      }));
      return {
        Parameters: all.slice(from, from + 2),
        NextToken: from + 2 < all.length ? String(from + 2) : undefined,
      };
    }
    const name = String(input['Name'] ?? input['ResourceId']);
    const newest = this.versions.get(name)?.at(-1);
    if (!newest) throw refusal('ParameterNotFound');
    if (action === 'ListTagsForResourceCommand') {
      return { TagList: this.versions.get(name)?.[0]?.Tags };
    }
    if (action === 'DeleteParameterCommand') {
      this.#deletedMs.set(name, this.#nowMs);
      return this.versions.delete(name);
    }
    if (caller === 'person' && [stackKey, stackKeyId].some((key) => newest.KeyId?.endsWith(key))) {
      throw refusal('AccessDeniedException');
    }
    return { Parameter: newest };
  }

  createClient(caller: 'person' | 'function'): SSMClient {
    const send = async (command: { input: Record<string, string> }): Promise<unknown> => {
      if (caller === 'person') await this.beforeCall();
      return this.#serve(command.constructor.name, command.input, caller);
    };
    return { send } as unknown as SSMClient;
  }

  secrets(): StackSecrets {
    const kms = {
      send: async () => ({ KeyMetadata: { KeyId: stackKeyId } }),
    } as unknown as KMSClient;
    const sleep = async (ms: number): Promise<void> => {
      this.#nowMs += ms;
    };
    return new StackSecrets({
      ssm: this.createClient('person'),
      kms,
      stack: 'baton',
      clock: { sleep },
    });
  }
}
