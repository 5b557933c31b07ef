import { expect, test } from 'vitest';
import { createChains } from '../../chains/queries/index.ts';
import { toMonitored } from '../../core/config/monitored.ts';
import { evaluateSample } from '../../core/watch/verdict.ts';
import { amber, makeConfig, makeReport } from '../../test/support/core.ts';
import { FakeWorld, never } from '../../test/support/deps.ts';
import { probeAll } from './probe-vantages.ts';

const config = makeConfig({
  chain: {
    kind: 'systemd',
    progressPath: '/info',
    progressPointer: '/height',
    headPath: '/chain',
    headPointer: '/height',
  },
});
const height = { status: 200, text: '{"height":100}' };

test.each([
  ['a gateway error', { status: 502, text: '' }],
  ['a gateway timeout', { status: 504, text: '' }],
  ['an error of its own', { status: 500, text: '{"message":"wallet locked"}' }],
  ['an error page', { status: 200, text: '<html>' }],
  ['a document without the progress', { status: 200, text: '{}' }],
  ['no response', new Error('ECONNRESET')],
])('%s counts as a miss, unless a guard or a vantage sees the daemon work', async (_, reply) => {
  const observe = async (broken: string[], distress: string | null, watched = false) => {
    const world = new FakeWorld();
    world.reports.set(amber, makeReport({ node: amber, signing: true, height: 100, distress }));
    const chains = createChains(({ name }) => async ({ pathname }) => {
      if (pathname === '/chain' || !broken.includes(name)) return height;
      if (reply instanceof Error) throw reply;
      return reply;
    });
    const probed = watched ? toMonitored(config) : config;
    const round = await probeAll(
      { ...world.deps(), chains },
      probed,
      { memories: {}, agoMs: 0 },
      never,
    );
    return evaluateSample(round.sample, config.policy.verdict);
  };
  const down = 'ValidatorDown: it is failed.';
  expect(await observe(['east', 'west'], down)).toBe('failing');
  expect(await observe(['east', 'west'], null)).toBe('unobservable');
  expect(await observe(['east', 'west'], null, true)).toBe('failing');
  expect(await observe(['east'], down)).toBe('signing');
});
