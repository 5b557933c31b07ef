import type { ValidatorConfig } from '../../core/config/config.ts';
import { getPowerConfig, type PowerConfig } from '../../core/config/power.ts';
import { type NamedSite, findNodeSite } from '../../core/config/site.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { provePoweredOff } from '../../core/safety/power-proof.ts';
import {
  acceptsEvidence,
  proveAttested,
  proveLapsed,
  proveRelinquished,
  type Proof,
} from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { checkLapseAllowed } from '../../core/safety/table-identity.ts';
import { timing } from '../../core/safety/timing.ts';
import { isSameReport, type ReportRef } from '../../core/watch/holder-health.ts';
import { ec2Switch } from '../../adapters/power/ec2.ts';
import type { PowerSwitch } from '../../adapters/power/switch.ts';
import type { Deps } from '../middleware/deps.ts';
import { readSentCommands, stopByCommand, type SentCommands } from './fence-command.ts';
import { logAndReturn } from '../../adapters/os/failure-log.ts';

/**
 * Checks every kind of evidence that the policy accepts, in parallel. An error in one kind never
 * stops the others and is never a proof.
 */

export type FenceDeps =
  'clock' | 'records' | 'fenceCommand' | 'power' | 'remotePower' | 'tableCheck';

/** The state of one Fence invocation. */
export interface Pass {
  /**
   * The power-off order was accepted. It is sent once per pass; after that only the power state is
   * polled.
   */
  ordered: boolean;
  /** The fence commands of this term, loaded on first use. */
  commands?: SentCommands;
  /** The holder's report that Watch saw unchanged after a wake-up signal. */
  readonly silence?: ReportRef | undefined;
  /** EC2 is still stopping the machine. */
  stopping?: boolean;
}

export interface ProofSearch {
  readonly deps: Pick<Deps, FenceDeps>;
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
  /** A lower bound on the time since TakeTerm was acknowledged. */
  readonly waitedMs: number;
  readonly attestation: ApprovalRecord | undefined;
  readonly pass: Pass;
  readonly signal: AbortSignal;
}

const noProof = (reason: string): Proof => ({ outcome: 'none', reason });

const defaults = timing.parse({});

/**
 * These delays give the guard time to relinquish. They are skipped for a silent guard, which will
 * not relinquish, unless the operator configured a longer delay than the default.
 */
const waitsForGuard = (
  { config, waitedMs, pass, report }: ProofSearch,
  wait: 'softFenceMs' | 'powerOffAfterMs',
): boolean => {
  const isSkipped = isSameReport(report, pass.silence) && config.timing[wait] <= defaults[wait];
  return !isSkipped && waitedMs < config.timing[wait];
};

const seekStop = async (search: ProofSearch): Promise<Proof> => {
  if (waitsForGuard(search, 'softFenceMs')) return noProof('the guard is asked first');
  search.pass.commands ??= await readSentCommands(search);
  return stopByCommand(search, search.pass.commands);
};

const seekPowerOff = async (search: ProofSearch): Promise<Proof> => {
  const { deps, config, lease, report, pass, signal } = search;
  const node = config.nodes.find(({ id }) => id === lease.holder);
  const power = node && getPowerConfig(node);
  if (!power) return noProof('its power cannot be switched');
  if (waitsForGuard(search, 'powerOffAfterMs')) return noProof('gentler fences are tried first');
  const request = { validator: lease.validator, node: lease.holder, term: lease.term, power };
  const powerSwitch = getPowerSwitch(deps, power, findNodeSite(config, lease.holder));
  pass.ordered = pass.ordered || (await powerSwitch.off(request, signal));
  const { ordered } = pass;
  const powerState = await powerSwitch.state(request, signal);
  pass.stopping =
    powerState.kind === 'ec2' &&
    [powerState.instance.state, powerState.stopResponse].includes('stopping');
  return provePoweredOff(lease, {
    request,
    ordered,
    reading: powerState,
    report,
    atMs: deps.clock.epochMs(),
  });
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
  signal,
}: ProofSearch): Promise<Proof> => {
  const readCandidateReport = () =>
    deps.records
      .readReport(lease.validator, lease.candidate, signal)
      .catch(logAndReturn("Reading the candidate's report", undefined));
  const candidate = report?.asks === undefined ? undefined : await readCandidateReport();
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
    proveAttested(lease, attestation, { atMs: deps.clock.epochMs() }),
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

/** Seeks one kind of evidence. An error is a reason, never a proof. */
const seekEvidence = async (kind: EvidenceKind, search: ProofSearch): Promise<Proof> => {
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

/**
 * The switch for a node's power configuration. Each kind of switch is used only for nodes
 * configured with it.
 */
export const getPowerSwitch = (
  { clock, power, remotePower }: Pick<Deps, 'clock' | 'power' | 'remotePower'>,
  { kind }: PowerConfig,
  site?: NamedSite,
): PowerSwitch => (kind === 'ec2' ? ec2Switch(power, clock, site) : remotePower[kind]);
