import { expect, test } from 'vitest';
import { advancedHead, unchangedHead, type PreviousProbe } from '../../chains/interface/probe.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { probeUntilVerdict } from './probe-vantages.ts';

test.each([
  [false, 'failing'],
  [true, 'healthy'],
])('old work at a lagging vantage decides nothing; new work: %s', async (works, state) => {
  const world = new FakeWorld();
  const { config, clock } = world;
  const startedMs = clock.monotonicMs();
  const probe = async (_: unknown, name: string, previous: PreviousProbe | null) => {
    if (previous === null) {
      const { result, memory } = advancedHead(100, 100, true, 'The totals of the epoch.');
      return { result: { ...result, mayBeOld: true as const }, memory };
    }
    const lags = name === config.vantages[0]?.name && clock.monotonicMs() - startedMs < 1_000;
    if (lags) return unchangedHead(previous, 100, 60_000);
    const head = Number(previous.memory.head) + 1;
    return advancedHead(head, works ? head : null, works, 'A new block.');
  };
  const deps = { clock, chains: { ...world.deps().chains, probe } };
  const verdict = probeUntilVerdict(deps, { config, requireNewBlock: true }, never);
  expect(await clock.run(verdict)).toMatchObject({ state });
});
