import { getRecheckDelay } from '../../chains/queries/still-signing.ts';
import { BatonError } from '../../core/errors.ts';
import { describeFacts, stoppedClientWarning } from '../../core/approvals/attestation.ts';
import { acknowledgesChainNotSeen, chainNotSeenPhrase } from '../../core/approvals/statement.ts';
import { parseAttestedNode } from '../../core/compat/legacy-text.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import { durationMs, type DurationMs } from '../../core/safety/time.ts';
import { requireSilent } from '../../core/watch/still-signing.ts';
import { findSigningStandby } from '../queries/signing-standby.ts';
import { probeForSignatures, type EarlierProbes } from '../queries/still-signing.ts';
import { requireConfig } from '../queries/validator.ts';
import type { Deps } from '../middleware/deps.ts';
import { logAndReturn, logFailure } from '../../adapters/os/failure-log.ts';

/**
 * Checks an attestation that a node cannot sign against the chain, whichever channel the
 * attestation came through.
 */

type StoppedDeps = Pick<Deps, 'clock' | 'records' | 'chains' | 'approvals'>;

/** How much of the time budget a probe that has already started may use. */
const singleProbeMs = 2_000;
const baselineTimeoutMs = durationMs(3_000);

const saveProbes = async (
  { approvals }: StoppedDeps,
  { id, validator }: ApprovalRecord,
  { compared, heads }: EarlierProbes,
  signal: AbortSignal,
): Promise<void> => {
  await Promise.all([
    approvals.saveBaselines(id, compared, signal),
    approvals.saveHeads(validator, heads, signal),
  ]);
};

/**
 * Takes the first probe when the attestation is requested, so that a later response needs only one
 * more. If it fails, the response only takes longer.
 */
export const recordBaselineProbe = async (
  deps: StoppedDeps,
  record: ApprovalRecord,
  signal: AbortSignal,
): Promise<void> => {
  try {
    const [{ config }, heads] = await Promise.all([
      requireConfig(deps, record.validator, signal),
      deps.approvals.readHeads(record.validator, signal),
    ]);
    const probes = await probeForSignatures(
      deps,
      { config, heads, forMs: durationMs(0) },
      AbortSignal.any([signal, deps.clock.timeout(baselineTimeoutMs)]),
    );
    await saveProbes(deps, record, probes, signal);
  } catch (error) {
    if (!(error instanceof BatonError)) throw error;
    logFailure('Recording the baseline probe', error);
  }
};

/**
 * @throws BatonError HolderSigns if the chain shows the validator's signatures, or has not yet
 * advanced without them. ProbeFailed if the chain cannot confirm the stop and the statement does
 * not acknowledge that.
 */
export const requireStopped = async (
  deps: StoppedDeps,
  options: {
    readonly record: ApprovalRecord;
    readonly statement: string;
    readonly probeMs: DurationMs;
  },
  signal: AbortSignal,
): Promise<void> => {
  const { record } = options;
  const [{ config }, baseline, heads] = await Promise.all([
    requireConfig(deps, record.validator, signal),
    deps.approvals.readBaselines(record.id, signal),
    deps.approvals.readHeads(record.validator, signal),
  ]);
  const { node: holder, term } = record;
  if (term && (await findSigningStandby(deps, config, { holder, term }, signal))) return;
  const probeSignal = AbortSignal.any([signal, deps.clock.timeout(options.probeMs)]);
  const forMs = durationMs(Math.max(0, options.probeMs - singleProbeMs));
  const { signs, ...probes } = await probeForSignatures(
    deps,
    { config, compared: baseline, heads, forMs },
    probeSignal,
  );
  if (signs.state === 'stopped') return;
  // Without the saved probes, the next attempt only takes longer.
  await saveProbes(deps, record, probes, signal).catch(
    logAndReturn('Storing the probes', undefined),
  );
  const [name = 'the node'] = parseAttestedNode(record);
  const command = `baton attest ${record.validator}`;
  // The saved probes let a later attempt decide, so until then it counts as signing.
  const isEarly = signs.state === 'open';
  const ifSigning = {
    problem: isEarly
      ? `Baton cannot tell yet whether ${name} has stopped`
      : `${record.validator} is still signing, so ${name} may be running`,
    fix: `Make sure that ${describeFacts(name)}. ${stoppedClientWarning} Answer again in ${Math.ceil(getRecheckDelay(config) / 1_000)} s: ${command}`,
  };
  // A vantage that had not responded yet might have shown signatures. Slack leaves no time to wait
  // for it, but the terminal does.
  const ranOutOfTime = probeSignal.aborted && options.probeMs <= singleProbeMs;
  const isVouchedFor = acknowledgesChainNotSeen(options.statement) && !ranOutOfTime;
  const fix = ranOutOfTime
    ? `Slack leaves too little time for this check. Answer at a terminal: ${command}`
    : `Only if you have checked yourself that ${describeFacts(name)}: ${command}, and add the words "${chainNotSeenPhrase}" to your statement or note.`;
  requireSilent(isEarly ? { ...signs, state: 'signs' } : signs, {
    signer: name,
    ifSigning,
    ifUnconfirmed: isVouchedFor ? null : fix,
  });
};
