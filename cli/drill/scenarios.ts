/** What each scenario breaks, what the policy accepts, and how it must end. */

export const scenarioNames = [
  'crash',
  'freeze',
  'cutoff',
  'switchover',
  'alarm',
  'needed',
  'needed-unproven',
  'zombie',
  'denied',
  'expired',
  'unfenceable',
  'attested',
  'cold',
  'cold-unproven',
] as const;
export type ScenarioName = (typeof scenarioNames)[number];

export interface Scenario {
  readonly name: ScenarioName;
  readonly about: string;
  readonly fault: 'crash' | 'freeze' | 'cut' | 'destroy' | 'none';
  readonly policy: Record<string, unknown>;
  readonly timing: Record<string, number>;
  /** EC2 may power the active off. */
  readonly power: boolean;
  /** An alarm of the operator starts the failover; the watch does not get that far. */
  readonly byAlarm: boolean;
  readonly answer: 'approve' | 'deny' | 'nothing';
  /** SUCCEEDED, or the name of the failure end. */
  readonly end: string;
  /** The node that must hold the lease at the end. */
  readonly holder: 'amber' | 'birch';
  /**
   * Brings the old node back once the new holder signs, as a thawed machine or a healed network
   * would.
   */
  readonly comesBack: boolean;
  /** Only where the guard is the signer: lapse is evidence there, and a floor may fall. */
  readonly needsGate: boolean;
  /** A person asks for the failover at the command line; the watch does not get that far. */
  readonly byPerson: boolean;
  /** A second person cuts the power of the active by hand, and says so. */
  readonly attests: boolean;
  /** From before the fault on, the chain makes no block without this validator. */
  readonly needed: boolean;
  /** Its floor keeps the new holder silent, until two people lower it. */
  readonly lowersFloor: boolean;
  /**
   * The active is the only node; two people bring the fresh machine birch in by `baton recover`.
   */
  readonly cold: boolean;
}

const lapsed = 'The clocks of our nodes run within 5 %, and no machine is resumed from a snapshot.';
const usual = ['relinquished', 'stopped', 'powered-off'];
const short = { fenceDeadlineMs: 8_000 };
const byHand = {
  evidence: [...usual, 'attested'],
  assumptions: { attested: 'Whoever attests has cut the power and seen it dark.' },
};

const one = (name: ScenarioName, about: string, rest: Partial<Scenario>): Scenario => ({
  name,
  about,
  fault: 'crash',
  policy: { evidence: usual },
  timing: {},
  power: true,
  byAlarm: false,
  answer: 'approve',
  end: 'SUCCEEDED',
  holder: 'birch',
  comesBack: false,
  needsGate: false,
  byPerson: false,
  attests: false,
  needed: false,
  lowersFloor: false,
  cold: false,
  ...rest,
});

export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  crash: one('crash', 'the active node’s validator crashes and cannot restart', {
    comesBack: true,
    // The guard lives and will relinquish. On a slow machine no harder fence must come first.
    timing: { softFenceMs: 20_000, powerOffAfterMs: 25_000 },
  }),
  freeze: one('freeze', 'the active node freezes, and EC2 powers it off', {
    fault: 'freeze',
  }),
  cutoff: one(
    'cutoff',
    'the active node loses AWS but still reaches the chain; its guard stops signing',
    {
      fault: 'cut',
      power: false,
      policy: { evidence: ['relinquished', 'stopped', 'lapsed'], assumptions: { lapsed } },
      comesBack: true,
      needsGate: true,
    },
  ),
  switchover: one('switchover', 'a planned move from a healthy node to another', {
    fault: 'none',
    // On a busy machine a healthy guard can take seconds to relinquish. It keeps its power.
    timing: { powerOffAfterMs: 20_000 },
  }),
  alarm: one(
    'alarm',
    'the active node crashes, and your own CloudWatch alarm starts the failover',
    {
      byAlarm: true,
      timing: { probeMs: 5_000 },
      comesBack: true,
    },
  ),
  // Both kinds of evidence carry the record of the last vote.
  needed: one('needed', 'the active node crashes, and the chain halts without this validator', {
    needed: true,
    power: false,
    policy: { evidence: ['relinquished', 'stopped'] },
    comesBack: true,
  }),
  'needed-unproven': one(
    'needed-unproven',
    'like needed, but the machine and the record of its last vote are lost; two people lower the floor',
    {
      fault: 'destroy',
      needed: true,
      lowersFloor: true,
      needsGate: true,
      timing: { verifyDeadlineMs: 12_000 },
    },
  ),
  zombie: one(
    'zombie',
    'the active node freezes, its lease lapses, and it wakes up after the new holder signs',
    {
      fault: 'freeze',
      power: false,
      policy: { evidence: ['relinquished', 'stopped', 'lapsed'], assumptions: { lapsed } },
      comesBack: true,
      needsGate: true,
    },
  ),
  denied: one('denied', 'an approver denies the failover', {
    answer: 'deny',
    end: 'Denied',
    holder: 'amber',
  }),
  expired: one('expired', 'nobody answers', {
    answer: 'nothing',
    end: 'Expired',
    holder: 'amber',
    policy: { evidence: usual, approvalMs: 5_000 },
  }),
  unfenceable: one('unfenceable', 'the active node is frozen and unreachable, and nobody attests', {
    fault: 'freeze',
    power: false,
    end: 'AttestationExpired',
    holder: 'amber',
    timing: short,
    policy: { ...byHand, approvalMs: 6_000 },
  }),
  attested: one(
    'attested',
    'the active node is frozen and unreachable; a person cuts its power and attests',
    {
      fault: 'freeze',
      power: false,
      byPerson: true,
      attests: true,
      timing: { ...short, probeMs: 5_000 },
      policy: byHand,
    },
  ),
  cold: one(
    'cold',
    'the only machine is lost; EC2 confirms that, and two people recover onto a new one',
    {
      fault: 'destroy',
      cold: true,
      policy: { evidence: usual, mode: 'watch' },
    },
  ),
  'cold-unproven': one(
    'cold-unproven',
    'the only machine is lost, Baton may not ask EC2 about it, and nobody attests',
    {
      fault: 'destroy',
      cold: true,
      power: false,
      end: 'AttestationExpired',
      holder: 'amber',
      timing: short,
      policy: { ...byHand, mode: 'watch', approvalMs: 6_000 },
    },
  ),
};
