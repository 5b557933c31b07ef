import * as z from 'zod';

/** What Baton alerts about. The names appear in validators.yaml, JSON and metrics. */
export const conditionTypes = [
  // From the verdict.
  'NotSigning',
  'ChainHalted',
  'Unobservable',
  'VantageDown',
  // From duty health.
  'HealthUnknown',
  'MissingDuties',
  'PenaltyAhead',
  'Jailed',
  'Tombstoned',
  'Slashed',
  'NotInSet',
  'NearSetEdge',
  'LeavingSet',
  'MissedProposal',
  'MissingSyncDuties',
  'Delinquent',
  'VoteLag',
  'LowRewards',
  'HighSkipRate',
  'LowBalance',
  'LowTicket',
  'UpgradePlanned',
  'ChainDegraded',
  'GovernanceVoteDue',
] as const;
export type ConditionType = (typeof conditionTypes)[number];

export const health = z.strictObject({
  /** Conditions that Baton shows but never alerts about, such as `NotInSet` for a retired key. */
  mute: z.array(z.enum(conditionTypes)).max(conditionTypes.length).prefault([]),
  /** On Cosmos SDK chains: warn of a proposal that closes within a day without its vote. */
  governance: z.boolean().optional(),
});
