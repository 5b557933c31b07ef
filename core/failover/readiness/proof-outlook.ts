import { describeFacts } from '../../approvals/attestation.ts';
import { type Policy, type ValidatorConfig, nodeName } from '../../config/config.ts';
import { describeUnconfirmed, findNodePower } from '../../config/power.ts';
import { getPrincipalName } from '../../safety/approval.ts';
import type { EvidenceKind } from '../../safety/evidence.ts';
import type { NodeId } from '../../safety/ids.ts';
import type { Lease } from '../../safety/lease.ts';
import {
  provePoweredOff,
  requestedStopReason,
  type Ec2InstanceState,
} from '../../safety/power-proof.ts';
import { acceptsEvidence, proveRelinquished } from '../../safety/proofs.ts';
import { replaceIdsWithNames } from '../../format.ts';
import type { Observed } from '../../observed.ts';
import { predictLapse, supposeTermTaken } from './lapse-outlook.ts';
import { hasUsableSwitch } from './machine-loss.ts';
import type { ValidatorState } from './validator-state.ts';

/**
 * Predicts which kinds of evidence could prove that the holder cannot sign. A prediction can only keep
 * a move from starting: the Fence state alone accepts proofs.
 */

/**
 * - `expected`: the proof exists, or will come automatically once the term is taken.
 * - `people`: a second operator must attest.
 * - `unknown`: it could not be determined.
 * - `returns`: only if the machine comes back.
 * - `never`: not with this policy and this machine.
 */
export const outlooks = ['expected', 'people', 'unknown', 'returns', 'never'] as const;
export type Outlook = (typeof outlooks)[number];

export interface Prospect {
  readonly kind: EvidenceKind;
  readonly outlook: Outlook;
  readonly sentence: string;
}

export interface InstanceFacts {
  readonly state: string;
  /** The value of its tag `baton`, which lets a fence reach it. */
  readonly tag: string | null;
  /** It was launched with hibernation enabled. */
  readonly hibernates?: boolean;
  readonly spot?: boolean;
  /** The reason code of its last change of state. */
  readonly reason?: string;
}

/** What is known about the ways to fence the holder, beyond its report. */
export interface FenceFacts {
  /** The ping status of its SSM agent. Undefined if SSM does not know the node. */
  readonly agent: Observed<string | undefined>;
  /** Its state in EC2. Undefined if EC2 cannot find it, and null if it is not an EC2 instance. */
  readonly machine: Observed<InstanceFacts | undefined> | null;
  /** The stack's name. It may stop only machines whose tag `baton` has this value. */
  readonly stack: string | null;
  /** Its guard reports that it cannot verify a stop of the validator. */
  readonly hasStopObstacle: boolean;
  /** The results of the latest fence test. They count only where nothing newer was observed. */
  readonly tests: readonly {
    readonly node: string;
    readonly kind: EvidenceKind;
    readonly code: string;
  }[];
  /** `isAlone`: the requester may also attest. Null if it is not known who will request the move. */
  readonly requester: { readonly arn: string; readonly isAlone: boolean } | null;
}

const notChecked = { unknown: 'It was not checked.' };

/** For a reader that does not call SSM or EC2. */
export const uncheckedFences: FenceFacts = {
  agent: notChecked,
  machine: notChecked,
  stack: null,
  hasStopObstacle: false,
  tests: [],
  requester: null,
};

export interface OutlookInput extends Pick<
  ValidatorState,
  'config' | 'reports' | 'silent' | 'confirmedSwitches'
> {
  readonly lease: Lease;
  /** The node that would take over. */
  readonly to: NodeId;
  readonly fences: FenceFacts;
}

type ExplainedOutlook = readonly [outlook: Outlook, sentence: string];

/** Null if the state is unknown, or the node is not an EC2 instance. */
const getEc2State = ({ machine }: FenceFacts): string | null => {
  if (machine === null || !('value' in machine)) return null;
  return machine.value === undefined ? 'none' : machine.value.state;
};

const goneStates: readonly (string | null)[] = ['none', 'shutting-down', 'terminated'];
const isGone = (fences: FenceFacts): boolean => goneStates.includes(getEc2State(fences));
const getFailureReason = (observed: Observed<unknown>): string =>
  'unknown' in observed ? observed.unknown : (observed as { readonly broken: string }).broken;

const unverifiableStop: ExplainedOutlook = ['never', 'Its guard cannot verify a stop.'];

