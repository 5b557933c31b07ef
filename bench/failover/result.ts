import type { Evaluation } from './evaluate.ts';
import type { Step } from './tool.ts';

/** The result of one run. */
export interface Outcome extends Evaluation {
  readonly faultMs: number;
  /** Milliseconds since the fault. */
  readonly steps: readonly Step[];
}
