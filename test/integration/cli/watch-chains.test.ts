import { describe, expect, test } from 'vitest';
import type { Send } from '../../../adapters/os/http-client.ts';
import { createConnect, createWatchChains } from '../../../chains/queries/index.ts';
import { monitors } from '../../../chains/registries/monitors.ts';
import { lookupPolicy } from '../../../chains/shared/rpc/request-policy.ts';
import { discover, graceMs } from '../../../cli/operations/discovery/discover.ts';
import { parseFleet } from '../../../cli/operations/discovery/fleet.ts';
import { watchOnce } from '../../../cli/commands/watch/once.ts';
import { resolveFromEnv } from '../../../core/config/secret-reference.ts';
import { tryParseAnyJson } from '../../../core/parse.ts';
import { epochMs } from '../../../core/safety/time.ts';
import { delayResponse } from '../../support/slow-endpoint.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { dayStartMs, type SimulatedNetwork } from '../../system/watch/network.ts';
import { networks } from '../../system/watch/networks.ts';

/** `baton watch --rpc URL --validator NAME --once` on every chain, with all monitors competing. */

const minuteMs = 60_000;

const watchAt = async (
  network: SimulatedNetwork,
  id: string | null,
  fromMs: number,
  latencyMs: number,
) => {
  const clock = new VirtualClock();
  const getElapsedMs = (): number => fromMs + clock.monotonicMs();
  clock.epochMs = () => epochMs(dayStartMs + getElapsedMs());
  const send: Send = async (request) => {
    const { url, body } = request;
    await delayResponse(clock, request, latencyMs);
    const path = `${url.pathname}${url.search}`;
    return network.respond({ path, body: tryParseAnyJson(body) }, getElapsedMs());
  };
  const options = { clock, send, resolveSecret: resolveFromEnv({}) };
  const connect = createConnect({ ...options, policy: lookupPolicy });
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
  return clock.run(watchOnce({ clock, chains: createWatchChains(options) }, fleet));
};

describe.each(Object.entries(networks))('%s', (_, createNetwork) => {
  const network = createNetwork();

  test.each([0, 2_200])('finds a healthy and a dead validator at %i ms', async (latencyMs) => {
    const healthy = await watchAt(
      network,
      network.validators[0]?.id ?? null,
      5 * minuteMs,
      latencyMs,
    );
    expect(healthy).toMatchObject([{ level: 'ok', verdict: 'healthy', status: 'active' }]);

    const outage = network.faults.find(
      ({ expected }) => 'NotSigning' in expected || 'Delinquent' in expected,
    );
    if (!outage) throw new Error('the network has no outage');
    const { validator, fromMs, expected } = outage;
    const dueMs = expected.NotSigning ?? expected.Delinquent ?? 0;
    expect(await watchAt(network, validator, fromMs + dueMs, latencyMs)).toMatchObject([
      { level: 'critical' },
    ]);
  });
});
