import type { NodeId, Term, ValidatorId } from './ids.ts';
import type { Lease } from './lease.ts';
import type { Proof } from './proofs.ts';
import type { NodeReport } from './report.ts';

/** Evidence `powered-off`: which readings of a machine's power state prove that it is off. */

/** The system behind a management controller (BMC). */
interface RedfishSystem {
  readonly kind: 'redfish';
  readonly uuid: string;
  readonly system: string;
}

/** The part of a node's `power` setting that the proof depends on. */
type PowerSource =
  { readonly kind: 'ec2' | 'webhook' | 'ovh' | 'latitude' | 'hetzner-robot' } | RedfishSystem;

/** A guard on the machine, as it was read before the power was seen on. */
export interface CutGuard {
  readonly validator: ValidatorId;
  readonly node: NodeId;
  /** Set if its node was being fenced in this term. */
  readonly term?: Term | undefined;
  readonly writer?: string | undefined;
}

/** One read of a rented server's state. provider-proof.ts says when it counts. */
export interface ProviderReading {
  readonly kind: 'provider';
  readonly server: string;
  /** Validators on one machine share a read. */
  readonly id: string;
  readonly state: 'on' | 'off';
  /** The guards of the power-off order that was recorded before this read. */
  readonly guards: readonly CutGuard[];
}

/** A request to a power controller. The reading must be about exactly this node and term. */
export interface PowerRequest<P extends PowerSource = PowerSource> {
  readonly validator: ValidatorId;
  readonly node: NodeId;
  readonly term: Term;
  readonly power: P;
  /** For a provider's switch: whom the cut is to count for. */
  readonly guards?: readonly CutGuard[];
}

/**
 * A term that had already been taken when an accepted power-off order was sent. Its sender read that
 * term in FENCING first, so the order counts for it, whichever validator of the machine sent it.
 */
export interface OrderedTerm extends Omit<PowerRequest, 'power' | 'guards'> {
  /** True if the sender saw the power on after it had read the term. */
  readonly wasOn: boolean;
}

export const findOrderedTerm = (
  terms: readonly OrderedTerm[],
  { validator, node, term }: Omit<PowerRequest, 'power'>,
): OrderedTerm | undefined =>
  terms.find(
    (entry) => entry.validator === validator && entry.node === node && entry.term === term,
  );

/** What a webhook's request or response is about. */
export interface PowerSubject {
  readonly validator: string;
  readonly node: string;
  readonly term: number;
  /** Unique to one request. */
  readonly nonce: string;
}

/** An instance as EC2 describes it. EC2 is eventually consistent, so this may be stale. */
export interface Ec2InstanceState {
  /** EC2's state name, or `unknown`. */
  readonly state: string;
  /** True if the instance was launched with hibernation enabled. */
  readonly hibernates: boolean;
  /** The reason code of the last state change, or empty if EC2 gives none. */
  readonly reason: string;
  readonly spot: boolean;
}

/**
 * A reading of a machine's power state, with everything that binds it to one machine and one
 * request.
 */
export type PowerReading =
  | { readonly kind: 'unknown'; readonly reason: string }
  | ProviderReading
  | {
      readonly kind: 'ec2';
      readonly node: NodeId;
      readonly instance: Ec2InstanceState;
      /**
       * The state in EC2's response to this term's stop request, or null if EC2 refused the
       * request.
       */
      readonly stopResponse: string | null;
    }
  | {
      readonly kind: 'redfish';
      readonly node: NodeId;
      readonly host: string;
      readonly system: string;
      readonly uuid: string;
      readonly state: string;
      /** True if the controller reported `On` since this term was taken. */
      readonly wasOn: boolean;
      /** The power state of the system's own chassis, or null if unknown. */
      readonly chassis: string | null;
    }
  | {
      readonly kind: 'webhook';
      readonly host: string;
      readonly sent: PowerSubject;
      /** The content of the signed response. */
      readonly received: PowerSubject & { readonly state: string };
      /** True if the webhook reported `on` since this term was taken. */
      readonly wasOn: boolean;
    };

