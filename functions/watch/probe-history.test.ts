import { expect, test } from 'vitest';
import { advancedHead, noDutyDue, unobservable } from '../../chains/interface/probe.ts';
import { RoundCache } from '../../chains/shared/rpc/round-cache.ts';
import type { VerdictState } from '../../core/watch/verdict.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { emptyProbeHistory, probeAndEvaluate } from './probe-history.ts';

/** One letter for each round: signing, failing, unobservable, or no duty due. */
const getVerdict = async (first: VerdictState, rounds: string): Promise<VerdictState> => {
  const world = new FakeWorld();
  const deps = world.deps();
  let before = { ...emptyProbeHistory, state: first };
  for (const letter of rounds) {
    const readings = {
      s: advancedHead(100, 100, true, 'Signed.'),
      f: advancedHead(100, null, false, 'Missed.'),
      u: unobservable('No response.', null),
      n: noDutyDue(100, null, 'Not due.'),
    };
    const probe = async () => readings[letter as keyof typeof readings];
    const { verdict, ...history } = await probeAndEvaluate(
      { ...deps, chains: { ...deps.chains, probe } },
      { config: world.config, before, round: new RoundCache() },
      never,
    );
    before = { ...history, state: verdict.state };
  }
  return before.state;
};

test.each<[VerdictState, string, VerdictState]>([
  ['healthy', 'fffuuuuuun', 'suspect'],
  ['healthy', `fff${'u'.repeat(50)}nnuuuuuuun`, 'suspect'],
  ['healthy', 'fffuuuuuunssssss', 'healthy'],
  ['healthy', 'fffssssssuuuuuun', 'healthy'],
  ['healthy', 'uuuuuun', 'healthy'],
  // A fast probe's verdict has no samples.
  ['failing', 'nun', 'suspect'],
  ['failing', 'uuuuuuun', 'suspect'],
])('only a signature refutes a miss: %s, then %s, is %s', async (first, rounds, expected) => {
  expect(await getVerdict(first, rounds)).toBe(expected);
});
