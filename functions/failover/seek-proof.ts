import type { ValidatorConfig } from '../../core/config/config.ts';
import { powerOf, type PowerConfig } from '../../core/config/power.ts';
import { type NamedSite, siteOf } from '../../core/config/site.ts';
import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { proofOfPower } from '../../core/safety/power-proof.ts';
import {
  accepts,
  proofOfAttestation,
  proofOfLapse,
  proofOfRelinquish,
  type Proof,
} from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { whyNoLapse } from '../../core/safety/table-identity.ts';
import { timing } from '../../core/safety/timing.ts';
import { isSameReport, type ReportName } from '../../core/watch/holder-word.ts';
import { ec2Switch } from '../../adapters/power/ec2.ts';
import type { PowerSwitch } from '../../adapters/power/switch.ts';
import type { Deps } from '../middleware/deps.ts';
import { readTries, stopByCommand, type Tries } from './fence-command.ts';

/**
 * One look at every kind of evidence that the policy accepts, side by side. Trouble with one kind
 * never stops the others and never is proof.
 */

export type FenceNeeds =
  'clock' | 'records' | 'fenceCommand' | 'power' | 'remotePower' | 'tableCheck';

/** What one invocation has done by now. */
export interface Pass {
  /**
   * An order to cut the power was taken: it is given once in a pass, and then only the state is
   * asked for.
   */
  ordered: boolean;
  /** The commands of this term; read by the first look that needs them. */
  tries?: Tries;
  /** The holder's report that the watch saw standing still after a call. */
  readonly silence?: ReportName | undefined;
  /** EC2 is still stopping the machine. */
  stopping?: boolean;
}

export interface ProofSearch {
  readonly deps: Pick<Deps, FenceNeeds>;
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  readonly report: NodeReport | undefined;
  /** Measured time since TakeTerm was acknowledged: a lower bound. */
  readonly waitedMs: number;
  readonly attestation: ApprovalRecord | undefined;
  readonly pass: Pass;
  readonly signal: AbortSignal;
}

const none = (reason: string): Proof => ({ outcome: 'none', reason });

const defaults = timing.parse({});

/**
 * These waits give the guard time to relinquish. A guard that is silent will not, so nobody waits
 * for it. An operator who has set a longer wait than the default gets all of it.
 */
const waitsForGuard = (
  { config, waitedMs, pass, report }: ProofSearch,
  wait: 'softFenceMs' | 'powerOffAfterMs',
): boolean => {
  const isSkipped = isSameReport(report, pass.silence) && config.timing[wait] <= defaults[wait];
  return !isSkipped && waitedMs < config.timing[wait];
};

const stop = async (search: ProofSearch): Promise<Proof> => {
  if (waitsForGuard(search, 'softFenceMs')) return none('the guard is asked first');
  search.pass.tries ??= await readTries(search);
  return stopByCommand(search, search.pass.tries);
};

const powerOff = async (search: ProofSearch): Promise<Proof> => {
  const { deps, config, lease, report, pass, signal } = search;
  const node = config.nodes.find(({ id }) => id === lease.holder);
  const power = node && powerOf(node);
  if (!power) return none('its power cannot be switched');
  if (waitsForGuard(search, 'powerOffAfterMs')) return none('gentler fences are tried first');
  const ask = { validator: lease.validator, node: lease.holder, term: lease.term, power };
  const by = switchOf(deps, power, siteOf(config, lease.holder));
  pass.ordered = pass.ordered || (await by.off(ask, signal));
  const { ordered } = pass;
  const said = await by.state(ask, signal);
  pass.stopping = said.kind === 'ec2' && [said.shown.state, said.answered].includes('stopping');
  return proofOfPower(lease, { ask, ordered, said, report, atMs: deps.clock.epochMs() });
};

/**
 * The word of the candidate is read after the term was taken, and only where it is needed. One that
 * cannot be read is none.
 */
const lapse = async ({
  deps,
  config,
  lease,
  report,
  waitedMs,
  signal,
}: ProofSearch): Promise<Proof> => {
  const read = () =>
    deps.records.readReport(lease.validator, lease.candidate, signal).catch(() => undefined);
  const candidate = report?.asks === undefined ? undefined : await read();
  const proof = proofOfLapse(lease, report, {
    waitedMs,
    timing: config.timing,
    atMs: deps.clock.epochMs(),
    candidate,
  });
  if (proof.outcome !== 'proof') return proof;
  const [placed, table] = await Promise.all([
    deps.records.readPlaced(lease.validator, lease.holder, signal),
    deps.tableCheck.identity(signal),
  ]);
  const elsewhere = whyNoLapse(placed, table);
  return elsewhere === null ? proof : none(elsewhere);
};

const seekers: Record<EvidenceKind, (search: ProofSearch) => Promise<Proof>> = {
  relinquished: async ({ deps, lease, report }) =>
    proofOfRelinquish(lease, report, { atMs: deps.clock.epochMs() }),
  stopped: stop,
  'powered-off': powerOff,
  lapsed: lapse,
  attested: async ({ deps, lease, attestation }) =>
    proofOfAttestation(lease, attestation, { atMs: deps.clock.epochMs() }),
};

/** Waits for every kind: the first proof among them, or all their reasons. */
const whenAllEnded = async (
  sought: readonly { kind: EvidenceKind; proof: Promise<Proof> }[],
): Promise<Proof> => {
  const proofs = await Promise.all(
    sought.map(async ({ kind, proof }) => [kind, await proof] as const),
  );
  const found = proofs.find(([, { outcome }]) => outcome === 'proof');
  return (
    found?.[1] ??
    none(
      proofs.map(([kind, proof]) => `${kind}: ${(proof as { reason: string }).reason}`).join('; '),
    )
  );
};

/** Seeks one kind of evidence. An error is a reason, never a proof. */
const seekOne = async (kind: EvidenceKind, search: ProofSearch): Promise<Proof> => {
  try {
    return await seekers[kind](search);
  } catch (error) {
    return none((error as Error).message);
  }
};

/**
 * The first accepted proof, or why each kind is none. The policy's order decides between proofs
 * that are known at once. A slow service holds up no other proof.
 */
export const seekProof = async (
  search: ProofSearch,
  kinds: readonly EvidenceKind[],
): Promise<Proof> => {
  const enough = new AbortController();
  const own = { ...search, signal: AbortSignal.any([search.signal, enough.signal]) };
  const wanted = kinds.filter((kind) => accepts(search.config.policy, kind));
  const sought = wanted.map((kind) => ({ kind, proof: seekOne(kind, own) }));
  const whole = whenAllEnded(sought);
  const early = sought.map(async ({ proof }) => {
    const found = await proof;
    return found.outcome === 'proof' ? found : whole;
  });
  try {
    return await Promise.race([...early, whole]);
  } finally {
    // Lambda freezes what is still under way, and could send such an order during a later term.
    enough.abort();
  }
};

/** What cuts this power. Each kind is asked only about nodes that are configured with it. */
export const switchOf = (
  { clock, power, remotePower }: Pick<Deps, 'clock' | 'power' | 'remotePower'>,
  { kind }: PowerConfig,
  site?: NamedSite,
): PowerSwitch => (kind === 'ec2' ? ec2Switch(power, clock, site) : remotePower[kind]);