/** Only these states mean that the power is off. Any other state, known or unknown, does not. */
export const offStates = { redfish: 'Off', webhook: 'off' } as const;

/**
 * Only these states mean that the power is on. A controller that has lost track of its machine may
 * report an unknown or transitional state, and then a wrong "off".
 */
export const onStates = { redfish: 'On', webhook: 'on' } as const;

const noProof = (reason: string): Proof => ({ outcome: 'none', reason });

const sourceNames = {
  ec2: 'EC2',
  redfish: 'Redfish',
  webhook: 'the webhook',
  provider: 'a hosting provider',
} as const;

/** The reason code that EC2 sets when it stops a running instance on request. */
export const requestedStopReason = 'Client.UserInitiatedShutdown';

/**
 * Returns why a stopped instance may have kept its memory, and with it the key, or null if the
 * memory is gone.
 */
export const checkMemoryLost = ({ hibernates, reason, spot }: Ec2InstanceState): string | null => {
  if (hibernates) return 'it is set up to hibernate, and its memory may have been kept';
  if (/hibernat/i.test(reason)) return `it was hibernated (${reason}), and its memory was kept`;
  // EC2 may hibernate a Spot instance that it interrupts, and later restart it automatically.
  if (spot && reason !== requestedStopReason) {
    return `EC2 interrupted this Spot instance by itself (${reason || 'no reason given'}): its memory may have been kept`;
  }
  return null;
};

type ReadingFrom<K extends PowerReading['kind']> = Extract<PowerReading, { kind: K }>;

interface ObservedPower {
  readonly node: string;
  readonly state: string;
  readonly by: string;
  readonly how: string;
}

/**
 * EC2's description may predate this term, so `stopped` counts only if the response to the stop
 * request agrees. `terminated` is final, so it cannot be stale. Returns the reason if the reading
 * does not count.
 */
const checkEc2Reading = ({
  node,
  instance,
  stopResponse,
}: ReadingFrom<'ec2'>): ObservedPower | string => {
  const { state } = instance;
  const observed = { node, state, by: 'EC2', how: `EC2 shows the instance as ${state}.` };
  if (state === 'terminated') return observed;
  if (state !== 'stopped') return `EC2 reports ${state}; only stopped and terminated count`;
  const memoryRisk = checkMemoryLost(instance);
  if (memoryRisk !== null) return `EC2 shows the instance as stopped, but ${memoryRisk}`;
  if (stopResponse === null) {
    return 'EC2 shows the instance as stopped, but refused the request to stop it';
  }
  if (stopResponse !== 'stopped') {
    return `EC2 shows the instance as stopped, but its response to the stop request was ${stopResponse}`;
  }
  return {
    ...observed,
    how: 'EC2 shows the instance as stopped, and its response to the stop request confirmed that.',
  };
};

/** Checks that the reading is about the requested machine. Returns the reason if it is not. */
const checkControllerReading = (
  request: PowerRequest,
  reading: ReadingFrom<'redfish' | 'webhook'>,
): ObservedPower | string => {
  if (reading.kind === 'redfish') {
    const { uuid, system } = request.power as RedfishSystem;
    if (reading.uuid !== uuid)
      return `the system behind ${reading.host} does not have the UUID ${uuid}`;
    if (reading.system !== system)
      return `the response is about system ${reading.system}, not about ${system}`;
    return {
      ...reading,
      by: `Redfish ${reading.host}`,
      how: `Redfish shows system ${system} (UUID ${uuid}) as ${reading.state}.`,
    };
  }
  const { sent, received, host } = reading;
  if (received.nonce !== sent.nonce) return 'the response belongs to another request';
  if (
    received.validator !== request.validator ||
    received.term !== request.term ||
    received.node !== request.node
  ) {
    return 'the response is about another validator, node or term';
  }
  return {
    node: received.node,
    state: received.state,
    by: `webhook ${host}`,
    how: `The signed response of ${host} reports that the power is ${received.state}.`,
  };
};

