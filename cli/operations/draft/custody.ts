import { registry } from '../../../chains/registries/chains.ts';
import type { ChainConfig } from '../../../core/config/config.ts';

/** The choice between one holder (`release`) and active-active signing (`gate`). */

/** Shown wherever an operator makes that choice, which is final once the validator is enrolled. */
export const activeActiveTradeOff =
  'With active-active signing a dead machine costs no duty, but no node signs while DynamoDB cannot be reached.';

export const supportsActiveActive = (chain: ChainConfig): boolean =>
  registry[chain.kind]?.arbiter?.(chain) === true;