const predictRelinquished = ({
  lease,
  reports,
  silent,
  fences,
}: OutlookInput): ExplainedOutlook => {
  if (proveRelinquished(lease, reports[lease.holder], { atMs: 0 }).outcome === 'proof') {
    return ['expected', `Its guard has given up term ${lease.term}.`];
  }
  if (!silent.includes(lease.holder) && reports[lease.holder]) {
    if (fences.hasStopObstacle) return unverifiableStop;
    return ['expected', 'Its guard is alive, and will give up the term once a failover starts.'];
  }
  if (isGone(fences)) return ['never', 'Its machine is gone, and its guard with it.'];
  return [
    'returns',
    'Its guard is silent. That is no proof: the guard would have to come back and give up the term.',
  ];
};

const predictStopped = ({ fences }: OutlookInput): ExplainedOutlook => {
  const { agent } = fences;
  if (isGone(fences)) return ['never', 'Its machine is gone: no command runs on it.'];
  if (fences.hasStopObstacle) return unverifiableStop;
  if (!('value' in agent)) return ['unknown', getFailureReason(agent)];
  if (agent.value === 'Online' && getEc2State(fences) !== 'stopped') {
    return [
      'expected',
      'SSM reports its agent as Online, but that may be minutes old. A successful stop command would be proof.',
    ];
  }
  return [
    'returns',
    `SSM does not reach it (${agent.value ?? 'not known to SSM'}): no command runs there unless it comes back.`,
  ];
};

/** The instance once EC2 has carried out Baton's order, or what it is already doing. */
const supposeStopped = (instance: InstanceFacts): Ec2InstanceState => {
  const { state, hibernates = false, spot = false, reason = '' } = instance;
  if (goneStates.includes(state)) return { state: 'terminated', hibernates, spot, reason };
  const isOff = state === 'stopped' || state === 'stopping';
  return { state: 'stopped', hibernates, spot, reason: isOff ? reason : requestedStopReason };
};

const describeEc2Proof = (state: string): string => {
  const shown = `EC2 shows it as ${state}`;
  if (state === 'terminated' || state === 'stopped') {
    return `${shown}: that counts as proof once the term is taken.`;
  }
  return state === 'shutting-down' || state === 'stopping'
    ? `${shown}: that counts as proof once it has finished.`
    : `${shown}, and Baton will stop it once the term is taken.`;
};

/** Assumes that the configuration lets EC2 power the node off. */
const predictEc2PowerOff = ({ lease, to, fences }: OutlookInput): ExplainedOutlook => {
  const { machine, stack } = fences;
  const { validator, holder: node } = lease;
  if (machine !== null && !('value' in machine)) return ['unknown', getFailureReason(machine)];
  if (machine === null || !machine.value) {
    return ['never', `EC2 cannot find ${node}, so it cannot confirm that it is off.`];
  }
  const { state, tag } = machine.value;
  if (tag !== stack && !isGone(fences)) {
    return [
      'never',
      `EC2 shows it as ${state}, and without the tag baton=${stack} nothing may stop it.`,
    ];
  }
  const taken = supposeTermTaken(lease, to);
  const instance = supposeStopped(machine.value);
  const proof = provePoweredOff(taken, {
    request: { validator, node, term: taken.term, power: { kind: 'ec2' } },
    ordered: true,
    reading: { kind: 'ec2', node, instance, stopResponse: instance.state },
    atMs: 0,
  });
  return proof.outcome === 'proof'
    ? ['expected', describeEc2Proof(state)]
    : ['never', `Only terminating it would be proof. A stop ends like this: ${proof.reason}.`];
};

const predictPoweredOff = (input: OutlookInput): ExplainedOutlook => {
  const power = findNodePower(input.config, input.lease.holder);
  if (power === null) {
    return [
      'never',
      'The node has power: false, so Baton cannot power it off and its EC2 state does not count.',
    ];
  }
  if (power.kind === 'ec2') return predictEc2PowerOff(input);
  const { config, lease } = input;
  if (!hasUsableSwitch(input, lease.holder)) {
    return ['never', describeUnconfirmed(config.id, nodeName(config, lease.holder))];
  }
  return [
    'unknown',
    `Once the term is taken, Baton cuts the power through its ${power.kind} switch and checks that it is off.`,
  ];
};

const predictLapsed = (input: OutlookInput): ExplainedOutlook => {
  const lapse = predictLapse(input, input.to);
  return lapse.isExpected
    ? [
        'expected',
        `Its guard was armed for term ${input.lease.releasedTerm}: it will have stopped ${lapse.waitMs} ms after the term is taken.`,
      ]
    : ['never', `A lapse would not count: ${replaceIdsWithNames(input, lapse.reason)}.`];
};

