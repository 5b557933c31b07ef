import type { Vault } from '../../aws/vault.ts';
import { keyFormatOf } from '../../chains/key-formats.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import { BatonError } from '../../core/errors.ts';
import { durationMs, type Clock } from '../../core/safety/time.ts';
import type { Context } from '../context.ts';

const askMs = durationMs(10_000);

/**
 * Holds a key against the validator that it is meant for. `seal` and `apply` both ask.
 * @param publicKey null for a key that Baton has not read.
 * @throws BatonError KeyInvalid, or ProbeFailed when only the chain can tell and gives no answer.
 */
export const requireOwnKey = async (
  config: ValidatorConfig,
  publicKey: string | null,
  clock: Clock,
): Promise<void> => {
  const { id, chain } = config;
  const format = keyFormatOf(chain);
  if (!format) return;
  if (publicKey === null) {
    throw new BatonError(
      'KeyInvalid',
      `${id}: Baton has not read this key, so it cannot tell whether ${chain.kind} can sign with it`,
      {
        field: '--key-file',
        fix: `Keep every copy. Seal it without --raw: baton seal ${id} --key-file FILE --replace`,
      },
    );
  }
  const expected = await format.mismatch(publicKey, config, clock.timeout(askMs));
  if (expected === null) return;
  throw new BatonError(
    'KeyInvalid',
    `${id}: the key of the chain is ${expected}, this one is ${publicKey}`,
    {
      field: 'chain',
      fix: 'Keep every copy. Seal the key of this validator, or correct validators.yaml and give it to seal with --file.',
    },
  );
};

/**
 * Checks that the sealed key is the one that the configuration and the chain expect.
 * @throws BatonError KeyInvalid, or ProbeFailed if only the chain knows and no vantage responds.
 */
export const requireKeyMatches = async (
  context: Pick<Context, 'chains' | 'clock' | 'output'>,
  config: ValidatorConfig,
  vault: Vault,
): Promise<void> => {
  if (vault.publicKey !== undefined || vault.raw === true) {
    await requireOwnKey(config, vault.publicKey ?? null, context.clock);
  } else if (keyFormatOf(config.chain)) {
    context.output.progress(
      `! ${config.id}: an earlier release sealed this key without its public key, so it cannot be compared here. The guard compares it before it signs.`,
    );
  }
};
