import { expect, test } from 'vitest';
import { makeConfig } from '../../../test/support/core.ts';
import { listUnreachable, reviewVantages, type StackNetwork } from './vantage-reach.ts';

const addresses: Readonly<Record<string, string[]>> = {
  'sentry.corp.example.com': ['10.0.3.10'],
  'rpc.example.com': ['93.184.216.34'],
};
const network = (hasSubnets: boolean): StackNetwork => ({
  hasSubnets: async () => hasSubnets,
  resolve: async (host) => addresses[host] ?? Promise.reject(new Error('ENOTFOUND')),
});
const seenFrom = (url: string) => ({ ...makeConfig(), vantages: [{ name: 'east', url }] });

test.each([
  ['http://10.0.3.10:26657', 1, 0],
  ['http://[fd00::1]', 1, 0],
  ['https://sentry.corp.example.com', 1, 0],
  ['http://sentry.internal', 1, 0],
  ['http://localhost:26657', 1, 1],
  ['https://rpc.example.com', 0, 0],
  ['https://unknown.example.com', 0, 0],
])('%s has %i problems without subnets, and %i with them', async (url, without, within) => {
  expect(await listUnreachable(network(false), seenFrom(url))).toHaveLength(without);
  expect(await listUnreachable(network(true), seenFrom(url))).toHaveLength(within);
});

test('validators that share a vantage share its warnings, which show no secret', async () => {
  const config = seenFrom('http://ops:SECRET@10.0.3.10');
  const warnings: string[] = [];
  const output = { progress: (line: string) => void warnings.push(line) };
  await reviewVantages({ network: network(false), output }, [{ config }, { config }]);
  expect(warnings).toEqual([
    expect.stringMatching(/^! hub-1 .* east .* VantageSubnetIds/),
    expect.stringContaining('auth.basic'),
  ]);
  expect(warnings.join()).not.toContain('SECRET');
});
