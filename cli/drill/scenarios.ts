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
  /** EC2 may power the holder off. */
  readonly power: boolean;
  /** An operator's own alarm starts the failover, before Watch reaches a verdict. */
  readonly byAlarm: boolean;
  readonly answer: 'approve' | 'deny' | 'nothing';
  /** SUCCEEDED, or the name of the failure state. */
  readonly end: string;
  /** The node that must hold the lease at the end. */
  readonly holder: 'amber' | 'birch';
  /** The old node comes back once the new holder signs, as after a thaw or a healed network. */
  readonly comesBack: boolean;
  /**
   * Needs a chain on which the guard is the signer. Only there is a lapsed lease evidence, and only
   * there can the starting watermark be lowered.
   */
  readonly needsGuardSigner: boolean;
  /** An operator requests the failover at the command line, before Watch reaches a verdict. */
  readonly byOperator: boolean;
  /** A second operator cuts the holder's power by hand, and attests to it. */
  readonly attests: boolean;
  /** From before the fault on, the chain produces no block without this validator. */
  readonly haltsChain: boolean;
  /** The starting watermark keeps the new holder silent until two operators lower it. */
  readonly lowersFloor: boolean;
  /** The holder is the only node. Two operators add the new machine birch with `baton recover`. */
  readonly cold: boolean;
}

const lapsedAssumption =
  'The clocks of our nodes run within 5 %, and no machine is resumed from a snapshot.';
const defaultEvidence = ['relinquished', 'stopped', 'powered-off'];
const shortFence = { fenceDeadlineMs: 8_000 };
const attestationPolicy = {
  evidence: [...defaultEvidence, 'attested'],
  assumptions: { attested: 'Whoever attests has cut the power and seen it dark.' },
};

const defineScenario = (
  name: ScenarioName,
  about: string,
  overrides: Partial<Scenario>,
): Scenario => ({
  name,
  about,
  fault: 'crash',
  policy: { evidence: defaultEvidence },
  timing: {},
  power: true,
  byAlarm: false,
  answer: 'approve',
  end: 'SUCCEEDED',
  holder: 'birch',
  comesBack: false,
  needsGuardSigner: false,
  byOperator: false,
  attests: false,
  haltsChain: false,
  lowersFloor: false,
  cold: false,
  ...overrides,
});

export const scenarios: Readonly<Record<ScenarioName, Scenario>> = {
  crash: defineScenario('crash', 'the active node’s validator crashes and cannot restart', {
    comesBack: true,
    // The guard is alive and will relinquish. On a slow machine, no harder fence may come first.
    timing: { softFenceMs: 20_000, powerOffAfterMs: 25_000 },
  }),
  freeze: defineScenario('freeze', 'the active node freezes, and EC2 powers it off', {
    fault: 'freeze',
  }),
  cutoff: defineScenario(
    'cutoff',
    'the active node loses AWS but still reaches the chain; its guard stops signing',
    {
      fault: 'cut',
      power: false,
      policy: {
        evidence: ['relinquished', 'stopped', 'lapsed'],
        assumptions: { lapsed: lapsedAssumption },
      },
      comesBack: true,
      needsGuardSigner: true,
    },
  ),
  switchover: defineScenario('switchover', 'a planned move from a healthy node to another', {
    fault: 'none',
    // On a busy machine a healthy guard can take seconds to relinquish, and must not be powered off
    // meanwhile.
    timing: { powerOffAfterMs: 20_000 },
  }),
  alarm: defineScenario(
    'alarm',
    'the active node crashes, and your own CloudWatch alarm starts the failover',
    {
      byAlarm: true,
      timing: { probeMs: 5_000 },
      comesBack: true,
    },
  ),
  // Both kinds of evidence carry the record of the last vote.
  needed: defineScenario(
    'needed',
    'the active node crashes, and the chain halts without this validator',
    {
      haltsChain: true,
      power: false,
      policy: { evidence: ['relinquished', 'stopped'] },
      comesBack: true,
    },
  ),
  'needed-unproven': defineScenario(
    'needed-unproven',
    'like needed, but the machine and the record of its last vote are lost; two people lower the floor',
    {
      fault: 'destroy',
      haltsChain: true,
      lowersFloor: true,
      needsGuardSigner: true,
      timing: { verifyDeadlineMs: 12_000 },
    },
  ),
  zombie: defineScenario(
    'zombie',
    'the active node freezes, its lease lapses, and it wakes up after the new holder signs',
    {
      fault: 'freeze',
      power: false,
      policy: {
        evidence: ['relinquished', 'stopped', 'lapsed'],
        assumptions: { lapsed: lapsedAssumption },
      },
      comesBack: true,
      needsGuardSigner: true,
    },
  ),
  denied: defineScenario('denied', 'an approver denies the failover', {
    answer: 'deny',
    end: 'Denied',
    holder: 'amber',
  }),
  expired: defineScenario('expired', 'nobody answers', {
    answer: 'nothing',
    end: 'Expired',
    holder: 'amber',
    policy: { evidence: defaultEvidence, approvalMs: 5_000 },
  }),
  unfenceable: defineScenario(
    'unfenceable',
    'the active node is frozen and unreachable, and nobody attests',
    {
      fault: 'freeze',
      power: false,
      end: 'AttestationExpired',
      holder: 'amber',
      timing: shortFence,
      policy: { ...attestationPolicy, approvalMs: 6_000 },
    },
  ),
  attested: defineScenario(
    'attested',
    'the active node is frozen and unreachable; a person cuts its power and attests',
    {
      fault: 'freeze',
      power: false,
      byOperator: true,
      attests: true,
      timing: { ...shortFence, probeMs: 5_000 },
      policy: attestationPolicy,
    },
  ),
  cold: defineScenario(
    'cold',
    'the only machine is lost; EC2 confirms that, and two people recover onto a new one',
    {
      fault: 'destroy',
      cold: true,
      policy: { evidence: defaultEvidence, mode: 'watch' },
    },
  ),
  'cold-unproven': defineScenario(
    'cold-unproven',
    'the only machine is lost, Baton may not ask EC2 about it, and nobody attests',
    {
      fault: 'destroy',
      cold: true,
      power: false,
      end: 'AttestationExpired',
      holder: 'amber',
      timing: shortFence,
      policy: { ...attestationPolicy, mode: 'watch', approvalMs: 6_000 },
    },
  ),
};
