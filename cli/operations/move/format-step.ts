import type { StepAttempt, StepView } from '../../../core/view/failover.ts';

const formatSeconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;

export const formatStep = (step: StepView & Partial<StepAttempt>): string => {
  const { startedMs, state, sentence, tookMs, passes = 1, failed = false } = step;
  const notes = [
    ...(tookMs >= 100 ? [formatSeconds(tookMs)] : []),
    ...(passes > 1 ? [`${passes} checks`] : []),
  ];
  const suffix = notes.length === 0 ? '' : `  (${notes.join(', ')})`;
  return `  +${formatSeconds(startedMs).padStart(8)}  ${state.padEnd(18)} ${failed ? 'FAILED: ' : ''}${sentence}${suffix}`;
};