/**
 * Returns why a machine may still be running although its controller reports "off", or null. A
 * controller that never reported "on" in this term may be faulty. The chassis must then be off
 * too, and the guard must not have reported since the term was taken.
 */
const checkAlreadyOff = (
  lease: Lease,
  reading: ReadingFrom<'redfish' | 'webhook'>,
  report: NodeReport | undefined,
): string | null => {
  if (reading.wasOn) return null;
  const alreadyOff = `${sourceNames[reading.kind]} reported ${offStates[reading.kind]} before the power was cut`;
  if (reading.kind === 'redfish' && reading.chassis !== offStates.redfish) {
    return `${alreadyOff}, and its chassis is ${reading.chassis ?? 'not known to be off'}`;
  }
  if (report?.validator !== lease.validator || report.node !== lease.holder) {
    return `${alreadyOff}, and no report of its guard can be read`;
  }
  return report.floor >= lease.term
    ? `${alreadyOff}, and its guard has reported since this term was taken`
    : null;
};

/**
 * Proves that the holder's power was off at some time after the term was taken.
 *
 * A machine that was off and did not keep its memory has lost the key. If it starts again, its
 * guard must read the lease before anything can sign.
 * @param options `ordered` is true if the controller accepted this term's power-off request before
 * the state was read: a state cached from before then is not proof. `report` is the holder's
 * report, read after the term was taken. `orderedTerms` are those of the same switch, read before
 * the state.
 */
export const provePoweredOff = (
  lease: Lease,
  options: {
    request: PowerRequest;
    ordered: boolean;
    orderedTerms?: readonly OrderedTerm[] | undefined;
    reading: PowerReading;
    atMs: number;
    report?: NodeReport | undefined;
  },
): Proof => {
  const { request, reading } = options;
  if (lease.phase !== 'FENCING') return noProof(`the lease is ${lease.phase}, not FENCING`);
  if (
    request.node !== lease.holder ||
    request.validator !== lease.validator ||
    request.term !== lease.term
  ) {
    return noProof(
      `the request was about ${request.node}, not about the holder ${lease.holder} in this term`,
    );
  }
  // Stryker disable next-line ArrayDeclaration: equivalent because an entry without a validator matches no request
  const sharedOrder = findOrderedTerm(options.orderedTerms ?? [], request);
  if (!options.ordered && !sharedOrder) {
    return noProof('no request to cut its power has been accepted in this term yet');
  }
  if (reading.kind === 'unknown') return noProof(reading.reason);
  if (reading.kind !== request.power.kind) {
    return noProof(
      `${sourceNames[reading.kind]} responded, but the switch is ${request.power.kind}`,
    );
  }
  const observed =
    reading.kind === 'ec2' ? checkEc2Reading(reading) : checkControllerReading(request, reading);
  if (typeof observed === 'string') return noProof(observed);
  if (observed.node !== lease.holder) {
    return noProof(
      `the power state is that of ${observed.node}, not of the holder ${lease.holder}`,
    );
  }
  if (reading.kind !== 'ec2') {
    if (observed.state !== offStates[reading.kind]) {
      return noProof(
        `${sourceNames[reading.kind]} says ${observed.state}; only ${offStates[reading.kind]} counts`,
      );
    }
    const wasOn = reading.wasOn || sharedOrder?.wasOn === true;
    const suspicion = checkAlreadyOff(lease, { ...reading, wasOn }, options.report);
    if (suspicion !== null) return noProof(suspicion);
  }
  return {
    outcome: 'proof',
    evidence: {
      kind: 'powered-off',
      node: lease.holder,
      term: lease.term,
      by: observed.by,
      atMs: options.atMs,
      how: observed.how,
    },
  };
};
