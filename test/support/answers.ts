import {
  decisionResponse,
  decisionRequest,
  type DecisionClient,
} from '../../core/approvals/answer.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import { recordDecision } from '../../functions/operators/record-decision.ts';

/** The endpoint in this process: what the Answer function does, for whoever `whoAmI` says. */
type Needs = Pick<
  Deps,
  'clock' | 'records' | 'chains' | 'approvals' | 'answers' | 'measure' | 'notify'
>;

export const answersOf = (deps: Needs, whoAmI: () => Promise<string>): DecisionClient => ({
  submit: async (request) => {
    const { sentence: _sentence, ...told } = await recordDecision(
      { by: await whoAmI(), request: decisionRequest.parse(request) },
      deps,
      new AbortController().signal,
    );
    return decisionResponse.parse(told);
  },
});
