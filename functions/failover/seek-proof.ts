import type { ApprovalRecord } from '../../core/safety/approval.ts';
import type { ValidatorConfig } from '../../core/config/config.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { powerOf, type PowerConfig } from '../../core/config/power.ts';
import { proofOfPower } from '../../core/safety/power-proof.ts';
import { accepts, proofOfAttestation, proofOfLapse, proofOfRelinquish, type Proof } from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { whyNoLapse } from '../../core/safety/table-identity.ts';
import type { Deps } from '../frame/deps.ts';
import { readTries, stopByCommand, type Tries } from './fence-command.ts';
import { ec2Switch } from '../../power/ec2.ts';
import type { PowerSwitch } from '../../power/switch.ts';

/** One look at every kind of evidence that the policy accepts, side by side. Trouble with one kind never stops the others and never is proof. */

export type FenceNeeds = 'clock' | 'records' | 'fenceCommand' | 'power' | 'remotePower' | 'tableCheck';

/** What one invocation has done by now. */
export interface Pass {
  /** An order to cut the power was taken: it is given once in a pass, and then only the state is asked for. */
  ordered: boolean;
  /** The commands of this term; read by the first look that needs them. */
  tries?: Tries;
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

const stop = async (look: ProofSearch): Promise<Proof> => {
  if (look.waitedMs < look.config.timing.softFenceMs) return none('the guard is asked first');
  look.pass.tries ??= await readTries(look);
  return stopByCommand(look, look.pass.tries);
};

const powerOff = async ({ deps, config, lease, report, waitedMs, pass, signal }: ProofSearch): Promise<Proof> => {
  const node = config.nodes.find(({ id }) => id === lease.holder);
  const power = node && powerOf(node);
  if (!power) return none('its power cannot be switched');
  if (waitedMs < config.timing.powerOffAfterMs) return none('softer ways are tried first');
  const ask = { validator: lease.validator, node: lease.holder, term: lease.term, power };
  const by = switchOf(deps, power);
  pass.ordered = pass.ordered || (await by.off(ask, signal));
  return proofOfPower(lease, { ask, ordered: pass.ordered, said: await by.state(ask, signal), report, atMs: deps.clock.epochMs() });
};

/** The word of the candidate is read after the term was taken, and only where it is needed. One that cannot be read is none. */
const lapse = async ({ deps, config, lease, report, waitedMs, signal }: ProofSearch): Promise<Proof> => {
  const read = () => deps.records.readReport(lease.validator, lease.candidate, signal).catch(() => undefined);
  const candidate = report?.asks === undefined ? undefined : await read();
  const proof = proofOfLapse(lease, report, { waitedMs, timing: config.timing, atMs: deps.clock.epochMs(), candidate });
  if (proof.outcome !== 'proof') return proof;
  const [placed, table] = await Promise.all([deps.records.readPlaced(lease.validator, lease.holder, signal), deps.tableCheck.identity(signal)]);
  const elsewhere = whyNoLapse(placed, table);
  return elsewhere === null ? proof : none(elsewhere);
};

const seekers: Record<EvidenceKind, (look: ProofSearch) => Promise<Proof>> = {
  relinquished: async ({ deps, lease, report }) => proofOfRelinquish(lease, report, { atMs: deps.clock.epochMs() }),
  stopped: stop,
  'powered-off': powerOff,
  lapsed: lapse,
  attested: async ({ deps, lease, attestation }) => proofOfAttestation(lease, attestation, { atMs: deps.clock.epochMs() }),
};

const chosen = (proofs: readonly (readonly [EvidenceKind, Proof])[]): Proof => {
  const found = proofs.find(([, { outcome }]) => outcome === 'proof');
  return found?.[1] ?? none(proofs.map(([kind, proof]) => `${kind}: ${(proof as { reason: string }).reason}`).join('; '));
};

/**
 * The first accepted proof, or why each kind is none. Of what is known at once the policy's order decides, a relinquish among it; whichever of the others
 * is proof is not held up by one that is slow to answer.
 */
export const seekProof = async (look: ProofSearch, kinds: readonly EvidenceKind[]): Promise<Proof> => {
  const enough = new AbortController();
  const own = { ...look, signal: AbortSignal.any([look.signal, enough.signal]) };
  const wanted = kinds.filter((kind) => accepts(look.config.policy, kind));
  const sought = wanted.map((kind) => ({ kind, proof: seekers[kind](own).catch((error: unknown) => none((error as Error).message)) }));
  const whole = Promise.all(sought.map(async ({ kind, proof }) => [kind, await proof] as const)).then(chosen);
  try {
    return await Promise.race([...sought.map(async ({ proof }) => proof.then((found) => (found.outcome === 'proof' ? found : whole))), whole]);
  } finally {
    // What is under way ends: an order that a frozen function gives later would be one of another time.
    enough.abort();
  }
};

/** What cuts this power. Each kind is asked only about nodes that are configured with it. */
export const switchOf = ({ clock, power, remotePower }: Pick<Deps, 'clock' | 'power' | 'remotePower'>, { kind }: PowerConfig): PowerSwitch =>
  kind === 'ec2' ? ec2Switch(power, clock) : remotePower[kind];
