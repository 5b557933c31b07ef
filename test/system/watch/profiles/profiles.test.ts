import { describe, expect, test } from 'vitest';
import type { HttpRequest } from '../../../../chains/shared/rpc/http.ts';
import { createChains } from '../../../../chains/queries/index.ts';
import { monitors } from '../../../../chains/registries/monitors.ts';
import { registry } from '../../../../chains/registries/chains.ts';
import { createEndpoint } from '../../../../chains/shared/rpc/round-cache.ts';
import { parseValidatorsFile } from '../../../../core/config/validators-file.ts';
import { epochMs, monotonicMs } from '../../../../core/safety/time.ts';
import { summarizeHealth, type HealthSummary } from '../../../../core/health/summary.ts';
import { HealthMonitor } from '../../../../functions/watch/duty-health/health-monitor.ts';
import { dayStartMs } from '../network.ts';
import { profiles } from './index.ts';
import type { ProfileCase } from './profile.ts';

const roundMs = 5_000;
const url = 'http://east.invalid';
const { signal } = new AbortController();

/** Runs the real look-up, probes and monitor through one vantage, on a virtual clock. */
const watch = async (
  kind: string,
  { create, fromMs = 0, untilMs }: ProfileCase,
): Promise<HealthSummary | undefined> => {
  const network = create();
  const { validator } = network;
  let atMs = fromMs;
  const request: HttpRequest = async ({ pathname, search }, { body }) =>
    network.respond({ path: pathname + search, body }, atMs);
  const endpoint = { ...createEndpoint(url, signal), request };
  const chain =
    typeof validator === 'string'
      ? (await monitors[kind]?.findValidator(endpoint, validator))?.chain
      : validator;
  const validators = [{ id: 'own', chain, vantages: [{ name: 'east', url }] }];
  const fleet = parseValidatorsFile({ version: 1, validators }, registry).monitored ?? [];
  const monitor = new HealthMonitor({
    clock: {
      epochMs: () => epochMs(dayStartMs + atMs),
      monotonicMs: () => monotonicMs(atMs),
      sleep: async () => undefined,
      timeout: () => signal,
    },
    chains: createChains(() => request),
    notify: { send: async () => true },
    load: async () => undefined,
  });
  for (; atMs <= untilMs; atMs += roundMs) await monitor.round(fleet, signal);
  const [health] = monitor.list();
  return health && summarizeHealth(health, dayStartMs + untilMs);
};

describe.each(profiles)('$name', ({ kind, cases }) => {
  test.each(Object.entries(cases))('%s', async (_, profileCase) => {
    const { expected } = profileCase;
    const summary = await watch(kind, profileCase);
    const conditions = summary?.conditions.map(({ type }) => type).sort();
    expect({ ...summary, conditions }, JSON.stringify(summary)).toMatchObject({
      ...expected,
      conditions: expected.conditions.toSorted(),
    });
  });
});
