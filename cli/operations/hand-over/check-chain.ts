import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { parseConfig } from '../../../chains/cometbft/config.ts';
import { readPowerShare } from '../../../chains/cometbft/observe/vantage-rpc.ts';
import { toAddress } from '../../../chains/cometbft/protocol/identity.ts';
import { readJustification } from '../../../chains/ethereum/observe/justification.ts';
import { openEndpoint } from '../../../chains/queries/index.ts';
import type { Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { diagnose, fail, ok, type Diagnosis } from '../checks/finding.ts';
import type { Context } from '../context.ts';

/** Whether the state of the chain lets a validator sign again after its hand-over. */

export interface ChainCheck {
  readonly check: 'finality' | 'halt';
  readonly diagnosis: Diagnosis;
  readonly wouldHalt: boolean;
}

const haltingShare = 1 / 3;

const describeShare = ({ id, policy }: ValidatorConfig, share: number | null): Diagnosis => {
  if (share === null) {
    const message = 'Not checked: whether the chain would halt without this validator.';
    return diagnose(
      'unchecked',
      message,
      'If it would, read docs/guides/cosmos.md#a-validator-that-the-chain-needs first.',
    );
  }
  const power = `It has ${(share * 100).toFixed(1)} % of the voting power`;
  if (share < haltingShare)
    return ok(`${power}, so the chain continues without it if the other validators sign.`);
  return diagnose(
    'warn',
    `${power}, so the chain halts when it stops, and cannot confirm that it has stopped. After ${Math.round(policy.haltAfterMs / 1_000)} s Baton enrols on your statement alone, and the chain stays halted.`,
    `To resume it, a requester must then run baton lower-floor ${id}, and an approver baton approve ${id}. That needs DryRun=false: arrange all three first.`,
  );
};

const maxLagEpochs = 4;

const readLag = async (config: ValidatorConfig, endpoint: Endpoint): Promise<number> =>
  (await readJustification(config, endpoint)).lag;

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

const readShare = (config: ValidatorConfig, endpoint: Endpoint): Promise<number | null> => {
  const { publicKey, chainId } = parseConfig(config.chain);
  return readPowerShare(endpoint, { chainId, address: toAddress(publicKey) });
};

export const checkChain = async (
  { chains, clock }: Pick<Context, 'chains' | 'clock'>,
  config: ValidatorConfig,
): Promise<ChainCheck> => {
  const readVantages = async (read: typeof readShare): Promise<number[]> => {
    const values = await Promise.all(
      config.vantages.map((vantage) => {
        const endpoint = openEndpoint(
          chains,
          { config, vantage },
          clock.timeout(getQueryMs(config)),
        );
        return read(config, endpoint).catch(logAndReturn('Reading the state of the chain', null));
      }),
    );
    return values.filter((value) => value !== null);
  };
  // Ethereum produces blocks however many validators are missing.
  if (config.chain.kind === 'ethereum') {
    const diagnosis = describeFinality(await readVantages(readLag));
    return { check: 'finality', diagnosis, wouldHalt: false };
  }
  const shares = config.chain.kind === 'cometbft' ? await readVantages(readShare) : [];
  const share = shares.length === 0 ? null : Math.max(...shares);
  return {
    check: 'halt',
    diagnosis: describeShare(config, share),
    wouldHalt: share !== null && share >= haltingShare,
  };
};
