import type { Plan } from '../../plan.ts';
import type { ObedientOperator } from '../operator.ts';

/**
 * A procedure of the manual. It types the first commands and takes the manual's steps on the
 * machines, and otherwise follows what Baton prints. Faults strike meanwhile.
 */
export interface Story {
  readonly id: string;
  readonly fits: (plan: Plan) => boolean;
  readonly run: (operator: ObedientOperator) => Promise<void>;
}
