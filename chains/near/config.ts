import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';

/** NEAR's part of `validators.yaml` and of the guard's configuration. */

const account = z
  .string()
  .regex(/^(?=.{2,64}$)[a-z0-9]+([._-][a-z0-9]+)*$/, 'expected a NEAR account id');
const publicKey = z
  .string()
  .regex(/^ed25519:[1-9A-HJ-NP-Za-km-z]{32,44}$/, 'expected ed25519: and a public key in base58');

export const config = z.strictObject({
  kind: z.literal('near'),
  /** `mainnet`, `testnet`, …. A vantage on another chain is ignored. */
  chainId: z.string().min(1).max(50).describe('Chain id (mainnet or testnet)'),
  /** The staking pool. */
  accountId: account.describe('Account of the staking pool'),
});
export type NearChain = z.infer<typeof config>;

export const node = z.strictObject({
  kind: z.literal('near'),
  accountId: account,
  publicKey,
  /**
   * The folder of `config.json`. Its `validator_key_file` must point to `validator_key.json` in the
   * guard's key folder.
   */
  home: z
    .string()
    .regex(/^\/[\w./-]{1,299}$/, 'expected an absolute path of letters, digits and _ . / -'),
  /** The node's own RPC on loopback. */
  rpc: z.url({ protocol: /^http$/ }),
});
export type NearNode = z.infer<typeof node>;

export const parseConfig = (chain: ChainConfig): NearChain => config.parse(chain);
export const parseNode = (chain: ChainConfig): NearNode => node.parse(chain);
