import { answerReply, answerRequest, type Answers } from '../../core/approvals/answer.ts';
import type { Deps } from '../../functions/middleware/deps.ts';
import { recordDecision } from '../../functions/operators/record-decision.ts';

/** The endpoint in this process: what the Answer function does, for whoever `whoAmI` says. */
type Needs = Pick<
  Deps,
  'clock' | 'records' | 'chains' | 'approvals' | 'answers' | 'measure' | 'notify'
>;

export const answersOf = (deps: Needs, whoAmI: () => Promise<string>): Answers => ({
  give: async (request) => {
    const { sentence: _sentence, ...told } = await recordDecision(
      { by: await whoAmI(), request: answerRequest.parse(request) },
      deps,
      new AbortController().signal,
    );
    return answerReply.parse(told);
  },
});
