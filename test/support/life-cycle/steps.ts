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

/** The routine changes, which some rows make on the rig. */
export type OwnStepName =
  | 'change the chain id'
  | 'change the policy'
  | 'restore the policy'
  | 'add a key'
  | 'change the fee recipient'
  | 'remove a key';
