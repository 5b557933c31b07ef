import type { Deps } from '../../middleware/deps.ts';

export type ExerciseNeed =
  | 'clock'
  | 'randomHex'
  | 'records'
  | 'lease'
  | 'tableCheck'
  | 'workflow'
  | 'throwawayKeys'
  | 'throwawayItems';

export type ExerciseDeps = Pick<Deps, ExerciseNeed>;
