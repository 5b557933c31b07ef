import type { NodeConfig, Policy, ValidatorConfig } from '../../core/config/config.ts';
import { powerOf } from '../../core/config/power.ts';
import { personOf } from '../../core/safety/approval.ts';
import type { EvidenceKind } from '../../core/safety/evidence.ts';
import type { NodeId } from '../../core/safety/ids.ts';
import type { Lease } from '../../core/safety/lease.ts';
import { accepts } from '../../core/safety/proofs.ts';
import type { NodeReport } from '../../core/safety/report.ts';
import { durationMs } from '../../core/safety/time.ts';
import { lapseMs } from '../../core/safety/timing.ts';
import type { Observed } from './finding.ts';

/**
 * What could prove, as things are known now, that the recorded active cannot sign. Pure, and proof
 * of nothing: only Fence takes proofs.
 */

/**
 * `expected`: it is there, or comes by itself once the term is taken. `people`: a second person
 * must state it. `unknown`: nobody could tell. `returns`: only if the machine came back. `never`:
 * not as the policy and the machine are.
 */
export const outlooks = ['expected', 'people', 'unknown', 'returns', 'never'] as const;
export type Outlook = (typeof outlooks)[number];

export interface Prospect {
  readonly kind: EvidenceKind;
  readonly outlook: Outlook;
  readonly sentence: string;
}

/** The recorded active as it is seen from outside. */
export interface Lost {
  readonly report: NodeReport | undefined;
  /** Its report stood still while it was watched, or there is none. */
  readonly silent: boolean;
  /** What SSM says of its agent; undefined when SSM does not know it. */
  readonly agent: Observed<string | undefined>;
  /**
   * What EC2 says of it; undefined when EC2 does not know it. Null where it is no instance of EC2.
   */
  readonly machine: Observed<
    | { readonly state: string; readonly tag: string | null; readonly hibernates?: boolean }
    | undefined
  > | null;
}

export interface OutlookInput {
  readonly config: ValidatorConfig;
  readonly lease: Lease;
  /** The recorded active's entry in the configuration. */
  readonly node: NodeConfig;
  readonly lost: Lost;
  /** The fresh machine. */
  readonly to: NodeId;
  /** ARN of who would ask for the failover: not to attest it. */
  readonly caller: string;
  /** Name of the stack: the value of the tag that lets it stop a machine. */
  readonly stack: string;
  /** The guard is the signer, so that a lapse could be a proof: see ChainRules. */
  readonly guardSigns: boolean;
}

type ExplainedOutlook = readonly [outlook: Outlook, sentence: string];

/** The word of EC2 for it; null when that is not known, or it is no instance of EC2. */
const stateOf = ({ machine }: Lost): string | null => {
  if (machine === null || !('value' in machine)) return null;
  return machine.value === undefined ? 'none' : machine.value.state;
};

const goneStates: readonly (string | null)[] = ['none', 'shutting-down', 'terminated'];
const isGone = (lost: Lost): boolean => goneStates.includes(stateOf(lost));
const reasonOf = (seen: Observed<unknown>): string =>
  'unknown' in seen ? seen.unknown : (seen as { readonly broken: string }).broken;

const relinquished = ({ lease, lost }: OutlookInput): ExplainedOutlook => {
  if (lease.phase === 'FENCING' && lost.report?.relinquished?.term === lease.term) {
    return ['expected', `Its guard has given up term ${lease.term}.`];
  }
  if (!lost.silent) {
    return ['expected', 'Its guard is alive, and will give up the term once a failover starts.'];
  }
  if (isGone(lost)) return ['never', 'Its machine is gone, and its guard with it.'];
  return [
    'returns',
    'Its guard is silent. That proves nothing: it would have to come back and give up the term.',
  ];
};

