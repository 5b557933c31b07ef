import { formatList, formatNext } from '../../../core/format.ts';
import { stageNames, stepDescriptions, stepNames, type Stage, type StageName } from './stage.ts';

const labels: Readonly<Record<StageName, string>> = {
  none: 'Not stored',
  watch: 'Stage 1 of 3, Watch',
  prepare: 'Stage 2 of 3, Prepare',
  protect: 'Stage 3 of 3, Protect',
  retired: 'Retired',
};

const formatGroup = (group: readonly Stage[]): string[] => {
  const [first] = group;
  if (!first) return [];
  const names = formatList(group.map(({ validator }) => validator));
  const isShared = group.every(({ next }) => next === first.next);
  const qualifier = isShared ? undefined : `for ${first.validator}`;
  return [
    `${names}: ${labels[first.stage]}. ${stepDescriptions[first.step]}`,
    ...(first.next === null ? [] : [formatNext(first.next, { qualifier })]),
  ];
};

/** Validators at the same step share two lines, so the length does not grow with the fleet. */
export const formatStages = (stages: readonly Stage[]): string[] => {
  if (stages.length === 0) {
    return [
      'There is no validator yet, in the stack or in validators.yaml.',
      formatNext('baton init'),
    ];
  }
  return stageNames.flatMap((name) =>
    stepNames.flatMap((stepName) =>
      formatGroup(stages.filter(({ stage, step }) => stage === name && step === stepName)),
    ),
  );
};
