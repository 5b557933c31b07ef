import { describe, expect, test } from 'vitest';
import { createChains, type Connect } from '../../../chains/index.ts';
import { monitors } from '../../../chains/monitors.ts';
import { discover, graceMs } from '../../../cli/operations/discovery/discover.ts';
import { parseFleet } from '../../../cli/operations/discovery/fleet.ts';
import { watchOnce } from '../../../cli/commands/watch/once.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { dayStartMs, type SimulatedNetwork } from '../../system/watch/network.ts';
import { networks } from '../../system/watch/networks.ts';

/** `baton watch --rpc URL --validator NAME --once` on every chain, with all monitors competing. */

const minuteMs = 60_000;

const watchAt = async (network: SimulatedNetwork, id: string | null, fromMs: number) => {
  const clock = new VirtualClock();
  const getElapsedMs = (): number => fromMs + clock.monotonicMs();
  clock.epochMs = () => epochMs(dayStartMs + getElapsedMs());
  const connect: Connect =
    () =>
    async ({ pathname, search }, { body }) =>
      network.respond({ path: `${pathname}${search}`, body }, getElapsedMs());
  const chain = network.validators.find((validator) => validator.id === id)?.chain;
  const fields = ['voteAccount', 'accountId', 'stash', 'publicKeys', 'publicKey'];
  const query = String(fields.map((field) => chain?.[field]).find(Boolean));
  const validators = await clock.run(
    discover(
      { clock, connect, monitors, warn: (message) => expect.fail(message) },
      { urls: ['http://localhost'], queries: [query], waitMs: graceMs.watching },
    ),
  );
  const fleet = parseFleet({ version: 1, validators });
  return clock.run(watchOnce({ clock, chains: createChains(connect) }, fleet));
};

describe.each(Object.entries(networks))('%s', (_, createNetwork) => {
  test('finds a healthy validator, and later a dead one', async () => {
    const network = createNetwork();
    const healthy = await watchAt(network, network.validators[0]?.id ?? null, 5 * minuteMs);
    expect(healthy).toMatchObject([{ level: 'ok', verdict: 'healthy', status: 'active' }]);

    const outage = network.faults.find(
      ({ expected }) => 'NotSigning' in expected || 'Delinquent' in expected,
    );
    if (!outage) throw new Error('the network has no outage');
    const { validator, fromMs, expected } = outage;
    const dueMs = expected.NotSigning ?? expected.Delinquent ?? 0;
    expect(await watchAt(network, validator, fromMs + dueMs)).toMatchObject([
      { level: 'critical' },
    ]);
  });
});