const stopped = ({ lost }: OutlookInput): ExplainedOutlook => {
  const { agent } = lost;
  if (isGone(lost)) return ['never', 'Its machine is gone: no command runs on it.'];
  if (!('value' in agent)) return ['unknown', reasonOf(agent)];
  if (agent.value === 'Online' && stateOf(lost) !== 'stopped') {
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

/** What EC2 could prove of it when it may switch it off. */
const byEc2 = ({ lost, stack, node }: OutlookInput): ExplainedOutlook => {
  const state = stateOf(lost);
  const { machine } = lost;
  if (machine !== null && !('value' in machine)) return ['unknown', reasonOf(machine)];
  if (machine === null || !machine.value) {
    return ['never', `EC2 cannot find ${node.id}, so it cannot confirm that it is off.`];
  }
  if (state === 'terminated') {
    return ['expected', 'EC2 shows it as terminated: that counts as proof once the term is taken.'];
  }
  if (state === 'shutting-down') {
    return [
      'expected',
      'EC2 shows it as shutting-down: that counts as proof once it has finished.',
    ];
  }
  if (machine.value.hibernates) {
    return [
      'never',
      `EC2 shows it as ${state}, and hibernation is enabled: a stop does not prove that its memory is gone.`,
    ];
  }
  if (machine.value.tag !== stack) {
    return [
      'never',
      `EC2 shows it as ${state}, and without the tag baton=${stack} nothing may stop it.`,
    ];
  }
  if (state === 'stopped') {
    return ['expected', 'EC2 shows it as stopped: that counts as proof once the term is taken.'];
  }
  if (state === 'stopping') {
    return ['expected', 'EC2 shows it as stopping: that counts as proof once it has finished.'];
  }
  return ['expected', `EC2 shows it as ${state}, and Baton will stop it once the term is taken.`];
};

const poweredOff = (of: OutlookInput): ExplainedOutlook => {
  const power = powerOf(of.node);
  if (power === null) {
    return [
      'never',
      'The node has power: false, so Baton cannot power it off and its EC2 state does not count.',
    ];
  }
  if (power.kind === 'ec2') return byEc2(of);
  return [
    'unknown',
    `Once the term is taken, Baton cuts the power through its ${power.kind} and checks that it is off.`,
  ];
};

const lapsed = ({ lease, lost, config, to }: OutlookInput): ExplainedOutlook => {
  const { report } = lost;
  if (!report?.armed || report.armedTerm !== lease.releasedTerm) {
    return ['never', `Its guard did not declare itself armed for term ${lease.releasedTerm}.`];
  }
  if (report.asks && !report.asks.includes(to)) {
    return [
      'never',
      `Its guard keeps signing while its peers promise, and ${to} was not one of its peers in term ${lease.releasedTerm}.`,
    ];
  }
  const waitMs = lapseMs(durationMs(report.leaseMs), config.timing);
  return [
    'expected',
    `Its guard was armed for term ${lease.releasedTerm}: it will have stopped ${waitMs} ms after the term is taken.`,
  ];
};

/** Entries that stand for everybody who may take a role. */
export const isGroup = (approver: string): boolean =>
  /(^|:)role\/|^permission-set\//.test(approver);

/** Whether enough people may answer beside the one who asks. */
export const enoughBeside = (
  { approvers, quorum }: Pick<Policy, 'approvers' | 'quorum'>,
  caller: string,
): boolean => {
  const people = new Set(approvers.map(personOf));
  people.delete(personOf(caller));
  return approvers.some(isGroup) || people.size >= quorum;
};

const attested = ({ config: { id, policy }, caller }: OutlookInput): ExplainedOutlook => {
  const who = policy.approvers.join(', ');
  if (!enoughBeside(policy, caller)) {
    return [
      'never',
      `${policy.quorum} of ${who} must attest. The requester cannot, so too few are left.`,
    ];
  }
  return [
    'people',
    `${policy.quorum} of ${who}, other than the requester, must state how they stopped it: baton attest ${id}`,
  ];
};

const tellers: Readonly<Record<EvidenceKind, (of: OutlookInput) => ExplainedOutlook>> = {
  relinquished,
  stopped,
  'powered-off': poweredOff,
  lapsed,
  attested,
};

/** @returns each kind that the policy accepts, in its order. */
export const outlookOf = (of: OutlookInput): Prospect[] =>
  of.config.policy.evidence.map((kind) => {
    const [outlook, sentence] = tellers[kind](of);
    return { kind, outlook, sentence };
  });

/**
 * False when nothing that is known now could lead to a proof: to begin would take the term, and end
 * with nobody signing.
 */
export const canProve = (prospects: readonly Prospect[]): boolean =>
  prospects.some(
    ({ outlook }) => outlook === 'expected' || outlook === 'people' || outlook === 'unknown',
  );

/**
 * What the custodian could change in validators.yaml so that there could be a proof, strongest
 * first. Each is a decision of people: it changes what they are ready to believe, and not what is
 * true.
 */
export const changesFor = (of: OutlookInput): string[] => {
  const { config, node } = of;
  const { policy } = config;
  const power = node.power === false || !accepts(policy, 'powered-off') ? byEc2(of) : null;
  const lapse =
    !accepts(policy, 'lapsed') && of.guardSigns && policy.onControlPlaneLoss !== 'hold'
      ? lapsed(of)
      : null;
  const people = !accepts(policy, 'attested') || !enoughBeside(policy, of.caller);
  return [
    ...(power?.[0] === 'expected'
      ? [`power: true for ${node.name}, and powered-off in policy.evidence. ${power[1]}`]
      : []),
    ...(lapse?.[0] === 'expected'
      ? [
          `lapsed in policy.evidence, with policy.assumptions.lapsed: clocks within ${config.timing.drift * 100} %, no machine resumed. ${lapse[1]}`,
        ]
      : []),
    ...(people
      ? [
          'attested in policy.evidence, with policy.assumptions.attested and approvers other than the requester: a second person attests.',
        ]
      : []),
  ];
};
