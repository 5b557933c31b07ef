import type { Arrangement } from './rows.ts';

/** The steps of a validator's life, in order. */

const stepNames = [
  'watch',
  'hand over',
  'switch over',
  'switch back',
  'crash once',
  'cannot start',
  'hang',
  'lose power',
  'return',
  'go back',
] as const;
export type StepName = (typeof stepNames)[number];

export const listSteps = (arrangement: Arrangement): readonly StepName[] => {
  if (arrangement === 'refused') return ['watch', 'hand over'];
  return stepNames.filter((name) => arrangement !== 'one-node' || !name.startsWith('switch'));
};

/** What a fake client goes through on the rig. The simulator has its other steps. */
export const systemdSteps: readonly StepName[] = [
  'watch',
  'hand over',
  'switch over',
  'lose power',
  'return',
  'go back',
];

/** The steps that only some rows have, and only on the rig. */
export type OwnStepName =
  | 'protect at the terminal'
  | 'change to active-active'
  | 'upgrade under cosmovisor'
  | 'change the chain id'
  | 'change the policy'
  | 'restore the policy'
  | 'add a key'
  | 'change the fee recipient'
  | 'remove a key'
  | 'renew the term'
  | 'restart the guard'
  | 'kill the guard'
  | 'stop and start the guard'
  | 'reboot'
  | 'lose power briefly'
  | 'restore an old disk';
