import { predictLapse } from '../../core/failover/readiness/lapse-outlook.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import {
  acceptsEvidence,
  proveAttested,
  proveLapsed,
  proveRelinquished,
  type Proof,
} from '../../core/safety/proofs.ts';
import { reportsDistress } from '../../core/compat/legacy-text.ts';
import { checkLapseAllowed } from '../../core/safety/table-identity.ts';
import { timing } from '../../core/safety/timing.ts';
import { isSameReport } from '../../core/watch/holder-health.ts';
import { seekPowerOff } from './cut-power.ts';
import { readSentCommands, stopByCommand } from './fence-command.ts';
import { noProof, type ProofSearch } from './proof-search.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';
import { getChain } from '../../chains/registries/chains.ts';

/**
 * Checks every kind of evidence that the policy accepts, in parallel. An error in one kind never
 * stops the others and is never a proof.
 */

const defaults = timing.parse({});

/**
 * The command stops the client, which then loses its record of the term and may need minutes to
 * start. So a guard that takes the key from a running client gets the time that it may need for that.
 */
const getGraceMs = ({ config }: ProofSearch): number => {
  const { softFenceMs, stopMs, readTimeoutMs, powerOffAfterMs } = config.timing;
  const chain = getChain(config);
  const keepsRunning = !chain.guardSigns(config.chain) && chain.runsOnlyWithKey !== true;
  if (!keepsRunning || !acceptsEvidence(config.policy, 'relinquished')) return softFenceMs;
  // The command in turn must have time before the power is cut.
  return Math.max(softFenceMs, Math.min(stopMs + readTimeoutMs, powerOffAfterMs / 2));
};

/**
 * The guard gets some time to relinquish. That is skipped if its report has not moved since
 * Watch woke it, unless the operator configured a longer delay than the default.
 */
const waitsForGuard = (search: ProofSearch): boolean => {
  const { softFenceMs } = search.config.timing;
  const isSkipped =
    isSameReport(search.report, search.pass.silence) && softFenceMs <= defaults.softFenceMs;
  return !isSkipped && search.waitedMs < getGraceMs(search);
};

const seekStop = async (search: ProofSearch): Promise<Proof> => {
  if (waitsForGuard(search)) return noProof('the guard gets the first chance to stop it');
  search.pass.commands ??= await readSentCommands(search);
  const { isEnding } = search.pass.progress;
  return stopByCommand({ ...search, isEnding }, search.pass.commands);
};

/**
 * The candidate's report is read only when needed, and only after the term was taken. An unreadable
 * report counts as missing.
 */
const seekLapse = async ({
  deps,
  config,
  lease,
  report,
  waitedMs,
  pass,
  signal,
}: ProofSearch): Promise<Proof> => {
  const readCandidateReport = () =>
    deps.records
      .readReport(lease.validator, lease.candidate, signal)
      .catch(logAndReturn("Reading the candidate's report", undefined));
  const candidate = report?.asks === undefined ? undefined : await readCandidateReport();
  if (report && (candidate || !report.asks)) {
    const reports = { [lease.candidate]: candidate, [lease.holder]: report };
    const lapse = predictLapse({ config, lease, reports }, lease.candidate);
    if (lapse.isExpected) pass.progress.lapseDueMs = lapse.waitMs;
    else delete pass.progress.lapseDueMs;
  }
  const proof = proveLapsed(lease, report, {
    waitedMs,
    timing: config.timing,
    atMs: deps.clock.epochMs(),
    candidate,
  });
  if (proof.outcome !== 'proof') return proof;
  const [holderReport, table] = await Promise.all([
    deps.records.readPlaced(lease.validator, lease.holder, signal),
    deps.tableCheck.identity(signal),
  ]);
  const wrongTableReason = checkLapseAllowed(holderReport, table);
  return wrongTableReason === null ? proof : noProof(wrongTableReason);
};

const seekers: Record<EvidenceKind, (search: ProofSearch) => Promise<Proof>> = {
  relinquished: async ({ deps, lease, report }) =>
    proveRelinquished(lease, report, { atMs: deps.clock.epochMs() }),
  stopped: seekStop,
  'powered-off': seekPowerOff,
  lapsed: seekLapse,
  attested: async ({ deps, lease, attestation }) =>
    proveAttested(lease, attestation, {
      atMs: deps.clock.epochMs(),
      singleOperator: deps.singleOperator,
    }),
};

/** Waits for every kind of evidence. Returns the first proof, or all the reasons combined. */
const waitForAll = async (
  searches: readonly { kind: EvidenceKind; proof: Promise<Proof> }[],
): Promise<Proof> => {
  const proofs = await Promise.all(
    searches.map(async ({ kind, proof }) => [kind, await proof] as const),
  );
  const result = proofs.find(([, { outcome }]) => outcome === 'proof');
  return (
    result?.[1] ??
    noProof(
      proofs.map(([kind, proof]) => `${kind}: ${(proof as { reason: string }).reason}`).join('; '),
    )
  );
};

/**
 * The keys are deleted, and the guard waits for its restarted client to confirm that. Force would lose
 * the client's export, which costs more than the wait.
 */
const isVerifyingStop = ({ config, lease, report, waitedMs }: ProofSearch): boolean =>
  report !== undefined &&
  report.floor >= lease.term &&
  reportsDistress(report, 'VerifyingStop') &&
  acceptsEvidence(config.policy, 'relinquished') &&
  waitedMs < config.timing.fenceDeadlineMs / 2;

/** Seeks one kind of evidence. An error is a reason, never a proof. */
const seekEvidence = async (kind: EvidenceKind, search: ProofSearch): Promise<Proof> => {
  const isForce = kind === 'stopped' || kind === 'powered-off';
  if (isForce && search.pass.progress.cutMs === undefined && isVerifyingStop(search)) {
    return noProof('its guard is verifying that the client has stopped');
  }
  try {
    return await seekers[kind](search);
  } catch (error) {
    return noProof((error as Error).message);
  }
};

/**
 * Returns the first accepted proof, or the reason why each kind has none. If several proofs are
 * available immediately, the policy's order decides. A slow service does not delay another kind's
 * proof.
 */
export const seekProof = async (
  search: ProofSearch,
  kinds: readonly EvidenceKind[],
): Promise<Proof> => {
  const controller = new AbortController();
  const cancellable = { ...search, signal: AbortSignal.any([search.signal, controller.signal]) };
  const acceptedKinds = kinds.filter((kind) => acceptsEvidence(search.config.policy, kind));
  const searches = acceptedKinds.map((kind) => ({ kind, proof: seekEvidence(kind, cancellable) }));
  const allResults = waitForAll(searches);
  const earlyProofs = searches.map(async ({ proof }) => {
    const result = await proof;
    return result.outcome === 'proof' ? result : allResults;
  });
  try {
    return await Promise.race([...earlyProofs, allResults]);
  } finally {
    // Lambda freezes pending requests and resumes them later, which could send a fence order during
    // a later term.
    controller.abort();
  }
};
