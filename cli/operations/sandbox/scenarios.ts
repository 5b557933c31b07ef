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
  assumptions: {
    attested: 'The operator who attests has cut the power and seen that the machine is off.',
  },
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
  crash: defineScenario('crash', 'the validator process on amber crashes and cannot restart', {
    comesBack: true,
    // The guard is alive and will relinquish. On a slow machine, no harder fence may come first.
    timing: { softFenceMs: 20_000, powerOffAfterMs: 25_000 },
  }),
  freeze: defineScenario('freeze', 'amber freezes, so Baton must power it off through EC2', {
    fault: 'freeze',
  }),
  cutoff: defineScenario(
    'cutoff',
    'amber loses its connection to AWS but not to the chain, so its guard must stop signing',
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
  switchover: defineScenario(
    'switchover',
    'a planned move from amber to birch while both are healthy',
    {
      fault: 'none',
      // On a busy machine a healthy guard can take seconds to relinquish, and must not be powered off
      // meanwhile.
      timing: { powerOffAfterMs: 20_000 },
    },
  ),
  alarm: defineScenario(
    'alarm',
    'the validator on amber crashes, and your own CloudWatch alarm starts the failover',
    {
      byAlarm: true,
      timing: { probeMs: 5_000 },
      comesBack: true,
    },
  ),
  // Both kinds of evidence carry the record of the last vote.
  needed: defineScenario(
    'needed',
    'the validator on amber crashes, and the chain halts without its votes',
    {
      haltsChain: true,
      power: false,
      policy: { evidence: ['relinquished', 'stopped'] },
      comesBack: true,
    },
  ),
  'needed-unproven': defineScenario(
    'needed-unproven',
    'amber is lost with the record of its last vote, and the chain halts until two operators lower the watermark',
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
    'amber freezes until its lease has lapsed, and wakes up when birch is already signing',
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
  denied: defineScenario(
    'denied',
    'the validator on amber crashes, and the approver denies the failover',
    {
      answer: 'deny',
      end: 'Denied',
      holder: 'amber',
    },
  ),
  expired: defineScenario(
    'expired',
    'the validator on amber crashes, and no approver responds in time',
    {
      answer: 'nothing',
      end: 'Expired',
      holder: 'amber',
      policy: { evidence: defaultEvidence, approvalMs: 5_000 },
    },
  ),
  unfenceable: defineScenario(
    'unfenceable',
    'amber freezes, Baton cannot power it off, and no operator attests that it is off',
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
    'amber freezes, Baton cannot power it off, and an operator unplugs it and attests to that',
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
    'amber, the only node, is lost; EC2 confirms that, and two operators recover onto a new machine',
    {
      fault: 'destroy',
      cold: true,
      policy: { evidence: defaultEvidence, mode: 'watch' },
    },
  ),
  'cold-unproven': defineScenario(
    'cold-unproven',
    'amber, the only node, is lost; Baton may not query EC2 about it, and no operator attests that it is off',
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
