import { describe, expect, test } from 'vitest';
import { addSuspicion } from '../../../core/failover/limits/breaker.ts';
import { makeConfig, v } from '../../../test/support/core.ts';
import type { CosmosChainOptions } from '../../../test/support/chains/cosmos/chain.ts';
import { CosmosVantage } from '../../../test/support/chains/cosmos/watcher.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { RoundCache, type PreviousProbe } from '../../queries/index.ts';
import type { ProbeResult } from '../../interface/probe.ts';

const own = 5;
const { signal } = new AbortController();
const refused = { status: 429, text: '' };

/** A validator with nodes, probed every five seconds as Watch does. */
const setUp = (offender: number, options: CosmosChainOptions = {}) => {
  const vantage = new CosmosVantage({
    ...{ kind: 'plain', seats: 10, candidates: 12, window: 10, missRate: () => 0 },
    events: [{ type: 'double-sign', validator: offender, atMs: 10_500 }],
    ...options,
  });
  const config = makeConfig({ chain: vantage.chain.getConfig(own) });
  let previous: PreviousProbe | null = null;
  /** @returns the results that report an offence. */
  const probeUntil = async (endMs: number): Promise<ProbeResult[]> => {
    const found: ProbeResult[] = [];
    for (; vantage.atMs <= endMs; vantage.atMs += 5_000) {
      const { result, memory } = await vantage.chains.probe(
        config,
        'east',
        previous,
        signal,
        new RoundCache(),
      );
      previous = { memory, agoMs: 5_000 };
      if (result.slashed !== undefined) found.push(result);
    }
    return found;
  };
  const refuse = (prefix: string | null): void => {
    vantage.intercept = (path) =>
      prefix !== null && path.startsWith(prefix) ? refused : undefined;
  };
  const countRequests = (prefix: string): number =>
    vantage.requests.filter((path) => path.startsWith(prefix)).length;
  return { vantage, probeUntil, refuse, countRequests };
};

describe("somebody else's evidence is no offence", () => {
  test('in a block of 20 MB', async () => {
    const { probeUntil, countRequests } = setUp(7, { blockBytes: 20_000_000 });
    expect(await probeUntil(60_000)).toEqual([]);
    expect(countRequests('/block?')).toBe(1);
  });

  test('in a block that can never be read, which is given up', async () => {
    const { probeUntil, refuse, countRequests } = setUp(7, { blockMs: 1_000 });
    refuse('/block?');
    expect(await probeUntil(2_400_000)).toEqual([]);
    expect(countRequests('/block?')).toBe(11);
  });
});

describe('its own evidence is found', () => {
  test('in a block of 20 MB', async () => {
    expect(await setUp(own, { blockBytes: 20_000_000 }).probeUntil(60_000)).toHaveLength(1);
  });

  test('after the block was refused, and then everything', async () => {
    const { probeUntil, refuse } = setUp(own);
    refuse('/block?');
    expect(await probeUntil(40_000)).toEqual([]);
    refuse('/');
    expect(await probeUntil(60_000)).toEqual([]);
    refuse(null);
    expect((await probeUntil(120_000))[0]?.slashed).toEqual(wording('20000002'));
  });

  test('on a chain with more blocks than a probe reads', async () => {
    const { probeUntil, countRequests } = setUp(own, { blockMs: 200 });
    expect(await probeUntil(30_000)).toHaveLength(1);
    expect(countRequests('/commit?height=20000053')).toBe(0);
  });

  test('among the blocks of an outage, even if their headers are refused at first', async () => {
    const { probeUntil, refuse } = setUp(own, { blockMs: 1_000 });
    await probeUntil(5_000);
    refuse('/');
    await probeUntil(300_000);
    refuse('/blockchain');
    expect(await probeUntil(320_000)).toEqual([]);
    refuse(null);
    expect(await probeUntil(400_000)).toHaveLength(1);
  });

  test('by the tombstone, if the block cannot be read', async () => {
    const { vantage, probeUntil, refuse } = setUp(own, { kind: 'sdk' });
    vantage.intercept = (path) => (/^\/(block\?|abci)/.test(path) ? refused : undefined);
    expect(await probeUntil(60_000)).toEqual([]);
    refuse('/block?');
    expect((await probeUntil(70_000))[0]?.slashed).toEqual(wording());
  });

  test('by the tombstone, if the watcher started later', async () => {
    const { vantage, probeUntil, countRequests } = setUp(own, { kind: 'sdk' });
    vantage.atMs = 600_000;
    expect((await probeUntil(660_000))[0]?.slashed).toEqual(wording());
    expect(countRequests('/abci_query')).toBe(1);
  });
});

test('the tombstone does not freeze the fleet again after the evidence was cleared', async () => {
  const [evidence, tombstone] = await setUp(own, { kind: 'sdk' }).probeUntil(60_000);
  const toSuspicion = (result: ProbeResult | undefined) =>
    ({
      kind: 'slashed',
      validator: v,
      what: 'x',
      by: 'watch',
      atMs: 1,
      offences: result?.offences ?? [],
    }) as const;
  const suspicions =
    addSuspicion({ suspicions: undefined, clearance: undefined }, toSuspicion(evidence)) ??
    undefined;
  const clearance = {
    through: 1,
    history: [{ through: 1, by: 'operator', reason: 'checked', atMs: 2 }],
  };
  expect(tombstone?.slashed).toEqual(wording());
  expect(addSuspicion({ suspicions, clearance }, toSuspicion(tombstone))).toBeNull();
});

test('jail for downtime is no offence', async () => {
  const missRate = (validator: number): number => Number(validator === own);
  expect(await setUp(7, { kind: 'sdk', minSigned: 0.5, missRate }).probeUntil(60_000)).toEqual([]);
});
