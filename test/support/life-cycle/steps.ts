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
