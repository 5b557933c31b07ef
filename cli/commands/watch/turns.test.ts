import { expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { PlainCometbft } from '../../../test/support/chains/plain-cometbft.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { parseFleet } from '../../operations/discovery/fleet.ts';
import { createTurnScheduler } from './turns.ts';

const chain = new PlainCometbft(new VirtualClock());
const hub = [0, 1, 2].map((member) => chain.getEntry(member));

/** Each update takes 10 ms, unless `slow` has another time for it. */
const runRound = async (validators: unknown[], slow: Record<string, number> = {}) => {
  const clock = new VirtualClock();
  const starts: string[] = [];
  await clock.run(
    createTurnScheduler(clock)(parseFleet({ version: 1, validators }), async ({ id }) => {
      starts.push(`${id} at ${clock.monotonicMs()}`);
      await clock.sleep(durationMs(slow[id] ?? 10));
    }),
  );
  return { starts, endMs: clock.monotonicMs() };
};

test('validators take turns only with those that share their vantages', async () => {
  expect(await runRound([...hub, chain.getEntry(3, 'http://localhost:36657')])).toEqual({
    starts: ['hub-0 at 0', 'hub-3 at 0', 'hub-1 at 10', 'hub-2 at 20'],
    endMs: 30,
  });
});

test.each([
  { probeMs: 10_000, waitMs: 1_000 },
  { probeMs: 1_000, waitMs: 250 },
])(
  'with a probe every $probeMs ms, a slow validator delays the others by $waitMs ms',
  async ({ probeMs, waitMs }) => {
    const validators = hub.map((entry) => ({ ...entry, timing: { probeMs } }));
    expect(await runRound(validators, { 'hub-0': 5_000, 'hub-2': 8_000 })).toEqual({
      starts: ['hub-0 at 0', `hub-1 at ${waitMs}`, `hub-2 at ${waitMs}`],
      endMs: waitMs + 8_000,
    });
  },
);

test('Ethereum validators start together, so that their requests are batched', async () => {
  const validators = ['a', 'b'].map((digit) => ({
    id: `eth-${digit}`,
    chain: {
      kind: 'ethereum',
      mode: 'signer',
      genesisValidatorsRoot: `0x${'1'.repeat(64)}`,
      slotsPerEpoch: 32,
      publicKeys: [`0x${digit.repeat(96)}`],
    },
    vantages: [{ name: 'own', url: 'http://localhost:5052' }],
  }));
  expect((await runRound(validators)).starts).toEqual(['eth-a at 0', 'eth-b at 0']);
});
