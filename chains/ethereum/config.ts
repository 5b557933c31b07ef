import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';

const key = z.string().regex(/^0x[0-9a-f]{96}$/, 'expected 0x and 96 hex digits in lower case');
/** Keystores and deposit files write a key without `0x`; some explorers use capitals. */
export const pastedKeys = (value: unknown): unknown => {
  if (!Array.isArray(value)) return value;
  return value.map((one: unknown) =>
    typeof one === 'string' && /^(0x)?[0-9a-f]{96}$/i.test(one)
      ? `0x${one.slice(-96).toLowerCase()}`
      : one,
  );
};

/** They move together: one validator of Baton is one set of keys. */
const publicKeys = z
  .array(key)
  .min(1)
  .max(1_000)
  .refine((keys) => new Set(keys).size === keys.length, 'expected each key once')
  .describe('BLS public keys that move together, 1 to 1,000');
const genesisValidatorsRoot = z
  .string()
  .regex(/^0x[0-9a-f]{64}$/, 'expected 0x and 64 hex digits in lower case')
  .describe('genesis_validators_root of the network (GET /eth/v1/beacon/genesis)');
const slotsPerEpoch = z.number().int().min(1).max(1_024).prefault(32);
/**
 * `signer`: clients sign through the guard. `keymanager`: keys are put into the client and taken
 * out of it.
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

/** Nothing of it is reached over a network that others share. */
const ownHost = /^(127\.0\.0\.1|localhost)$/;
const loopback = z.url({ protocol: /^http$/, hostname: ownHost });
const absolute = z.string().startsWith('/').max(300);
const address = z.string().regex(/^0x[0-9a-fA-F]{40}$/, 'expected 0x and 40 hex digits');

/** What a client keeps for a key beside the key itself. */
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
     * With mode signer: the only user that may ask. Needed when the guard cannot find the user of the
     * unit's container.
     */
    clientUid: z.number().int().min(0).optional(),
    /**
     * With mode signer: registrations at relays are signed for these addresses only. Left out, the
     * client chooses.
     */
    feeRecipients: z.array(address).max(1_000).optional(),
    /**
     * With mode signer: while the chain justifies nothing, the report names the highest source that
     * this node signs. The first release cannot read such a report, so it is off unless set.
     */
    declareSource: z.boolean().optional(),
    /** With mode signer: the keys that may sign a voluntary exit, which nobody can take back. */
    exitKeys: z.preprocess(pastedKeys, z.array(key).max(1_000)).optional(),
    /** Of the network, for registrations at relays. Left out, the beacon node tells. */
    genesisForkVersion: z
      .string()
      .regex(/^0x[0-9a-f]{8}$/)
      .optional(),
    /** With mode keymanager: the validator client's own API. */
    keymanager: z
      .strictObject({
        url: z.url({ protocol: /^https?$/, hostname: ownHost }),
        /** With https: the client's certificate or its authority's, as PEM. */
        caFile: absolute.optional(),
        /** Set after each import: `default` for all keys, and over it what a public key names. */
        proposers: z.record(z.string().regex(/^(default|0x[0-9a-f]{96})$/), proposer).optional(),
        /** The file with its bearer token; null where it wants none. */
        tokenFile: absolute.nullable(),
        /**
         * Restart the unit after a deletion, and see that the keys stay away: some clients delete in
         * memory first.
         */
        restartProves: z.boolean(),
        /**
         * Where the client keeps imported keystores and their passwords, and nothing else; emptied
         * when it is stopped without a clear answer.
         */
        keystoreDirs: z.array(absolute).min(1).max(5),
        /** How long the import of all keys may take: clients decrypt each. In milliseconds. */
        importMs: z.number().int().min(1_000).max(600_000).prefault(60_000),
      })
      .refine(({ url, caFile }) => caFile === undefined || url.startsWith('https:'), {
        path: ['caFile'],
        error: 'expected only with a url that begins with https',
      })
      .optional(),
  })
  .superRefine(({ publicKeys: own, exitKeys = [], keymanager }, context) => {
    const named = [
      ...exitKeys.map((one) => ({ one, path: ['exitKeys'] })),
      ...Object.keys(keymanager?.proposers ?? {}).map((one) => ({
        one,
        path: ['keymanager', 'proposers'],
      })),
    ];
    for (const { one, path } of named) {
      if (one === 'default' || own.includes(one)) continue;
      context.addIssue({
        code: 'custom',
        path,
        message: `expected keys of publicKeys, not ${one}`,
      });
    }
  });
export type EthereumNode = z.infer<typeof node>;

/** What both files say: of the guard's own file the rest is left out. */
const common = z.object(config.shape);
export const configOf = (chain: ChainConfig): EthereumConfig => common.parse(chain);
export const nodeOf = (chain: ChainConfig): EthereumNode => node.parse(chain);
