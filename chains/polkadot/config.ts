import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';

/** Polkadot, Kusama and other Substrate chains with BABE and session keys. */

const hashPattern = /^0x[0-9a-f]{64}$/;
const hash = z.string().regex(hashPattern, 'expected 0x and 64 hexadecimal digits');
const keysText = z
  .string()
  .regex(/^0x([0-9a-f]{2}){64,400}$/, 'expected the keys that author_rotateKeysWithOwner printed');
/**
 * `distinct-keys`: each node has its own keys, and the stash selects on chain which ones count.
 * `insert-key`: one set of keys moves between nodes.
 */
const mode = z.enum(['distinct-keys', 'insert-key']).prefault('distinct-keys');

/** `chain` in validators.yaml. */
export const config = z.strictObject({
  kind: z.literal('polkadot'),
  genesisHash: hash.describe('Genesis hash of the chain (chain_getBlockHash 0)'),
  stash: z
    .string()
    .regex(
      hashPattern,
      'expected an SS58 address with a valid checksum, or 0x and 64 hexadecimal digits',
    )
    .describe(
      'Public key of the stash account, in hexadecimal. Baton also accepts its SS58 address.',
    ),
  mode,
  /**
   * For a validator that owes no bitfields. On average it authors one block in N, where N is the
   * size of the active set. It is failing after `patience` times N blocks without one.
   */
  patience: z.number().int().min(3).max(100).prefault(8),
});
export type PolkadotConfig = z.infer<typeof config>;

/** `chain` in the guard's configuration. */
export const node = z
  .strictObject({
    kind: z.literal('polkadot'),
    mode,
    stash: hash,
    /** With insert-key: the sealed keys. Mode distinct-keys accepts and ignores both fields. */
    sessionKeys: keysText.optional(),
    /** The BABE key among them. */
    babeKey: hash.optional(),
    /** The node's own RPC on loopback, with `--rpc-methods unsafe`. */
    rpc: z.url({ protocol: /^http$/ }),
    /** With distinct-keys: the RPC of another node on the chain, queried while this node is down. */
    witness: z.url({ protocol: /^https?$/ }).optional(),
  })
  .superRefine((chain, context) => {
    for (const field of ['sessionKeys', 'babeKey'] as const) {
      if (chain.mode !== 'insert-key' || chain[field] !== undefined) continue;
      context.addIssue({ code: 'custom', path: [field], message: 'mode insert-key requires it' });
    }
  });
export type PolkadotNode = z.infer<typeof node>;

export const parseConfig = (chain: ChainConfig): PolkadotConfig => config.parse(chain);
export const parseNode = (chain: ChainConfig): PolkadotNode => node.parse(chain);

/** For mode insert-key, in which the schema requires them. */
export const getSealedKeys = ({ sessionKeys }: PolkadotNode): string => keysText.parse(sessionKeys);

/** The sealed key of mode insert-key. */
export const keyList = z.strictObject({
  keys: z
    .array(
      z.strictObject({
        type: z.string().regex(/^[a-z]{4}$/),
        suri: z.string().min(1).max(300),
        public: z.string().regex(/^0x([0-9a-f]{2}){32,33}$/),
      }),
    )
    .min(1)
    .max(10),
});
