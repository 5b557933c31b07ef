import { withRetries } from '../../../adapters/aws/poll.ts';
import type { Retirement } from '../../../adapters/aws/stores/past-configs.ts';
import {
  describeFacts,
  failedFenceAdvice,
  formatFenceCommand,
  stoppedClientWarning,
} from '../../../core/approvals/attestation.ts';
import { acknowledgesChainNotSeen, chainNotSeenPhrase } from '../../../core/approvals/statement.ts';
import { nodeLabel, type ValidatorConfig } from '../../../core/config/config.ts';
import { BatonError } from '../../../core/errors.ts';
import { getPrincipalName } from '../../../core/safety/approval.ts';
import type { Evidence, EvidenceKind } from '../../../core/safety/evidence.ts';
import { attemptId, type AttemptId } from '../../../core/safety/ids.ts';
import {
  end,
  endClaim,
  isEnded,
  recordProof,
  takeTerm,
  type Lease,
} from '../../../core/safety/lease.ts';
import {
  acceptsEvidence,
  markSelfAttested,
  proveLapsed,
  proveRelinquished,
  type Proof,
} from '../../../core/safety/proofs.ts';
import type { NodeReport } from '../../../core/safety/report.ts';
import { checkLapseAllowed } from '../../../core/safety/table-identity.ts';
import { durationMs, elapsedMs } from '../../../core/safety/time.ts';
import { lapseMs } from '../../../core/safety/timing.ts';
import { logVotes } from '../../../functions/queries/recorded-votes.ts';
import { findSigningStandby } from '../../../functions/queries/signing-standby.ts';
import { requireSameTable } from '../../../functions/queries/table-identity.ts';
import { randomHex } from '../../../adapters/os/clock.ts';
import { getLogCommand } from '../../../core/guard/installed-facts.ts';
import { requireSilentHolder } from '../admission/silence.ts';
import type { Context } from '../context.ts';
import { mayActAlone } from '../single-operator.ts';

/**
 * Ends the lease of a retired validator: takes a term, as a failover does, and records a proof that
 * the holder is fenced. The lease then stays FENCED, so no guard signs, also after a reboot.
 */

const pollMs = durationMs(500);
const requestMs = durationMs(10_000);
/** Time for a guard to stop its validator, beyond the time that it may take to read the lease. */
const stopMs = 30_000;

export interface EndOptions {
  /** Runs the fence command on the holder, which only an administrator may do. */
  readonly stop?: ((lease: Lease) => Promise<Proof>) | undefined;
  /** What an operator did to the machine. */
  readonly statement?: string | undefined;
}

/** The policy accepts no proof from the guard, as on Polkadot, so only the fence command gives one. */
export const needsFenceCommand = ({ custody, policy }: ValidatorConfig): boolean =>
  custody === 'release' &&
  acceptsEvidence(policy, 'stopped') &&
  !acceptsEvidence(policy, 'relinquished');

const newAttempt = (): AttemptId => attemptId.parse(`${endClaim}/${randomHex(8)}`);

/** A holder that an execution has fenced needs no new proof. */
const takeLastTerm = async (
  context: Context,
  config: ValidatorConfig,
  lease: Lease,
): Promise<Lease> => {
  const signal = context.clock.timeout(requestMs);
  const reports = await requireSameTable(context, { config, lease, relinquishes: true }, signal);
  if (lease.claim === endClaim && lease.phase === 'FENCING') return lease;
  await logVotes(context, { lease, reports }, signal);
  const attempt = newAttempt();
  return context.lease.mustWrite(
    lease.phase === 'FENCED'
      ? end(lease, { attempt })
      : takeTerm(lease, { claim: endClaim, candidate: lease.holder, attempt, reports }),
  );
};

const proveLapse = async (
  { records, tableCheck, clock }: Context,
  { timing }: ValidatorConfig,
  lease: Lease,
  waitedMs: number,
): Promise<Proof> => {
  const report = await records.readPlaced(lease.validator, lease.holder);
  const proof = proveLapsed(lease, report, { waitedMs, timing, atMs: clock.epochMs() });
  if (proof.outcome !== 'proof') return proof;
  const reason = checkLapseAllowed(report, await tableCheck.identity(clock.timeout(requestMs)));
  return reason === null ? proof : { outcome: 'none', reason };
};

interface EvidenceSearch {
  readonly evidence?: Evidence;
  /** Why each accepted kind of evidence gave no proof. */
  readonly reasons: readonly string[];
  /** The holder's report, if its guard wrote one while we waited. */
  readonly liveReport?: NodeReport | undefined;
}

const seekEvidence = async (
  context: Context,
  config: ValidatorConfig,
  lease: Lease,
  { stop }: EndOptions,
): Promise<EvidenceSearch> => {
  const { records, clock } = context;
  const startedMs = clock.monotonicMs();
  const first = await records.readReport(lease.validator, lease.holder);
  const leaseMs = durationMs(Math.max(first?.leaseMs ?? 0, config.timing.leaseMs));
  const polls = Math.ceil((lapseMs(leaseMs, config.timing) + stopMs) / pollMs);
  let report = first;
  let reasons: string[] = [];
  for (let poll = 0; poll <= polls; poll += 1) {
    const waitedMs = elapsedMs(startedMs, clock.monotonicMs());
    const seekers: Partial<Record<EvidenceKind, () => Promise<Proof>>> = {
      relinquished: async () => proveRelinquished(lease, report, { atMs: clock.epochMs() }),
      lapsed: () => withRetries(context, () => proveLapse(context, config, lease, waitedMs)),
      // As in a failover, the guard is asked first.
      ...(stop && waitedMs >= config.timing.softFenceMs ? { stopped: () => stop(lease) } : {}),
    };
    reasons = [];
    for (const [kind, seek] of Object.entries(seekers)) {
      if (!acceptsEvidence(config.policy, kind as EvidenceKind)) continue;
      const proof = await seek();
      if (proof.outcome === 'proof') return { evidence: proof.evidence, reasons: [] };
      reasons.push(`${kind}: ${proof.reason}`);
    }
    await clock.sleep(pollMs);
    report = await withRetries(context, () => records.readReport(lease.validator, lease.holder));
  }
  return { reasons, liveReport: report?.sequence === first?.sequence ? undefined : report };
};

