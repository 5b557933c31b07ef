import * as z from 'zod';
import type { ChainConfig } from '../../core/config/config.ts';
import { tryParseJson } from '../../core/parse.ts';

const chainId = z.string().min(1).max(50).describe('Chain id (for example cosmoshub-4)');
/** 32-byte Ed25519 public key, base64. */
export const publicKey = z
  .base64()
  .length(44)
  .describe('Public key of the validator, base64 (cometbft show-validator)');

/** The output of `show-validator`, from the Cosmos SDK or CometBFT. */
const showValidatorOutput = z.union([
  z
    .object({ '@type': z.literal('/cosmos.crypto.ed25519.PubKey'), key: z.string() })
    .transform(({ key }) => key),
  z
    .object({ type: z.literal('tendermint/PubKeyEd25519'), value: z.string() })
    .transform(({ value }) => value),
]);

/** Extracts the key from that output, quoted or not. Any other value is returned unchanged. */
export const normalizePastedKey = (value: unknown): unknown =>
  (typeof value === 'string'
    ? tryParseJson(showValidatorOutput, value)
    : showValidatorOutput.safeParse(value).data) ?? value;

/** `chain` in validators.yaml. */
export const config = z.strictObject({ kind: z.literal('cometbft'), chainId, publicKey });
export type CometbftConfig = z.infer<typeof config>;

/** `chain` in the guard's configuration. */
export const node = z.strictObject({
  kind: z.literal('cometbft'),
  chainId,
  publicKey,
  /** `priv_validator_laddr` of the node: a unix socket on which the node listens. */
  socket: z.string().startsWith('unix://').max(110),
  /** The node's own RPC on loopback. */
  rpc: z.url({ protocol: /^http$/ }),
});
export type CometbftNode = z.infer<typeof node>;

export const parseConfig = (chain: ChainConfig): CometbftConfig => config.parse(chain);
export const parseNode = (chain: ChainConfig): CometbftNode => node.parse(chain);
