import { readJustification } from '../../../chains/ethereum/observe/justification.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import {
  explainHalt,
  formatShare,
  haltingShare,
  readShare,
  readVantages,
  useReleaseCustody,
} from '../admission/needed-validator.ts';
import { diagnose, fail, ok, type Diagnosis } from '../checks/finding.ts';
import type { Context } from '../context.ts';

/** Whether the state of the chain lets a validator sign again after its hand-over. */

export interface ChainCheck {
  readonly check: 'finality' | 'halt';
  readonly diagnosis: Diagnosis;
  readonly wouldHalt: boolean;
}

const describeShare = ({ id, chain, policy }: ValidatorConfig, share: number | null): Diagnosis => {
  if (share === null) {
    const message = 'Not checked: whether the chain would halt without this validator.';
    const advice =
      chain.kind === 'cometbft'
        ? 'If it would, read docs/guides/cosmos.md#a-validator-that-the-chain-needs first.'
        : 'If it would, do not hand it over. Only on CometBFT can Baton lower a watermark to end such a halt.';
    return diagnose('unchecked', message, advice);
  }
  const power = `It has ${formatShare(share)} of the voting power`;
  if (share < haltingShare)
    return ok(`${power}, so the chain continues without it if the other validators sign.`);
  return diagnose(
    'warn',
    `${power}, so the chain halts when it stops, and cannot confirm that it has stopped. After ${Math.round(policy.haltAfterMs / 1_000)} s Baton enrols on your statement alone, and the chain stays halted.`,
    `To resume it, a requester must then run baton lower-floor ${id}, and an approver baton approve ${id}. That needs DryRun=false: arrange all three first.`,
  );
};

const maxLagEpochs = 4;

/**
 * An enrolment's watermark has the current epoch as its source, so Ethereum keys attest again only
 * once the chain has justified that epoch.
 */
const describeFinality = (lags: readonly number[]): Diagnosis => {
  const advice = 'Hand over only while the chain finalizes.';
  if (lags.length === 0) {
    return diagnose('unknown', 'No vantage shows whether the chain finalizes.', advice);
  }
  // A vantage on a minority fork justifies nothing.
  const lag = Math.min(...lags);
  if (lag <= maxLagEpochs) return ok('The chain has justified a recent epoch.');
  return fail(
    `The chain has justified no epoch for ${lag} epochs. After the hand-over, the keys could not attest until it does.`,
    advice,
  );
};

export const checkChain = async (
  context: Pick<Context, 'chains' | 'clock'>,
  config: ValidatorConfig,
): Promise<ChainCheck> => {
  // Ethereum produces blocks however many validators are missing.
  if (config.chain.kind === 'ethereum') {
    const lags = await readVantages(
      context,
      config,
      async (endpoint) => (await readJustification(config, endpoint)).lag,
    );
    return { check: 'finality', diagnosis: describeFinality(lags), wouldHalt: false };
  }
  const share = await readShare(context, config);
  const halt = await explainHalt(context, config, share);
  return {
    check: 'halt',
    diagnosis: halt === null ? describeShare(config, share) : fail(halt, useReleaseCustody),
    wouldHalt: halt !== null || (share !== null && share >= haltingShare),
  };
};
