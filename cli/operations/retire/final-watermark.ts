import { getChain } from '../../../chains/registries/chains.ts';
import { hasKeySet } from '../../../core/admission/keys.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { getQueryMs } from '../../../core/config/vantage.ts';
import { BatonError } from '../../../core/errors.ts';
import { isEnded, type Lease } from '../../../core/safety/lease.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { chooseStartingWatermark } from '../../../core/safety/starting-watermark.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { explainsSignatures, precedesProof } from '../admission/own-signer.ts';
import {
  adviseUnconfirmed,
  requireSilentHolder,
  type ChainNotSeenOption,
} from '../admission/silence.ts';
import { readArbiter } from '../arbiter-lanes.ts';
import { nodeLabel, type Context } from '../context.ts';
import { observeValidator } from '../validator-state.ts';

/** An attestation may be false, and a signer outside Baton reports nothing. */
export const requireNoLaterSignature = async (
  context: Context,
  config: ValidatorConfig,
  lease: Lease | undefined,
  options: ChainNotSeenOption,
): Promise<void> => {
  const proof = lease && isEnded(lease) ? lease.evidence : undefined;
  if (proof && proof.kind !== 'attested' && (await precedesProof(context, config, proof))) return;
  // The arbiter is closed by now, so signatures up to its watermark are the members' last ones.
  if (config.custody === 'gate' && (await explainsSignatures(context, config))) return;
  const holder = lease ? nodeLabel(config, lease.holder) : 'a member';
  await requireSilentHolder(context, config, {
    signer: holder,
    ifSigning: {
      problem: `${config.id} is still signing, so the file would miss its later signatures`,
      fix: `Stop whatever signs with the key, on ${holder} or elsewhere. Then run this again.`,
    },
    ifUnconfirmed: proof ? null : adviseUnconfirmed(options),
  });
};

/** @throws BatonError StillInUse while the arbiter may allow another signature. */
const readLastDuty = async (context: Context, config: ValidatorConfig): Promise<Watermark> => {
  const arbiter = await readArbiter(context, config);
  if (arbiter?.phase === 'closed') return arbiter.watermark;
  const { id } = config;
  const undo = (await context.records.past.retirement(id)) ? `baton undo ${id}, then ` : '';
  const forOneKey = hasKeySet(config)
    ? 'For a key that has left the set, use baton export-state --key. '
    : '';
  throw new BatonError('StillInUse', `the arbiter of ${id} is not closed`, {
    fix: `${forOneKey}To leave Baton, first read docs/advanced.md#leave-active-active. Then end all signing for good with: ${undo}baton gate close ${id}`,
  });
};

export const readHead = (context: Context, config: ValidatorConfig): Promise<number | null> =>
  context.chains.getHead(config, context.clock.timeout(getQueryMs(config)));

interface ChainView {
  readonly lease: Lease;
  readonly head: number | null;
  readonly reports: readonly (NodeReport | undefined)[];
}

/** @throws BatonError WatermarkUnknown. */
export const requireEstimate = (
  config: ValidatorConfig,
  { lease, head, reports }: ChainView,
): Watermark => {
  const nodes = {
    heights: reports.map((report) => report?.height),
    maxLag: config.policy.maxLag,
  };
  const { watermark } = chooseStartingWatermark({
    before: lease.watermark ?? null,
    duty: getChain(config).duty(config.chain),
    head,
    margin: config.policy.watermarkMargin,
    nodes,
  });
  if (!watermark) {
    throw new BatonError(
      'WatermarkUnknown',
      `${config.id}: too few vantages show the head of the chain`,
      {
        field: 'vantages',
        fix: 'Check the vantage URLs, then run it again.',
      },
    );
  }
  return watermark;
};

/**
 * An upper bound on what may have been signed: the head plus a margin, and never below the lease's
 * watermark. The lease must have ended. An active-active validator has no lease, and its closed arbiter knows the last duty.
 * @throws BatonError HolderSigns while the holder's gate is open or the key signs, because later
 * signatures would be missing.
 */
export const readFinalWatermark = async (
  context: Context,
  config: ValidatorConfig,
  requireSilence: (lease?: Lease) => Promise<void>,
): Promise<Watermark> => {
  if (config.custody === 'gate') {
    const lastDuty = await readLastDuty(context, config);
    await requireSilence();
    return lastDuty;
  }
  const { lease, reports, silent } = await observeValidator(context, config);
  if (!lease) {
    throw new BatonError('LeaseMissing', `${config.id} is not enrolled`, {
      fix: `baton status ${config.id}`,
    });
  }
  const report = reports[lease.holder];
  if (report?.signing === true && !silent.includes(lease.holder)) {
    throw new BatonError(
      'HolderSigns',
      `${nodeLabel(config, lease.holder)} is still signing, so the file would miss its later signatures`,
      { fix: 'Its guard stops once it reads the ended lease. Run this again, or power it off.' },
    );
  }
  let head = await readHead(context, config);
  if (head !== null) {
    await requireSilence(lease);
    // The key may have signed during the check.
    head = await readHead(context, config);
  }
  return requireEstimate(config, {
    lease,
    head,
    reports: config.nodes.map(({ id }) => reports[id]),
  });
};
