import { logAndReturn } from '../../../adapters/os/failure-log.ts';
import { parseConfig } from '../../../chains/cometbft/config.ts';
import { readOfflineShare, readPowerShare } from '../../../chains/cometbft/observe/vantage-rpc.ts';
import { toAddress } from '../../../chains/cometbft/protocol/identity.ts';
import { openEndpoint } from '../../../chains/queries/index.ts';
import type { Endpoint } from '../../../chains/shared/rpc/round-cache.ts';
import {
  hasNodes,
  type MonitoredConfig,
  type ValidatorConfig,
} from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import type { Context } from '../context.ts';
import { isAdvancing } from '../plan/chain-heights.ts';

/**
 * A CometBFT chain halts without a third of its voting power. An enrolment's watermark is above the
 * head, so a chain that halts at the hand-over never passes it. A lease's watermark can be lowered.
 * An arbiter's cannot, so such a validator must not get one.
 */

type ChainContext = Pick<Context, 'chains' | 'clock'>;

export const haltingShare = 1 / 3;

export const useReleaseCustody =
  'Set custody: release for this validator (docs/guides/cosmos.md#a-validator-that-the-chain-needs).';

/** @returns the values of the vantages that respond. */
export const readVantages = async (
  { chains, clock }: ChainContext,
  config: ValidatorConfig,
  read: (endpoint: Endpoint) => Promise<number>,
): Promise<number[]> => {
  const values = await Promise.all(
    config.vantages.map((vantage) =>
      read(openEndpoint(chains, { config, vantage }, clock.timeout(getQueryMs(config)))).catch(
        logAndReturn('Reading the state of the chain', null),
      ),
    ),
  );
  return values.filter((value) => value !== null);
};

const readHighest = async (
  context: ChainContext,
  config: ValidatorConfig,
  read: typeof readPowerShare,
): Promise<number | null> => {
  if (config.chain.kind !== 'cometbft') return null;
  const { publicKey, chainId } = parseConfig(config.chain);
  const subject = { chainId, address: toAddress(publicKey) };
  const shares = await readVantages(context, config, (endpoint) => read(endpoint, subject));
  return shares.length === 0 ? null : Math.max(...shares);
};

/** Its part of the voting power, or null if no vantage shows that. */
export const readShare = (context: ChainContext, config: ValidatorConfig): Promise<number | null> =>
  readHighest(context, config, readPowerShare);

export const formatShare = (share: number): string => `${(share * 100).toFixed(1)} %`;

/** @returns why this validator cannot be active-active, or null if nothing is seen against it. */
export const explainHalt = async (
  context: ChainContext,
  config: ValidatorConfig,
  share: number | null,
): Promise<string | null> => {
  if (config.custody !== 'gate' || !share) return null;
  const offline =
    share < haltingShare ? ((await readHighest(context, config, readOfflineShare)) ?? 0) : 0;
  if (share + offline < haltingShare) return null;
  const others = offline > 0 ? `, and validators with ${formatShare(offline)} are offline` : '';
  return `It has ${formatShare(share)} of the voting power${others}, so the chain would halt at its hand-over. With custody gate nothing could resume the chain, because an arbiter's watermark cannot be lowered.`;
};

const refuse = ({ id }: ValidatorConfig, reason: string, fix: string): BatonError =>
  new BatonError('ConfigInvalid', `${id} cannot be active-active. ${reason}`, {
    field: `${id}.custody`,
    fix,
  });

interface PlannedChange {
  readonly kind: string;
  readonly config: MonitoredConfig | undefined;
}

/**
 * Checks each validator that is about to be prepared or enrolled.
 * @throws BatonError ConfigInvalid.
 */
export const requireChainsGoOn = async (
  context: ChainContext & Pick<Context, 'output'>,
  changes: readonly PlannedChange[],
): Promise<void> => {
  for (const { kind, config } of changes) {
    if (kind !== 'enrol' && kind !== 'prepare') continue;
    if (!config || !hasNodes(config) || config.custody !== 'gate') continue;
    const share = await readShare(context, config);
    if (share === null && config.chain.kind === 'cometbft') {
      context.output.progress(
        `! ${config.id}: no vantage shows its voting power. With a third or more, custody gate would halt the chain, and nothing could resume it.`,
      );
    }
    const reason = await explainHalt(context, config, share);
    if (reason !== null) throw refuse(config, reason, useReleaseCustody);
  }
};

/**
 * The last check before an arbiter opens on a chain that has not confirmed the validator's silence.
 * @throws BatonError ConfigInvalid.
 */
export const requireNotHalted = async (
  context: Context,
  config: ValidatorConfig,
): Promise<void> => {
  if (config.custody !== 'gate' || !(await readShare(context, config))) return;
  if ((await isAdvancing(context, config)) !== false) return;
  throw refuse(
    config,
    "Its chain has halted, and may be waiting for it. An arbiter's watermark cannot be lowered, so none was opened.",
    `If the chain resumes without it, run this again. Otherwise give the validator its key back: run install.sh --hand-back on ${config.holder}.`,
  );
};
