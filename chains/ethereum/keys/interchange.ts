import * as z from 'zod';
import { BatonError } from '../../../core/errors.ts';
import { tryParseJson } from '../../../core/parse.ts';
import { covers } from '../../../core/safety/watermark.ts';
import {
  getCoveringWatermark,
  mergeHistories,
  noHistory,
  type KeyHistory,
} from '../protocol/eip3076.ts';
import type { Messages } from '../protocol/backfill.ts';
import type { EthereumWatermark } from '../protocol/watermark.ts';

/**
 * The EIP-3076 interchange format, version 5: the signing history that clients export, and import
 * before they sign.
 */

const number = z
  .string()
  .regex(/^\d{1,16}$/)
  .transform(Number)
  .pipe(z.number().max(Number.MAX_SAFE_INTEGER));
const root = z
  .string()
  .regex(/^0x[0-9a-fA-F]{64}$/)
  .transform((text) => text.toLowerCase());
const pubkey = z
  .string()
  .regex(/^(0x)?[0-9a-fA-F]{96}$/)
  .transform((text) => `0x${text.toLowerCase().replace(/^0x/, '')}`);
const maxMessages = 5_000_000;
export const block = z.looseObject({ slot: number, signing_root: root.nullish() });
export const vote = z
  .looseObject({ source_epoch: number, target_epoch: number, signing_root: root.nullish() })
  .refine(
    (attestation) => attestation.source_epoch <= attestation.target_epoch,
    'a source above its target',
  );
const interchange = z.looseObject({
  metadata: z.looseObject({
    interchange_format_version: z.literal('5'),
    genesis_validators_root: root,
  }),
  data: z
    .array(
      z.looseObject({
        pubkey,
        signed_blocks: z.array(block).max(maxMessages),
        signed_attestations: z.array(vote).max(maxMessages),
      }),
    )
    .max(200_000),
});

export const invalidExport = (message: string, cause?: unknown): BatonError =>
  new BatonError('InputInvalid', `the slashing protection export ${message}`, {
    ...(cause === undefined ? {} : { cause }),
    fix: 'Export it again with the validator client stopped. Do not start the keys anywhere until you have a complete export.',
  });

/**
 * The history of each key in an export, by public key (`0x` and 96 hex digits).
 * @throws BatonError InputInvalid if it is incomplete, or is for another version or chain.
 */
export const readInterchange = (
  text: string,
  genesisValidatorsRoot: string,
): ReadonlyMap<string, KeyHistory> => {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch (cause) {
    throw invalidExport('is not JSON', cause);
  }
  const parsed = interchange.safeParse(value);
  if (!parsed.success) {
    throw invalidExport(
      `has no valid ${parsed.error.issues[0]?.path.join('.') || 'content'}`,
      parsed.error,
    );
  }
  const { metadata, data } = parsed.data;
  if (metadata.genesis_validators_root !== genesisValidatorsRoot.toLowerCase()) {
    throw invalidExport(`is of chain ${metadata.genesis_validators_root}`);
  }
  const histories = new Map<string, KeyHistory>();
  for (const entry of data) {
    let history = histories.get(entry.pubkey) ?? noHistory;
    for (const { slot, signing_root: signingRoot } of entry.signed_blocks) {
      history = mergeHistories(history, {
        block: { slot, signingRoot: signingRoot ?? null },
        vote: null,
      });
    }
    for (const {
      source_epoch: source,
      target_epoch: target,
      signing_root: signingRoot,
    } of entry.signed_attestations) {
      history = mergeHistories(history, {
        block: null,
        vote: { source, target, signingRoot: signingRoot ?? null },
      });
    }
    histories.set(entry.pubkey, history);
  }
  return histories;
};

/**
 * The watermark over all keys that a client has just deleted. Each was imported with `floor`, so
 * each must export at least that. An export that lacks a key, its blocks or its votes, or that is
 * below `floor`, has lost data.
 * @throws BatonError InputInvalid.
 */
