import type { NodeId, Term, ValidatorId } from './ids.ts';
import type { Lease } from './lease.ts';
import type { Proof } from './proofs.ts';
import type { NodeReport } from './report.ts';

/** What is said of a machine's power, and which of these words prove that it is off. */

/** The system behind a management controller. */
interface RedfishSystem {
  readonly kind: 'redfish';
  readonly uuid: string;
  readonly system: string;
}

/** As much of a node's `power` setting as a proof depends on. */
type PowerSource = { readonly kind: 'ec2' | 'webhook' } | RedfishSystem;

/** What a switch is asked, and what its answer must therefore be about. */
export interface PowerAsk<P extends PowerSource = PowerSource> {
  readonly validator: ValidatorId;
  readonly node: NodeId;
  readonly term: Term;
  readonly power: P;
}

/** Whom an answer of a webhook is about. */
export interface PowerSubject {
  readonly validator: string;
  readonly node: string;
  readonly term: number;
  /** Made for one question and for no other. */
  readonly nonce: string;
}

/** What EC2 shows of an instance. Its view may be some time old. */
export interface Ec2Shown {
  /** EC2's own word, or `unknown`. */
  readonly state: string;
  /** It was launched so that it can be hibernated. */
  readonly hibernates: boolean;
  /** Code of the reason for its last change of state; empty when EC2 gives none. */
  readonly reason: string;
  readonly spot: boolean;
}

/**
 * What was said of a machine's power, with everything that binds it to this machine and this
 * question.
 */
export type PowerSaid =
  | { readonly kind: 'unknown'; readonly reason: string }
  | {
      readonly kind: 'ec2';
      readonly node: NodeId;
      readonly shown: Ec2Shown;
      /** The state in EC2's own answer to an order of this term; null when it refused the order. */
      readonly answered: string | null;
    }
  | {
      readonly kind: 'redfish';
      readonly node: NodeId;
      readonly host: string;
      readonly system: string;
      readonly uuid: string;
      readonly state: string;
      /** It said something else than `Off` since this term was taken. */
      readonly wasOn: boolean;
      /** The power of the chassis that is this system's own; null when none tells it. */
      readonly chassis: string | null;
    }
  | {
      readonly kind: 'webhook';
      readonly host: string;
      readonly asked: PowerSubject;
      /** As the signed answer says it. */
      readonly answered: PowerSubject & { readonly state: string };
      /** It said something else than `off` since this term was taken. */
      readonly wasOn: boolean;
    };

/** Only these words say that the power is off; every other one, known or not, does not. */
export const offWords = { redfish: 'Off', webhook: 'off' } as const;

const none = (reason: string): Proof => ({ outcome: 'none', reason });

const names = { ec2: 'EC2', redfish: 'Redfish', webhook: 'the webhook' } as const;

/** An order that EC2 itself carried out on a running instance leaves this reason. */
const orderedReason = 'Client.UserInitiatedShutdown';

/**
 * Why the memory of a stopped instance may have been kept, and with it the key; null when it is
 * gone.
 */
export const whyMemoryKept = ({ hibernates, reason, spot }: Ec2Shown): string | null => {
  if (hibernates) return 'it is set up to hibernate, and its memory may have been kept';
  if (/hibernat/i.test(reason)) return `it was hibernated (${reason}), and its memory was kept`;
  // EC2 may hibernate a Spot instance that it interrupts, and starts it again by itself.
  if (spot && reason !== orderedReason) {
    return `EC2 interrupted this Spot instance by itself (${reason || 'no reason given'}): its memory may have been kept`;
  }
  return null;
};

type SaidBy<K extends PowerSaid['kind']> = Extract<PowerSaid, { kind: K }>;

interface PowerShown {
  readonly node: string;
  readonly state: string;
  readonly by: string;
  readonly how: string;
}

/**
 * What EC2 shows may be of a time before the term, so `stopped` counts only when EC2 says the same
 * in its answer to the order. Nothing starts an instance that is terminated: that word is never out
 * of date.
 */
const shownByEc2 = ({ node, shown, answered }: SaidBy<'ec2'>): PowerShown | string => {
  const { state } = shown;
  const told = { node, state, by: 'EC2', how: `EC2 shows the instance as ${state}.` };
  if (state === 'terminated') return told;
  if (state !== 'stopped') return `EC2 says ${state}; only stopped and terminated count`;
  const kept = whyMemoryKept(shown);
  if (kept !== null) return `EC2 shows the instance as stopped, but ${kept}`;
  if (answered === null) {
    return 'EC2 shows the instance as stopped, but refused the order to stop it';
  }
  if (answered !== 'stopped') {
    return `EC2 shows the instance as stopped, but answered the order with ${answered}`;
  }
  return {
    ...told,
    how: 'EC2 shows the instance as stopped, and answered the order to stop it with the same word.',
  };
};

