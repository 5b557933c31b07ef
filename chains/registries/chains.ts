import { getChainRules } from '../../core/config/chain-rules.ts';
import {
  buildValidatorsFileSchema,
  type ChainConfig,
  type ValidatorConfig,
} from '../../core/config/config.ts';
import { buildChainSchema } from '../../core/config/validators-file.ts';
import type { DutyNumbering } from '../../core/safety/watermark.ts';
import type { Chain } from '../interface/chain.ts';
import { cometbft } from '../cometbft/index.ts';
import { ethereum } from '../ethereum/index.ts';
import { near } from '../near/index.ts';
import { polkadot } from '../polkadot/index.ts';
import { solana } from '../solana/index.ts';
import { systemd } from '../systemd/index.ts';

/** Every chain that Baton supports, keyed by kind. */
export const registry: Readonly<Record<string, Chain>> = {
  cometbft,
  ethereum,
  near,
  polkadot,
  solana,
  systemd,
};

/** The schema of validators.yaml, for all chains. */
export const validatorsFile = buildValidatorsFileSchema(buildChainSchema(registry));

/** @throws BatonError ChainUnknown. */
export const getChain = (config: { readonly id: string; readonly chain: ChainConfig }): Chain =>
  getChainRules(config, registry);

/** @throws BatonError ChainUnknown. */
export const getDutyNumbering = (config: ValidatorConfig): DutyNumbering =>
  getChain(config).duty(config.chain);

/** What the decision of Assess needs to know about the validator's chain. */
export const getChainFacts = (
  config: ValidatorConfig,
): { duty: DutyNumbering; standbyNeedsOperator: boolean; startsWithTerm: boolean } => {
  const chain = getChain(config);
  const duty = getDutyNumbering(config);
  const standbyNeedsOperator = chain.standbyNeedsOperator?.(config.chain) ?? false;
  const startsWithTerm =
    chain.runsOnlyWithKey === true || standbyNeedsOperator || duty.kind === 'eip3076';
  return { duty, standbyNeedsOperator, startsWithTerm };
};
