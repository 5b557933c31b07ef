import type { Vault } from '../../../adapters/aws/stores/vault.ts';
import { condenseInterchange } from '../../../chains/ethereum/keys/condense-interchange.ts';
import {
  describeInterchange,
  isUnusedInterchange,
} from '../../../chains/ethereum/keys/interchange.ts';
import { getDutyNumbering } from '../../../chains/registries/chains.ts';
import { importState } from '../../../chains/registries/sign-states.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { maxLeadOverHead } from '../../../core/failover/far-watermark.ts';
import {
  formatDuty,
  getHeight,
  maxWatermark,
  type Watermark,
} from '../../../core/safety/watermark.ts';
import { streamTextFile } from '../../../adapters/os/text-file.ts';

/** The previous signer's state (`--state`), and whether it belongs to a key and a network. */

const field = '--state';

/** The part of a vault that a state becomes. */
export type SealedState = Pick<Vault, 'watermark' | 'imported'>;

export interface ImportedState {
  /** Absent if the keys have never signed. */
  readonly watermark?: Watermark;
  /** Only an Ethereum export names its network and its keys. */
  readonly network?: string;
  readonly publicKeys?: readonly string[];
  /** The keys that have an attestation in it. */
  readonly attesters?: readonly string[];
}

export const readState = (file: string): ImportedState => {
  const fix = 'Give the state file of the signer that had the key.';
  const text = condenseInterchange(streamTextFile(file, { field, maxBytes: 8_000_000_000, fix }));
  if (isUnusedInterchange(text)) return describeInterchange(text);
  const watermark = importState(text);
  return { watermark, ...(watermark.kind === 'eip3076' ? describeInterchange(text) : {}) };
};

export const toSealedState = ({ watermark, network }: ImportedState): SealedState => ({
  watermark,
  imported: network === undefined ? {} : { network },
});

/**
 * An export may hold more keys than are sealed, but must hold every key that is new to Baton.
 * @param enrolled keys whose watermark Baton already has.
 * @throws BatonError InputInvalid.
 */
export const requireStateCovers = (
  state: ImportedState,
  sealed: readonly string[],
  enrolled: readonly string[],
): void => {
  if (state.publicKeys === undefined) return;
  const exported = new Set(state.publicKeys);
  const absent = sealed.filter((key) => !exported.has(key));
  const missing =
    absent.length === sealed.length ? absent : absent.filter((key) => !enrolled.includes(key));
  if (missing.length === 0) return;
  throw new BatonError(
    'InputInvalid',
    `the slashing protection export lacks ${missing.length} of the ${sealed.length} keys, first ${missing[0]}; nothing was sealed`,
    {
      field,
      fix: 'Export it from the client that had these keys. For a key that has never signed, add an entry with empty lists.',
    },
  );
};

const findMismatch = (config: ValidatorConfig, state: SealedState): string | null => {
  const { watermark, imported } = state;
  if (watermark && watermark.kind !== getDutyNumbering(config).kind) {
    return `is for another kind of chain than ${config.chain.kind}`;
  }
  const expected = config.chain['genesisValidatorsRoot'];
  if (imported?.network === undefined || imported.network === expected) return null;
  return `is for network ${imported.network}, but chain.genesisValidatorsRoot is ${String(expected)}`;
};

/**
 * Earlier releases recorded no `imported` and ignored a state that did not fit. Their keys must
 * still enrol, so those only get the warning of `checkLowWatermark`.
 * @throws BatonError InputInvalid.
 */
export const requireStateFits = (
  config: ValidatorConfig,
  state: SealedState,
  { add = false }: { readonly add?: boolean | undefined } = {},
): void => {
  const mismatch = state.imported && findMismatch(config, state);
  if (!mismatch) return;
  throw new BatonError('InputInvalid', `${config.id}: the sign state ${mismatch}`, {
    field,
    fix: `Seal with this validator's --state, or with none: baton seal ${config.id} --key-file FILE --file validators.yaml ${add ? '--add' : '--replace'}`,
  });
};

interface MergeOptions {
  readonly config: ValidatorConfig | undefined;
  /** Null if unknown. */
  readonly head: number | null;
  readonly warn: (message: string) => void;
}

const contradicts = (earlier: SealedState, next: SealedState, head: number | null): boolean => {
  if (earlier.watermark === undefined || next.watermark === undefined) return false;
  const networks = new Set([earlier, next].flatMap(({ imported }) => imported?.network ?? []));
  const reached = Math.max(head ?? 0, getHeight(next.watermark));
  return (
    earlier.watermark.kind !== next.watermark.kind ||
    networks.size > 1 ||
    getHeight(earlier.watermark) > reached + maxLeadOverHead
  );
};

/**
 * Keeps the higher of two states of one key. The earlier one is dropped only if it is of another
 * chain, because sealing again is the only way to correct that.
 */
export const mergeStates = (
  next: SealedState,
  earlier: SealedState,
  { config, head, warn }: MergeOptions,
): SealedState => {
  if (earlier.watermark === undefined) return next;
  if ((config && findMismatch(config, earlier)) || contradicts(earlier, next, head)) {
    warn(
      `The state sealed earlier (${formatDuty(earlier.watermark)}) does not fit, and is dropped.`,
    );
    return next;
  }
  const imported = next.imported ?? earlier.imported;
  return {
    watermark: maxWatermark(next.watermark ?? null, earlier.watermark) ?? earlier.watermark,
    ...(imported === undefined ? {} : { imported }),
  };
};