/** Returns who attests, and how. That is a second operator, unless the stack has SingleOperator. */
const requireAttester = async (
  context: Context,
  retired: Retirement,
  statement: string,
): Promise<{ readonly by: string; readonly how: string }> => {
  const by = await context.whoAmI();
  if (getPrincipalName(by) !== getPrincipalName(retired.by)) return { by, how: statement };
  if (await mayActAlone(context, retired.config)) return { by, how: markSelfAttested(statement) };
  throw new BatonError(
    'ApproverNotAllowed',
    `you retired ${retired.config.id}, so the statement must come from a second person`,
    { field: '--attest', fix: 'Ask another custodian to run the same command.' },
  );
};

const adviseLiveGuard = (config: ValidatorConfig, fenceCommand: string): string => {
  const { id, policy } = config;
  if (acceptsEvidence(policy, 'relinquished')) {
    return `Its guard still reports. See why it gives no proof, then run this again: ${getLogCommand(id)}`;
  }
  const attestation = `run this on the node, and attest that with baton retire ${id} --stop --attest STATEMENT: ${fenceCommand}`;
  return needsFenceCommand(config)
    ? `As an administrator in the stack's folder, run baton retire ${id} --stop. Or ${attestation}`
    : `Its guard's report is no accepted proof, so ${attestation}`;
};

/**
 * Safe to repeat: it continues in the term that it took before.
 * @throws BatonError HolderNotFenced, HolderSigns or ProbeFailed if there is no proof. The lease
 * then stays FENCING.
 */
export const endLease = async (
  context: Context,
  retired: Retirement,
  options: EndOptions = {},
): Promise<Lease> => {
  const { config } = retired;
  const { id } = config;
  const found = await context.lease.read(id);
  // Checked after reading the lease, so that a validator that was restored while the operator read
  // the prompt keeps signing.
  if ((await context.records.past.retirement(id))?.atMs !== retired.atMs) {
    throw new BatonError('PlanChanged', `somebody changed ${id} in the meantime`, {
      fix: `baton status ${id}`,
    });
  }
  if (!found) {
    throw new BatonError('LeaseMissing', `the enrolment of ${id} was never finished`, {
      fix: `baton undo ${id}, then finish it: baton apply validators.yaml`,
    });
  }
  if (isEnded(found)) return found;
  const { statement } = options;
  const attestation =
    statement === undefined ? null : await requireAttester(context, retired, statement);
  const holder = nodeLabel(config, found.holder);
  context.output.progress(
    `Ending the lease of ${id}: waiting for proof that ${holder} has stopped.`,
  );
  const lease = await takeLastTerm(context, config, found);
  if (isEnded(lease)) return lease;

  const result = await seekEvidence(context, config, lease, options);
  const record = (evidence: Evidence): Promise<Lease> =>
    context.lease.mustWrite(recordProof(lease, { evidence, attempt: newAttempt() }));
  if (result.evidence) return record(result.evidence);

  const reasons =
    result.reasons.join('; ') || 'policy.evidence accepts no proof that this command can get';
  const problem = `there is no proof that ${holder} has stopped signing for ${id} (${reasons})`;
  const message = `${problem}. Its guard will not open again.`;
  const { holder: node, term } = lease;
  const fenceCommand = formatFenceCommand({ validator: id, node, term });
  // A guard that still reports contradicts the statement that its machine is gone.
  if (result.liveReport) {
    throw new BatonError(result.liveReport.signing ? 'HolderSigns' : 'HolderNotFenced', message, {
      fix: adviseLiveGuard(config, fenceCommand),
    });
  }
  context.output.progress(
    `An attestation states that ${describeFacts(holder)}. ${stoppedClientWarning} ${failedFenceAdvice}`,
  );
  context.output.progress(`Fence command: ${fenceCommand}`);
  if (!(await findSigningStandby(context, config, lease, context.clock.timeout(requestMs)))) {
    await requireSilentHolder(context, config, {
      signer: holder,
      ifSigning: {
        problem,
        fix: `Let its guard reach AWS, power it off or run the fence command on it, and stop anything else that has the key. Then: baton retire ${id} --stop`,
      },
      ifUnconfirmed:
        statement === undefined || acknowledgesChainNotSeen(statement)
          ? null
          : `Only if you have checked yourself that ${describeFacts('the node')}, add the words "${chainNotSeenPhrase}" to the statement.`,
    });
  }
  if (attestation) {
    return record({ kind: 'attested', node, term, atMs: context.clock.epochMs(), ...attestation });
  }
  const attester = (await mayActAlone(context, config)) ? 'run' : 'a second custodian runs';
  const canRelinquish = acceptsEvidence(config.policy, 'relinquished');
  const first = canRelinquish ? 'Start its guard, and run this again. Or make' : 'Make';
  throw new BatonError('HolderNotFenced', message, {
    fix: `${first} sure that ${describeFacts('it')}. Then ${attester}: baton retire ${id} --stop --attest STATEMENT`,
  });
};
