import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';

const key = z.string().regex(/^0x[0-9a-f]{96}$/, 'expected 0x and 96 hex digits in lower case');
/** Keystores and deposit files write a key without `0x`; some explorers use capitals. */
export const normalizePastedKeys = (value: unknown): unknown => {
  if (!Array.isArray(value)) return value;
  return value.map((entry: unknown) =>
    typeof entry === 'string' && /^(0x)?[0-9a-f]{96}$/i.test(entry)
      ? `0x${entry.slice(-96).toLowerCase()}`
      : entry,
  );
};

export const maxKeys = 1_000;

/** The keys move together: one Baton validator is one set of keys. */
const publicKeys = z
  .array(key)
  .min(1)
  .max(maxKeys)
  .refine((keys) => new Set(keys).size === keys.length, 'expected each key once')
  .describe('BLS public keys that move together, 1 to 1,000');
const genesisValidatorsRoot = z
  .string()
  .regex(/^0x[0-9a-f]{64}$/, 'expected 0x and 64 hex digits in lower case')
  .describe('genesis_validators_root of the network (GET /eth/v1/beacon/genesis)');
const slotsPerEpoch = z.number().int().min(1).max(1_024).prefault(32);
/**
 * `signer`: clients sign through the guard. `keymanager`: the guard imports keys into the client
 * and deletes them again.
 */
const mode = z
  .enum(['signer', 'keymanager'])
  .describe('How the keys are held: signer or keymanager');

/** `chain` in validators.yaml. */
export const config = z.strictObject({
  kind: z.literal('ethereum'),
  mode,
  publicKeys,
  genesisValidatorsRoot,
  slotsPerEpoch,
});
export type EthereumConfig = z.infer<typeof config>;

/** These APIs are never reached over a shared network. */
const localHostPattern = /^(127\.0\.0\.1|localhost)$/;
const loopback = z.url({ protocol: /^http$/, hostname: localHostPattern });
const absolute = z.string().startsWith('/').max(300);
const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'expected 0x and 40 hex digits');

/** The settings that a client stores for each key. */
const proposer = z.strictObject({
  feeRecipient: address.optional(),
  gasLimit: z.number().int().min(1).optional(),
  graffiti: z
    .string()
    .refine((text) => Buffer.byteLength(text) <= 32, 'expected at most 32 bytes')
    .optional(),
});
export type ProposerSettings = z.infer<typeof proposer>;

/** `chain` in the guard's configuration. */
export const node = z
  .strictObject({
    kind: z.literal('ethereum'),
    mode,
    publicKeys,
    genesisValidatorsRoot,
    slotsPerEpoch,
    /** The beacon node's API. */
    beacon: loopback,
    /** With mode signer: where the guard listens, on 127.0.0.1, for the validator client. */
    signerPort: z.number().int().min(1_024).max(65_535).optional(),
    /**
     * With mode signer: the only user that may request signatures. Needed if the guard cannot find
     * the user of the unit's container.
     */
    clientUid: z.number().int().min(0).optional(),
    /**
     * With mode signer: relay registrations are signed only for these addresses. If omitted, the
     * client chooses.
     */
    feeRecipients: z.array(address).max(1_000).optional(),
    /**
     * With mode signer: while the chain justifies no epoch, the report declares the highest source
     * that this node signs. The first release cannot read such a report, so it is off by default.
     */
    declareSource: z.boolean().optional(),
    /** With mode signer: the keys that may sign a voluntary exit, which is irreversible. */
    exitKeys: z.preprocess(normalizePastedKeys, z.array(key).max(1_000)).optional(),
    /**
     * The network's genesis fork version, for relay registrations. If omitted, it is read from the
     * beacon node.
     */
    genesisForkVersion: z
      .string()
      .regex(/^0x[0-9a-f]{8}$/)
      .optional(),
    /** With mode keymanager: the validator client's own API. */
    keymanager: z
      .strictObject({
        url: z.url({ protocol: /^https?$/, hostname: localHostPattern }),
        /** With https: the client's certificate or its CA's, as PEM. */
        caFile: absolute.optional(),
        /**
         * Applied after each import: `default` for all keys, overridden by the entry for a public
         * key.
         */
        proposers: z.record(z.string().regex(/^(default|0x[0-9a-f]{96})$/), proposer).optional(),
        /** The file with its bearer token; null if it requires none. */
        tokenFile: absolute.nullable(),
        /**
         * Restart the unit after a deletion, and verify that the keys are still gone. Some clients
         * delete only in memory at first.
         */
        restartProves: z.boolean(),
        /**
         * The folders that hold the client's imported keystores and passwords. The guard removes
         * the validator's keys from them if the client does not confirm a deletion.
         */
        keystoreDirs: z.array(absolute).min(1).max(5),
        /** Timeout for importing one batch of keys, in milliseconds. Clients decrypt each one. */
        importMs: z.number().int().min(1_000).max(600_000).prefault(60_000),
      })
      .refine(({ url, caFile }) => caFile === undefined || url.startsWith('https:'), {
        path: ['caFile'],
        error: 'expected only with a url that begins with https',
      })
      .optional(),
  })
  .superRefine(({ publicKeys: configuredKeys, exitKeys = [], keymanager }, context) => {
    const references = [
      ...exitKeys.map((publicKey) => ({ publicKey, path: ['exitKeys'] })),
      ...Object.keys(keymanager?.proposers ?? {}).map((publicKey) => ({
        publicKey,
        path: ['keymanager', 'proposers'],
      })),
    ];
    for (const { publicKey, path } of references) {
      if (publicKey === 'default' || configuredKeys.includes(publicKey)) continue;
      context.addIssue({
        code: 'custom',
        path,
        message: `expected keys of publicKeys, not ${publicKey}`,
      });
    }
  });
export type EthereumNode = z.infer<typeof node>;

/** The fields that both files share. The other fields of the guard's file are dropped. */
const common = z.object(config.shape);
/** Every probe parses its configuration, which may list a thousand keys. */
const parsed = new WeakMap<ChainConfig, EthereumConfig>();
export const parseConfig = (chain: ChainConfig): EthereumConfig => {
  const result = parsed.get(chain) ?? common.parse(chain);
  parsed.set(chain, result);
  return result;
};
export const parseNode = (chain: ChainConfig): EthereumNode => node.parse(chain);

/** The guard's file may still name a key that has exited and was removed. */
export const dropUnusedSettings = (chain: ChainConfig): ChainConfig => {
  const settings = z.strictObject(node.shape).safeParse(chain).data;
  // The caller's validation names the field.
  if (!settings) return chain;
  const { exitKeys, keymanager } = settings;
  const used = new Set(['default', ...settings.publicKeys]);
  if (exitKeys) settings.exitKeys = exitKeys.filter((publicKey) => used.has(publicKey));
  if (keymanager?.proposers) {
    const entries = Object.entries(keymanager.proposers);
    keymanager.proposers = Object.fromEntries(entries.filter(([name]) => used.has(name)));
  }
  return settings;
};
