import {
  decisionResponse,
  decisionRequest,
  type DecisionClient,
} from '../../../core/approvals/decision.ts';
import type { Deps } from '../../../functions/middleware/deps.ts';
import { recordDecision } from '../../../functions/operators/record-decision.ts';

/** An in-process approvals endpoint: runs the Answer function's logic for the given caller. */
type DecisionDeps = Pick<
  Deps,
  'clock' | 'records' | 'chains' | 'approvals' | 'decisionSender' | 'metrics' | 'notify'
> &
  Partial<Pick<Deps, 'singleOperator'>>;

export const createDecisionClient = (
  deps: DecisionDeps,
  getCaller: () => Promise<string>,
): DecisionClient => ({
  submit: async (request) => {
    const { sentence: _sentence, ...result } = await recordDecision(
      { by: await getCaller(), request: decisionRequest.parse(request) },
      { ...deps, singleOperator: deps.singleOperator ?? false },
      new AbortController().signal,
    );
    return decisionResponse.parse(result);
  },
});