/** Whether an approver entry covers everyone who can assume a role. */
export const isGroup = (approver: string): boolean =>
  /(^|:)role\/|^permission-set\//.test(approver);

/** Whether enough approvers are left when the requester is excluded. */
export const hasQuorumWithout = (
  { approvers, quorum }: Pick<Policy, 'approvers' | 'quorum'>,
  caller: string,
): boolean => {
  const others = new Set(approvers.map(getPrincipalName));
  others.delete(getPrincipalName(caller));
  return approvers.some(isGroup) || others.size >= quorum;
};

const predictAttested = ({
  config: { id, policy },
  fences: { requester },
}: OutlookInput): ExplainedOutlook => {
  const approvers = policy.approvers.join(', ');
  if (requester?.isAlone && policy.approvers.length > 0) {
    return [
      'people',
      `One of ${approvers}, who may be the requester, must attest that ${describeFacts('it')}: baton attest ${id}`,
    ];
  }
  if (requester && !hasQuorumWithout(policy, requester.arn)) {
    return [
      'never',
      `${policy.quorum} of ${approvers} must attest. The requester cannot, so too few are left.`,
    ];
  }
  return [
    'people',
    `${policy.quorum} of ${approvers}, other than the requester, must attest that ${describeFacts('it')}: baton attest ${id}`,
  ];
};

const predictors: Readonly<Record<EvidenceKind, (input: OutlookInput) => ExplainedOutlook>> = {
  relinquished: predictRelinquished,
  stopped: predictStopped,
  'powered-off': predictPoweredOff,
  lapsed: predictLapsed,
  attested: predictAttested,
};

/** Whether a switch is confirmed is read afresh. */
const passingCodes: readonly string[] = ['works', 'PowerUnconfirmed'];

/** @returns a prospect for each kind of evidence that the policy accepts, in the policy's order. */
export const predictEvidence = (input: OutlookInput): Prospect[] =>
  input.config.policy.evidence.map((kind) => {
    const [outlook, sentence] = predictors[kind](input);
    const failed = input.fences.tests.find(
      (test) =>
        test.node === input.lease.holder && test.kind === kind && !passingCodes.includes(test.code),
    );
    return outlook === 'unknown' && failed
      ? { kind, outlook: 'returns', sentence: `Its last fence test failed with ${failed.code}.` }
      : { kind, outlook, sentence };
  });

/**
 * False if nothing that is known now could lead to a proof. A failover would then take the term and
 * end with no node signing.
 */
export const canProve = (prospects: readonly Prospect[]): boolean =>
  prospects.some(
    ({ outlook }) => outlook === 'expected' || outlook === 'people' || outlook === 'unknown',
  );

export const explainNoProof = (
  config: ValidatorConfig,
  { holder }: Lease,
  prospects: readonly Prospect[],
): string => {
  const reasons = prospects.map(({ kind, sentence }) => `${kind}: ${sentence}`);
  return `nothing could prove that ${nodeName(config, holder)} has stopped (${reasons.join(' ')})`;
};

/**
 * Changes to validators.yaml that would make a proof possible, strongest first. Each is the
 * operators' decision, because it changes what they trust and not what is true.
 * @param guardSigns the guard is the signer, so a lapsed lease could be a proof: see ChainRules.
 */
export const suggestPolicyChanges = (input: OutlookInput, guardSigns: boolean): string[] => {
  const { config, lease, fences } = input;
  const { policy } = config;
  const power =
    findNodePower(input.config, input.lease.holder) === null ||
    !acceptsEvidence(policy, 'powered-off')
      ? predictEc2PowerOff(input)
      : null;
  const lapse =
    !acceptsEvidence(policy, 'lapsed') && guardSigns && policy.onControlPlaneLoss !== 'hold'
      ? predictLapsed(input)
      : null;
  const needsAttestation =
    !acceptsEvidence(policy, 'attested') || predictAttested(input)[0] === 'never';
  return [
    ...(power?.[0] === 'expected'
      ? [
          `power: true for ${nodeName(config, lease.holder)}, and powered-off in policy.evidence. ${power[1]}`,
        ]
      : []),
    ...(lapse?.[0] === 'expected'
      ? [
          `lapsed in policy.evidence, with policy.assumptions.lapsed: clocks within ${config.timing.drift * 100} %, no machine resumed. ${lapse[1]}`,
        ]
      : []),
    ...(needsAttestation
      ? [
          `attested in policy.evidence, with policy.assumptions.attested and ${fences.requester?.isAlone ? 'yourself among the approvers: you attest' : 'approvers other than the requester: a second person attests'}.`,
        ]
      : []),
  ];
};
