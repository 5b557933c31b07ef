import type { ValidatorConfig } from '../core/config/config.ts';
import { BatonError } from '../core/errors.ts';

/** How `baton seal` reads the key file of one chain. Only the command line loads these readers. */

export interface OpenedKey {
  /** As the guard reads it. The caller wipes it. */
  readonly plaintext: Buffer;
  /** Derived from the secret, never just copied from the file. */
  readonly publicKey: string;
  /** Ethereum: the keys of the set that `publicKey` names. */
  readonly publicKeys?: readonly string[];
  /** Solana: the public key that signs votes. */
  readonly voter?: string;
}

export interface KeyFormat {
  /** The file that it reads, for people. */
  readonly about: string;
  /**
   * Null when the text is not of this format.
   * @throws BatonError KeyInvalid when it is, but contradicts itself. No message holds the secret.
   */
  readonly read: (text: string) => OpenedKey | null | Promise<OpenedKey | null>;
  /**
   * A key without a frame. It could be of any chain, so it is read only for a configured validator.
   */
  readonly readBare?: (bytes: Buffer) => OpenedKey | null;
  /**
   * What the validator's key should be, when `publicKey` is another; else null.
   * @throws BatonError ProbeFailed when only the chain can tell, and gives no answer.
   */
  readonly mismatch: (
    publicKey: string,
    config: ValidatorConfig,
    signal: AbortSignal,
  ) => Promise<string | null>;
  /** @throws BatonError KeyInvalid if the chain has authorized another voter, or ProbeFailed. */
  readonly requireVoter?: (
    voter: string,
    config: ValidatorConfig,
    signal: AbortSignal,
  ) => Promise<void>;
}

const keepCopies =
  'Nothing was sealed; keep every copy of the key. Give the file as the chain’s own program wrote it.';

/** The file is intact, but Baton does not sign with such a key. A daemon of kind systemd may. */
export class UnsupportedKey extends BatonError {
  constructor(message: string, field = '--key-file') {
    super('KeyInvalid', message, { field, fix: keepCopies });
  }
}

export const invalidKey = (message: string, field = '--key-file'): BatonError =>
  new BatonError('KeyInvalid', message, { field, fix: keepCopies });

/** For chains whose public key stands in validators.yaml. */
export const configured =
  (expectedOf: (config: ValidatorConfig) => string): KeyFormat['mismatch'] =>
  async (publicKey, config) => {
    const expected = expectedOf(config);
    return expected === publicKey ? null : expected;
  };

/**
 * For chains that name the key themselves: what the vantages answer.
 * @throws BatonError ProbeFailed when none does.
 */
export const askVantages = async <T>(
  { id, vantages }: ValidatorConfig,
  ask: (url: string) => Promise<T>,
): Promise<T[]> => {
  const asked = await Promise.allSettled(vantages.map(({ url }) => ask(url)));
  const answers = asked.filter((one) => one.status === 'fulfilled').map(({ value }) => value);
  if (answers.length > 0) return answers;
  throw new BatonError('ProbeFailed', `no vantage tells which key the chain expects of ${id}`, {
    field: 'vantages',
    fix: 'Run it again from a machine that reaches the vantages.',
  });
};
