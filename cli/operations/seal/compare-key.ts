import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { openEndpoint } from '../../../chains/queries/index.ts';
import { findKeyFormat } from '../../../chains/registries/key-formats.ts';
import type { Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { truncate, maxShownLength } from '../../../core/parse.ts';
import { toOneLine } from '../../../core/safety/text.ts';
import type { Context } from '../context.ts';
import { requireStateFits } from './state.ts';

/** Compares a key with the validator that it is meant for, at `seal` and at admission. */

type CompareContext = Pick<Context, 'chains' | 'clock' | 'output'>;
export type KeyIdentity = Pick<Vault, 'publicKey' | 'voter' | 'raw'>;

export const openVantages = (
  { chains, clock }: Pick<Context, 'chains' | 'clock'>,
  config: ValidatorConfig,
): Endpoint[] =>
  config.vantages.map((vantage) =>
    openEndpoint(chains, { config, vantage }, clock.timeout(getQueryMs(config))),
  );

/** @throws BatonError ConfigInvalid if a vantage is on another network. */
export const requireNetwork = async (
  { chains, clock }: CompareContext,
  config: ValidatorConfig,
): Promise<void> => {
  const mismatch = await chains.findNetworkMismatch?.(config, clock.timeout(getQueryMs(config)));
  if (!mismatch) return;
  const { vantage, field } = mismatch;
  const found = truncate(toOneLine(mismatch.found), maxShownLength);
  throw new BatonError(
    'ConfigInvalid',
    `${config.id}: vantage ${vantage} is on network ${found}, but chain.${field} is ${String(config.chain[field])}`,
    {
      field: 'vantages',
      fix: `Correct the URL of ${vantage}, or chain.${field}, in validators.yaml.`,
    },
  );
};

/**
 * @throws BatonError KeyInvalid, or ProbeFailed if only the chain knows and no vantage responds.
 */
const requireOwnKey = async (
  { chains, clock, output }: CompareContext,
  config: ValidatorConfig,
  { publicKey, voter, raw }: KeyIdentity,
): Promise<void> => {
  const { id, chain } = config;
  const format = findKeyFormat(chain);
  if (!format) return;
  if (raw) {
    throw new BatonError(
      'KeyInvalid',
      `${id}: the key was sealed as raw bytes, so Baton cannot check that ${chain.kind} can sign with it`,
      {
        field: '--key-file',
        fix: `Keep every copy. Seal it without --raw: baton seal ${id} --key-file FILE --file validators.yaml --replace`,
      },
    );
  }
  if (publicKey === undefined) {
    output.progress(
      `! ${id}: an earlier release sealed this key without its public key, so it cannot be compared here. The guard compares it before it signs.`,
    );
    return;
  }
  const open = (): Endpoint[] => openVantages({ chains, clock }, config);
  const expected = await format.findMismatch(publicKey, config, open());
  if (expected !== null) {
    throw new BatonError(
      'KeyInvalid',
      `${id}: the validator’s public key is ${expected}, but this key’s is ${publicKey}`,
      {
        field: 'chain',
        fix: 'Keep every copy of the key. Seal this validator’s own key, or correct the public key in validators.yaml and pass that file with --file.',
      },
    );
  }
  if (voter !== undefined) await format.requireVoter?.(voter, config, open());
};

/** The error that keeps the key from verifiably matching the configuration and network, or null. */
export const findMismatch = async (
  context: CompareContext,
  config: ValidatorConfig,
  key: KeyIdentity,
): Promise<BatonError | null> => {
  try {
    await requireNetwork(context, config);
    await requireOwnKey(context, config, key);
    return null;
  } catch (error) {
    if (error instanceof BatonError) return error;
    throw error;
  }
};

/**
 * Checks that the sealed key, its imported state, the configuration and the network all agree.
 * @param vault from `vaults.read` or `vaults.readStaged`, which include what `seal` recorded.
 * @returns the KeyInvalid error if it is the wrong key, so that the caller can try another.
 * @throws BatonError InputInvalid for the state, ConfigInvalid for a vantage, ProbeFailed if only
 * the chain knows the key and no vantage responds.
 */
export const checkSealedKey = async (
  context: CompareContext,
  config: ValidatorConfig,
  vault: Vault,
): Promise<BatonError | null> => {
  const mismatch = await findMismatch(context, config, vault);
  if (mismatch === null) requireStateFits(config, vault);
  else if (mismatch.code !== 'KeyInvalid') throw mismatch;
  return mismatch;
};