/** What is shown of exactly the machine that was asked about, or why nothing is. */
const shownBy = (ask: PowerAsk, said: SaidBy<'redfish' | 'webhook'>): PowerShown | string => {
  if (said.kind === 'redfish') {
    const { uuid, system } = ask.power as RedfishSystem;
    if (said.uuid !== uuid) return `the system behind ${said.host} has another UUID than ${uuid}`;
    if (said.system !== system) return `the answer is of system ${said.system}, not of ${system}`;
    return {
      ...said,
      by: `Redfish ${said.host}`,
      how: `Redfish shows system ${system} (UUID ${uuid}) as ${said.state}.`,
    };
  }
  const { asked, answered, host } = said;
  if (answered.nonce !== asked.nonce) return 'the answer is to another question';
  if (
    answered.validator !== ask.validator ||
    answered.term !== ask.term ||
    answered.node !== ask.node
  ) {
    return 'the answer is of another validator, node or term';
  }
  return {
    node: answered.node,
    state: answered.state,
    by: `webhook ${host}`,
    how: `The signed answer of ${host} says that the power is ${answered.state}.`,
  };
};

/**
 * Why a machine may still run although its controller has said "off" throughout this term, or null.
 * A confused controller says just that. So the chassis must be off too, and the guard must not have
 * reported since the term was taken.
 */
const whyPerhapsOn = (
  lease: Lease,
  said: SaidBy<'redfish' | 'webhook'>,
  report: NodeReport | undefined,
): string | null => {
  if (said.wasOn) return null;
  const early = `${names[said.kind]} said ${offWords[said.kind]} before the power was cut`;
  if (said.kind === 'redfish' && said.chassis !== offWords.redfish) {
    return `${early}, and its chassis is ${said.chassis ?? 'not known to be off'}`;
  }
  if (report?.validator !== lease.validator || report.node !== lease.holder) {
    return `${early}, and no report of its guard can be read`;
  }
  return report.floor >= lease.term
    ? `${early}, and its guard has reported since this term was taken`
    : null;
};

/**
 * Whoever can cut the power of the recorded active says that it is off, asked after the term was
 * taken. A machine that was off once in this term, and did not keep its memory, has lost its key:
 * whoever starts it again, what runs on it since has to read the lease first.
 * @param of.ordered whether an order of this term to cut the power was taken before the state was
 * asked for: what a controller remembers of a time before that is no proof.
 * @param of.report the recorded active's own item, read after the term was taken.
 */
export const proofOfPower = (
  lease: Lease,
  of: {
    ask: PowerAsk;
    ordered: boolean;
    said: PowerSaid;
    atMs: number;
    report?: NodeReport | undefined;
  },
): Proof => {
  const { ask, said } = of;
  if (lease.phase !== 'FENCING') return none(`the lease is ${lease.phase}, not FENCING`);
  if (ask.node !== lease.holder || ask.validator !== lease.validator || ask.term !== lease.term) {
    return none(
      `${ask.node} was asked about, not the recorded active ${lease.holder} in this term`,
    );
  }
  if (!of.ordered) return none('no order of this term to cut its power was taken yet');
  if (said.kind === 'unknown') return none(said.reason);
  if (said.kind !== ask.power.kind) {
    return none(`${names[said.kind]} answered, not ${names[ask.power.kind]}`);
  }
  const shown = said.kind === 'ec2' ? shownByEc2(said) : shownBy(ask, said);
  if (typeof shown === 'string') return none(shown);
  if (shown.node !== lease.holder) {
    return none(`the state is of ${shown.node}, not of the recorded active ${lease.holder}`);
  }
  if (said.kind !== 'ec2') {
    if (shown.state !== offWords[said.kind]) {
      return none(`${names[said.kind]} says ${shown.state}; only ${offWords[said.kind]} counts`);
    }
    const perhapsOn = whyPerhapsOn(lease, said, of.report);
    if (perhapsOn !== null) return none(perhapsOn);
  }
  return {
    outcome: 'proof',
    evidence: {
      kind: 'powered-off',
      node: lease.holder,
      term: lease.term,
      by: shown.by,
      atMs: of.atMs,
      how: shown.how,
    },
  };
};
