import { describe, expect, test } from 'vitest';
import type { Notice } from '../../../core/approvals/notice.ts';
import { toMonitored } from '../../../core/config/monitored.ts';
import { WatchedStack } from '../../../test/support/cli/watched-stack.ts';
import { makeConfig } from '../../../test/support/core.ts';
import { advancedHead, notInSet } from '../../../chains/interface/probe.ts';
import { networks } from '../../../test/system/watch/networks.ts';

/** The probes see the validator leave the set, and the chain's real monitor cannot say why. */

const start = async (name: string, hasNodes: boolean) => {
  const network = networks[name]!();
  const truth = { hasSeat: true, isRefused: false };
  const respond: typeof network.respond = (request, atMs) =>
    truth.isRefused ? { status: 404, text: '' } : network.respond(request, atMs);
  const stack = new WatchedStack({ network: { ...network, respond } });
  stack.chains = {
    ...stack.chains,
    probe: async () => {
      const head = stack.clock.monotonicMs() + 1;
      return truth.hasSeat ? advancedHead(head, head, true, '') : notInSet(head, null, '');
    },
  };
  // That mute is the usual answer to a vantage that refuses queries.
  const config = makeConfig({ ...network.validators[0], health: { mute: ['HealthUnknown'] } });
  await stack.add(hasNodes ? config : toMonitored(config));
  return async (minutes: number, change: Partial<typeof truth> = {}): Promise<Notice[]> => {
    Object.assign(truth, change);
    await stack.run(minutes);
    return stack.notices.splice(0).filter(({ severity }) => severity !== 'info');
  };
};

const page = { severity: 'critical', message: expect.stringContaining('NotInSet') as string };

describe.each(['cosmos', 'ethereum', 'solana', 'near', 'polkadot'])('%s', (name) => {
  test.each([true, false])(
    'a lost seat pages at once, and resolves (nodes: %s)',
    async (hasNodes) => {
      const run = await start(name, hasNodes);
      expect(await run(1)).toEqual([]);
      expect(await run(1, { hasSeat: false, isRefused: true })).toMatchObject([page]);
      expect(await run(2)).toEqual([]);
      expect(await run(3, { hasSeat: true })).toMatchObject([{ over: true }]);
    },
  );

  test.each([
    ['has never been read', true],
    ['still shows the seat', false],
  ])('it pages after five minutes if duty health %s', async (_, isRefused) => {
    const run = await start(name, true);
    expect(await run(5, { hasSeat: false, isRefused })).toEqual([]);
    expect(await run(2)).toMatchObject([page]);
  });
});
