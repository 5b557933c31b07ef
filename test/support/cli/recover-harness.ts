import { join } from 'node:path';
import { expect } from 'vitest';
import { LeaseStore } from '../../../adapters/aws/stores/lease.ts';
import type { Prospect } from '../../../core/failover/readiness/proof-outlook.ts';
import {
  baton,
  client,
  dir,
  enrolled,
  hub,
  records,
  set,
  started,
  printedJson,
} from './cli-harness.ts';
import { amber, birch, makeReport } from '../core.ts';

/**
 * Fixtures for `baton recover`: a single-node validator whose machine is lost, and its replacement,
 * birch.
 */

export const principal = `arn:aws:sts::123456789012:assumed-role/node/${birch}`;
export const roleSession = (role: string, name: string): string =>
  `arn:aws:sts::123456789012:assumed-role/baton-${role}/${name}`;
export const newNodeArgs = ['--id', birch, '--principal', principal, '--power'];
export const path = (): string => join(dir, 'validators.yaml');
export const leases = (): LeaseStore => new LeaseStore({ client, table: 'baton' });
export const recover = (...more: string[]): Promise<number> =>
  baton('recover', 'hub-1', '--to', 'birch', '--file', path(), ...more);

/** Makes amber the only node, and applies the test's other changes. */
export const withOnlyAmber =
  (change: (item: Record<string, unknown>) => void = () => undefined) =>
  (item: Record<string, unknown>): void => {
    item['nodes'] = (item['nodes'] as unknown[]).slice(0, 1);
    change(item);
  };
export const withAmber = (options: Record<string, unknown>) => (item: Record<string, unknown>) => {
  item['nodes'] = (item['nodes'] as Record<string, unknown>[]).map((node) => ({
    ...node,
    ...options,
  }));
};
export const withEc2State = (state: string | undefined) => ({
  agents: async () => ({}),
  machines: async () => ({ [amber]: state === undefined ? undefined : { state, tag: 'baton' } }),
});

let sequence = 7;
export const reportFromBirch = async (
  options: Partial<ReturnType<typeof makeReport>> = {},
): Promise<void> => {
  sequence += 1;
  const { armedTerm: _none, ...report } = makeReport({
    node: birch,
    sequence,
    signing: false,
    armed: false,
    ...options,
  });
  await records().writeReport(report);
};

/** amber has reported and is now terminated, and birch's guard is running. */
export const loseAmber = async (change?: Parameters<typeof withOnlyAmber>[0]): Promise<void> => {
  await enrolled(withOnlyAmber(change));
  await records().writeReport(makeReport({ sequence: 7 }));
  set({ onSleep: () => reportFromBirch(), stack: withEc2State('terminated') });
};
export const evidence = (): Prospect[] => printedJson['evidence'] as Prospect[];
export const expectNothingStarted = async (): Promise<void> => {
  expect(started).toEqual([]);
  expect(await leases().read(hub)).toMatchObject({ term: 1, holder: amber, phase: 'HELD' });
};