export const getExportWatermark = (options: {
  readonly text: string;
  readonly publicKeys: readonly string[];
  readonly genesisValidatorsRoot: string;
  readonly floor: EthereumWatermark;
}): EthereumWatermark => {
  const histories = readInterchange(options.text, options.genesisValidatorsRoot);
  const loaded = options.publicKeys.map((key) => {
    const history = histories.get(key.toLowerCase());
    const keyWatermark = history === undefined ? null : getCoveringWatermark([history]);
    if (history === undefined || keyWatermark === null) {
      throw invalidExport(`has no complete history for the loaded key ${key}`);
    }
    if (!covers(keyWatermark, options.floor))
      throw invalidExport(`is below the starting watermark of ${key}`);
    return history;
  });
  const watermark = getCoveringWatermark(loaded);
  if (watermark === null) throw invalidExport('names no key');
  return watermark;
};

const formatMessages = ({
  blocks,
  votes,
}: Messages): { signed_blocks: unknown[]; signed_attestations: unknown[] } => ({
  signed_blocks: blocks.map(({ slot, signingRoot }) => ({
    slot: String(slot),
    ...formatRoot(signingRoot),
  })),
  signed_attestations: votes.map(({ source, target, signingRoot }) => ({
    source_epoch: String(source),
    target_epoch: String(target),
    ...formatRoot(signingRoot),
  })),
});

const formatRoot = (signingRoot: string | null): { signing_root?: string } =>
  signingRoot === null ? {} : { signing_root: signingRoot };

/** True if a JSON value looks like an export. */
export const isInterchange = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && 'metadata' in value;

/**
 * The watermark that covers an entire export, for a validator's first term. Keys that only voted or
 * only proposed are included.
 * @throws BatonError InputInvalid if it is incomplete or has no messages.
 */
export const getInterchangeWatermark = (text: string): EthereumWatermark => {
  let chain: unknown;
  try {
    chain = (JSON.parse(text) as { metadata?: { genesis_validators_root?: unknown } } | null)
      ?.metadata?.genesis_validators_root;
  } catch (cause) {
    throw invalidExport('is not JSON', cause);
  }
  const histories = [
    ...readInterchange(text, typeof chain === 'string' ? chain : '').values(),
  ].filter((history) => history.vote !== null || history.block !== null);
  const watermark = getCoveringWatermark(
    histories.map((history) => ({
      vote: history.vote ?? { source: 0, target: 0, signingRoot: null },
      block: history.block ?? { slot: 0, signingRoot: null },
    })),
  );
  if (watermark === null) throw invalidExport('contains no attestation or block');
  return watermark;
};

/** True for a valid export that names keys, none of which has signed. */
export const isUnusedInterchange = (text: string): boolean => {
  const data = tryParseJson(interchange, text)?.data ?? [];
  return (
    data.length > 0 &&
    data.every((entry) => entry.signed_blocks.length + entry.signed_attestations.length === 0)
  );
};

/** The network and keys of a valid export, and those of the keys that have an attestation in it. */
export const describeInterchange = (
  text: string,
): { network: string; publicKeys: string[]; attesters: string[] } => {
  const { metadata, data } = interchange.parse(JSON.parse(text));
  return {
    network: metadata.genesis_validators_root,
    publicKeys: data.map((key) => key.pubkey),
    attesters: data.filter((key) => key.signed_attestations.length > 0).map((key) => key.pubkey),
  };
};

/** Formats these messages, keyed by public key, as an export. */
export const writeMessages = (
  messages: ReadonlyMap<string, Messages>,
  genesisValidatorsRoot: string,
): string =>
  JSON.stringify({
    metadata: {
      interchange_format_version: '5',
      genesis_validators_root: genesisValidatorsRoot.toLowerCase(),
    },
    data: [...messages].map(([key, keyMessages]) => ({
      pubkey: key,
      ...formatMessages(keyMessages),
    })),
  });

/**
 * Formats these histories as an export, for a client that does not know the keys. It then refuses
 * everything up to each key's block and vote.
 */
export const writeInterchange = (
  histories: ReadonlyMap<string, KeyHistory>,
  genesisValidatorsRoot: string,
): string =>
  writeMessages(
    new Map(
      [...histories].map(([key, { block, vote }]) => [
        key,
        { blocks: block === null ? [] : [block], votes: vote === null ? [] : [vote] },
      ]),
    ),
    genesisValidatorsRoot,
  );
