import type { FileSource } from '../../adapters/os/file-source.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { cachedRpc, type Endpoint } from '../shared/rpc/round-cache.ts';
import type { RpcCall } from '../shared/rpc/rpc.ts';

/** How `baton seal` reads the key file of one chain. Only the command line loads these readers. */

export interface ParsedKey {
  /** In the form that the guard reads. The caller wipes it. */
  readonly plaintext: Buffer;
  /** Derived from the secret, never just copied from the file. */
  readonly publicKey: string;
  /** Ethereum: the members of the key set that `publicKey` identifies. */
  readonly publicKeys?: readonly string[];
  /** Solana: the public key that signs votes. */
  readonly voter?: string;
}

export interface KeyFormat {
  /** Describes the accepted file, for messages. */
  readonly description: string;
  /**
   * Returns null if the text is not in this format.
   * @throws BatonError KeyInvalid if it is, but is inconsistent. No message contains the secret.
   */
  readonly read: (text: string) => ParsedKey | null | Promise<ParsedKey | null>;
  /**
   * Reads a raw key. It could belong to any chain, so this is used only for a configured validator.
   */
  readonly readBare?: (bytes: Buffer) => ParsedKey | null;
  /**
   * Picks the validator's keys from its client's folder, and returns them as the text of a key file.
   * @throws BatonError InputInvalid, KeyInvalid or ProbeFailed.
   */
  readonly readFolder?: (
    folder: { readonly source: FileSource; readonly path: string },
    config: ValidatorConfig,
    endpoints: readonly Endpoint[],
  ) => Promise<string>;
  /** Makes one key file of the several that a client loads. @throws BatonError KeyInvalid. */
  readonly joinFiles?: (texts: readonly string[], config: ValidatorConfig) => string;
  /**
   * Returns the validator's expected key if `publicKey` differs from it, or else null.
   * @throws BatonError ProbeFailed if only the chain knows the key and does not respond.
   */
  readonly findMismatch: (
    publicKey: string,
    config: ValidatorConfig,
    endpoints: readonly Endpoint[],
  ) => Promise<string | null>;
  /** @throws BatonError KeyInvalid if the chain has authorized another voter, or ProbeFailed. */
  readonly requireVoter?: (
    voter: string,
    config: ValidatorConfig,
    endpoints: readonly Endpoint[],
  ) => Promise<void>;
}

const keepCopiesAdvice =
  'Nothing was sealed; keep every copy of the key. Pass the file exactly as the chain’s own program wrote it.';

/** The file is intact, but Baton does not sign with such a key. A daemon of kind systemd may. */
export class UnsupportedKey extends BatonError {
  constructor(message: string, field = '--key-file') {
    super('KeyInvalid', message, { field, fix: keepCopiesAdvice });
  }
}

export const invalidKey = (message: string, field = '--key-file'): BatonError =>
  new BatonError('KeyInvalid', message, { field, fix: keepCopiesAdvice });

/** For chains whose public key is in validators.yaml. */
export const matchConfiguredKey =
  (getExpected: (config: ValidatorConfig) => string): KeyFormat['findMismatch'] =>
  async (publicKey, config) => {
    const expected = getExpected(config);
    return expected === publicKey ? null : expected;
  };

/**
 * For chains that publish the expected key: collects the vantages' responses.
 * @throws BatonError ProbeFailed if none responds.
 */
export const queryVantages = async <T>(
  { id }: ValidatorConfig,
  endpoints: readonly Endpoint[],
  query: (call: RpcCall, endpoint: Endpoint) => Promise<T>,
): Promise<T[]> => {
  const results = await Promise.allSettled(
    endpoints.map((endpoint) => query(cachedRpc(endpoint), endpoint)),
  );
  const responses = results
    .filter((result) => result.status === 'fulfilled')
    .map(({ value }) => value);
  if (responses.length > 0) return responses;
  throw new BatonError('ProbeFailed', `no vantage reported which key the chain expects for ${id}`, {
    cause: results.find((result) => result.status === 'rejected')?.reason,
    field: 'vantages',
    fix: 'Run it again from a machine that reaches the vantages.',
  });
};
