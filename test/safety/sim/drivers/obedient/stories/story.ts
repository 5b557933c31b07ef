import type { Plan } from '../../plan.ts';
import type { ObedientOperator } from '../operator.ts';

/**
 * A procedure of the manual. It types the first commands and takes the manual's steps on the
 * machines, and otherwise follows what Baton prints. Faults strike meanwhile.
 */
export interface Story {
  readonly id: string;
  readonly fits: (plan: Plan) => boolean;
  /** What it adds to the set-up. */
  readonly needs?: Pick<Plan, 'hasSpare' | 'hasCustomers'>;
  /** Replaces the usual hand-over of a run that begins before Baton. */
  readonly protect?: (operator: ObedientOperator) => Promise<void>;
  readonly run: (operator: ObedientOperator) => Promise<void>;
  /** For a story that leaves Baton, whose advice ends with it. Null if it has ended well. */
  readonly findProblem?: (operator: ObedientOperator) => Promise<string | null>;
}
