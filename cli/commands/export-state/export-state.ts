import type { Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import { getChain } from '../../../chains/registry.ts';
import { getStateWriter } from '../../../chains/sign-states.ts';
import { hashJson } from '../../../core/canonical.ts';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { isEnded, type Lease } from '../../../core/safety/lease.ts';
import { durationMs } from '../../../core/safety/time.ts';
import type { Watermark } from '../../../core/safety/watermark.ts';
import { requireConfig } from '../../../functions/queries/validator.ts';
import { listKeys } from '../../operations/admission/keys.ts';
import { readClaims } from '../../operations/admission/owners.ts';
import { precedesProof } from '../../operations/admission/own-signer.ts';
import {
  adviseUnconfirmed,
  requireSilentHolder,
  type ChainNotSeenOption,
} from '../../operations/admission/silence.ts';
import { nodeLabel, type Context, parseValidator } from '../../operations/context.ts';
import type { CommandResult } from '../../io/output.ts';
import { estimateWatermark } from '../../operations/recover/next-step.ts';
import { readAssessState } from '../explain/policy.ts';

const headMs = durationMs(10_000);

/** A holder that is cut off from AWS reports nothing, and neither does a signer outside Baton. */
const requireNoLaterSignature = async (
  context: Context,
  config: ValidatorConfig,
  lease: Lease,
  options: ChainNotSeenOption,
): Promise<void> => {
  const proof = isEnded(lease) ? lease.evidence : undefined;
  if (proof && proof.kind !== 'attested' && (await precedesProof(context, config, proof))) return;
  const holder = nodeLabel(config, lease.holder);
  await requireSilentHolder(context, config, {
    signer: holder,
    ifSigning: {
      problem: `${config.id} is still signing, so the file would miss its later signatures`,
      fix: `Stop whatever signs with the key, on ${holder} or elsewhere. Then run this again.`,
    },
    ifUnconfirmed: proof ? null : adviseUnconfirmed(options),
  });
};

/**
 * An upper bound on what may have been signed: the head plus a margin, and never below the lease's
 * watermark.
 * @throws BatonError HolderSigns while the holder's gate is open or the key signs, because later
 * signatures would be missing.
 */
export const readFinalWatermark = async (
  context: Context,
  config: ValidatorConfig,
  requireSilence: (lease: Lease) => Promise<void>,
): Promise<Watermark> => {
  const { lease, reports, silent } = (
    await readAssessState(context, { config, hash: hashJson(config) })
  ).state;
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
      {
        fix: 'Stop its guard with systemctl stop on that node, which also stops the validator. Then run this again.',
      },
    );
  }
  const readHead = (): Promise<number | null> =>
    context.chains.getHead(config, context.clock.timeout(headMs));
  let head = await readHead();
  if (head !== null) {
    await requireSilence(lease);
    // The key may have signed during the check.
    head = await readHead();
  }
  const nodes = {
    heights: config.nodes.map(({ id }) => reports[id]?.height),
    maxLag: config.policy.maxLag,
  };
  const watermark = estimateWatermark({
    lease,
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

/** The state is meant for another signer, which must not start beside the key's new owner. */
const requireKeyUnmoved = async (
  context: Context,
  { config, carriedTo }: Retirement,
): Promise<void> => {
  const claims = await readClaims(context, listKeys(config));
  const owner =
    carriedTo ?? claims.map(({ claim }) => claim?.validator).find((id) => id && id !== config.id);
  if (owner === undefined) return;
  throw new BatonError(
    'KeyInUse',
    `the key of ${config.id} has gone to ${owner}, so this state would miss its later signatures`,
    { fix: 'End the lease there, and export the state there.' },
  );
};

/**
 * `baton export-state`: prints the final watermark as another signer's state file, for leaving
 * Baton or running a signer beside it.
 */
export const exportState = async (
  context: Context,
  name: string,
  options: ChainNotSeenOption & { readonly format: string },
): Promise<CommandResult<'export-state'>> => {
  const validator = parseValidator(name);
  const retired = await context.records.past.retirement(validator);
  const { config } = retired ?? (await requireConfig(context, validator));
  const formatState = getStateWriter(config, options.format);
  if (retired) await requireKeyUnmoved(context, retired);
  const watermark = await readFinalWatermark(context, config, (lease) =>
    requireNoLaterSignature(context, config, lease, options),
  );
  if (retired && !isEnded(await context.lease.read(validator))) {
    context.output.progress(
      `! The holder of ${validator} signs again when its guard starts. Before you start another signer, end the lease: baton retire ${validator} --stop`,
    );
  }
  const text = formatState(watermark);
  return {
    lines: text.split('\n'),
    json: {
      validator: config.id,
      format: options.format,
      watermark,
      state: JSON.parse(text) as unknown,
    },
  };
};
