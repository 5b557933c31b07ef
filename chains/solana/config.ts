import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';

/** Solana's part of `validators.yaml` and of the guard's configuration. */

const pubkey = z.string().regex(/^[1-9A-HJ-NP-Za-km-z]{32,44}$/, 'expected a public key in base58');
const absolute = z
  .string()
  .regex(/^\/[\w./-]{1,299}$/, 'expected an absolute path of letters, digits and _ . / -');

export const config = z.strictObject({
  kind: z.literal('solana'),
  /** From `solana genesis-hash`. A vantage on another cluster is ignored. */
  genesisHash: pubkey.describe('Genesis hash of the cluster (solana genesis-hash)'),
  voteAccount: pubkey.describe('Vote account'),
  /** The staked identity, which pays for the votes. */
  identity: pubkey.describe('Staked identity (solana-keygen pubkey)'),
  /**
   * Below this balance, an identity that does not vote is assumed to be out of funds, which a
   * failover cannot fix.
   */
  minBalanceLamports: z.number().int().min(0).max(Number.MAX_SAFE_INTEGER).prefault(20_000_000),
});
export type SolanaChain = z.infer<typeof config>;

export const node = z
  .strictObject({
    kind: z.literal('solana'),
    client: z.enum(['agave', 'firedancer']),
    /** The program, without arguments: `agave-validator` (also Jito's), or `fdctl`. */
    command: z.array(z.string().min(1).max(500)).min(1).max(5),
    /** The folder with `admin.rpc` and the tower files. */
    ledger: absolute,
    /** Firedancer: the file the validator was started with. */
    configFile: absolute.optional(),
    /** The staked identity. Its key is never stored in a file on this node. */
    identity: pubkey,
    /** This node's own unstaked identity, which it starts with and returns to. */
    spareIdentity: pubkey,
    /** The spare identity's keypair file. The node's `--identity` must be this file too. */
    spareKeypair: absolute,
    /** The node's own RPC on loopback. */
    rpc: z.url({ protocol: /^http$/ }),
  })
  .refine((settings) => settings.client !== 'firedancer' || settings.configFile !== undefined, {
    path: ['configFile'],
    message: 'is required with client firedancer',
  })
  .refine((settings) => settings.identity !== settings.spareIdentity, {
    path: ['spareIdentity'],
    message: 'must not be the staked identity',
  });
export type SolanaNode = z.infer<typeof node>;

export const parseConfig = (chain: ChainConfig): SolanaChain => config.parse(chain);
export const parseNode = (chain: ChainConfig): SolanaNode => node.parse(chain);
