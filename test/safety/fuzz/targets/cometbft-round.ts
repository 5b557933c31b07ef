import { lacksVoteFrom, parseAwaitedRound } from '../../../../chains/cometbft/protocol/round.ts';
import { consensusState, voterAddresses } from '../../../support/chains/cometbft-round.ts';
import { mutate, mutateText, type Plain } from '../mutate.ts';
import { ensure, target } from '../target.ts';

/** Fuzzes a node's report of the current round. The parser must never return an impossible vote. */

const own = 'CC33CC33CC33CC33CC33CC33CC33CC33CC33CC33';

export const cometbftRound = target<{ readonly text: string }>({
  name: 'cometbft-round',
  about: 'chains/cometbft/protocol/round.ts parseAwaitedRound and lacksVoteFrom',
  make: (random, valid) => {
    const prevotes = random.pick([[], voterAddresses, [...voterAddresses, own]] as const);
    const shown = {
      height: random.between(1, 1e9),
      round: random.below(4),
      step: random.between(1, 8),
      prevotes,
      precommits: voterAddresses,
    };
    const value = consensusState(shown) as Plain;
    const text = JSON.stringify(valid ? value : mutate(random, value)) ?? 'undefined';
    return { text: valid || random.once(2) ? text : mutateText(random, text) };
  },
  // The caller treats any error as "the node does not know".
  refuses: (error) => error instanceof Error,
  run: ({ text }) => {
    const waiting = parseAwaitedRound(JSON.parse(text));
    if (waiting === null) return 'accepted';
    const { height, round, step } = waiting.duty;
    ensure(
      [height, round].every((item) => Number.isSafeInteger(item) && item >= 0),
      'a height and a round',
    );
    ensure(step === 2 || step === 3, 'a prevote or a precommit');
    ensure(
      lacksVoteFrom(waiting, own) || text.includes(`:${own.slice(0, 12)} `),
      'a vote that the response already contains',
    );
    return 'accepted';
  },
});
