import { afterEach, describe, expect, test, vi } from 'vitest';
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { Limits } from '../../../adapters/aws/stores/hourly-limit.ts';
import { toItem } from '../../../adapters/aws/stores/items.ts';
import { failoverName } from '../../../core/failover/execution-names.ts';
import {
  baton,
  client,
  enrolled,
  executions,
  hub,
  batonText,
  notices,
  records,
  stopTable,
  text,
  printedJson,
  useCli,
  set,
} from '../../support/cli/cli-harness.ts';
import { fencing, robin, t } from '../../support/core.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';
import { linesWith } from '../../support/cli/messages.ts';

useCli();
afterEach(() => {
  vi.unstubAllEnvs();
});

const reason = 'both vantages show no signature; the explorer shows them all';
const put = (item: Record<string, unknown>) =>
  client.send(new PutItemCommand({ TableName: 'baton', Item: toItem(item) }));

describe('an operator stops all failovers', () => {
  test('with one command, which is shown everywhere as a stop and not as a slashing', async () => {
    await enrolled();
    expect(await batonText('breaker', '--trip', '--reason', reason)).toBe(0);
    expect(text).toMatchSnapshot();
    expect(text).toContain('baton breaker --clear 1');
    await batonText('status');
    expect(linesWith(text.split('\n', 1), reason)).toMatchSnapshot();
    await batonText('breaker');
    expect(text).not.toMatch(/slashed|frozen|TwoSigners/i);
    await baton('doctor', 'hub-1');
    expect(
      (printedJson['findings'] as { check: string }[]).find(({ check }) => check === 'breaker'),
    ).toMatchObject({ state: 'fail', sentence: expect.stringContaining(reason) as string });
    await baton('breaker');
    expect(printedJson).toMatchObject({
      frozen: true,
      last: 1,
      open: [],
      stops: [{ number: 1, by: robin, reason, atMs: 1_700_000_000_000 }],
    });
  });
  test('the stop holds even if no alert can be sent, which is reported', async () => {
    await enrolled();
    set({ unreachable: true });
    expect(await batonText('breaker', '--trip')).toBe(0);
    expect(text).toMatchSnapshot();
    expect(await records().readBreaker()).toMatchObject({ suspicions: { last: 1 } });
  });
  test('--verbose shows why the alert was not sent', async () => {
    await enrolled();
    set({ unreachable: true });
    expect(await batonText('--verbose', 'breaker', '--trip')).toBe(0);
    expect(text).toMatchSnapshot();
  });
  test('the stop needs no reason, sends an alert, and is recorded once', async () => {
    await enrolled();
    expect(await baton('breaker', '--trip')).toBe(0);
    expect(printedJson).toMatchObject({
      frozen: true,
      stopped: true,
      last: 1,
      told: true,
      halfway: [],
    });
    expect(printedJson['reason']).toMatchSnapshot();
    expect(notices).toMatchObject([{ kind: 'trouble' }]);
    expect(notices[0]?.subject).toMatchSnapshot();
    expect(await baton('breaker', '--trip', '--reason', reason)).toBe(0);
    expect(printedJson).toMatchObject({ stopped: false, last: 1, told: false });
    expect(notices).toHaveLength(1);
  });
  test('the output lists validators without a signer, and the command to run after the stop', async () => {
    await enrolled();
    await put({ pk: 'lease#hub-1', ...fencing() });
    await batonText('breaker', '--trip');
    expect(text).toMatchSnapshot();
    expect(text).toContain('baton failover hub-1');
    expect(await batonText('breaker', '--clear', '1', '--reason', reason)).toBe(0);
    expect(text).toMatchSnapshot();
    expect(text).toContain('  next: baton failover hub-1');
  });
  test('with a corrupt breaker record, reports that everything is already stopped', async () => {
    await enrolled();
    await put({ pk: 'breaker#suspicions', last: 0, found: [] });
    expect(await baton('breaker', '--trip')).toBe(0);
    expect(printedJson).toMatchObject({ frozen: true, stopped: false, last: null });
  });
  test('is refused with an overlong reason, and without a table', async () => {
    await enrolled();
    expect(await baton('breaker', '--trip', '--reason', 'x'.repeat(501))).toBe(2);
    expect(await baton('breaker', '--trip', '--clear', '1', '--reason', reason)).toBe(2);
    expect(await records().readBreaker()).toEqual({ suspicions: undefined, clearance: undefined });
    await stopTable();
    expect(await baton('breaker', '--trip')).toBe(5);
  });
});

describe('failovers that are held back', () => {
  const execution = failoverName({ validator: hub, term: t(1), episode: 'feedbeef' });
  const nowMs = new VirtualClock().epochMs();
  const limits = () => new Limits({ client, table: 'baton' }, 1);
  test('are shown by chain, with the results of those that started', async () => {
    await enrolled();
    await limits().count('cometbft hub', { execution, nowMs });
    await limits().markNotified('cometbft hub', {
      notification: { id: 'one', by: 'limit' },
      nowMs,
    });
    executions.set(execution, { found: { status: 'SUCCEEDED' }, events: [] });
    await batonText('breaker');
    expect(text).toContain('baton breaker --lift hub-1');
    expect(text.split('\n').slice(1, 5)).toMatchSnapshot();
    await batonText('status');
    expect(text).toMatch(/^.*cometbft hub.*\n.*baton breaker\n/);
    expect(text.split('\n')[0]).toMatchSnapshot();
    await baton('breaker');
    expect(printedJson).toMatchObject({
      chains: [
        {
          chain: 'cometbft hub',
          most: 1,
          heldBy: 'limit',
          started: [{ execution, status: 'SUCCEEDED' }],
        },
      ],
    });
  });
  test('start when an operator lifts the limit for an hour', async () => {
    await enrolled();
    expect(await baton('breaker', '--lift', 'hub-1')).toBe(2);
    expect(await baton('breaker', '--lift', 'hub-7', '--reason', reason)).toBe(2);
    expect(await baton('breaker', '--lift', 'hub-1', '--reason', reason)).toBe(0);
    expect(printedJson).toEqual({
      lifted: 'cometbft hub',
      by: robin,
      reason,
      untilMs: nowMs + 3_600_000,
    });
    await batonText('breaker');
    expect(linesWith(text, '2023-11-14 23:13:20 UTC')).toMatchSnapshot();
  });
  test("by the fleet's limit are shown, and start when an operator lifts it", async () => {
    await enrolled();
    const full = new Limits({ client, table: 'baton' }, 1, 1);
    await full.count('all chains', { execution, nowMs });
    await full.markNotified('all chains', { notification: { id: 'one', by: 'limit' }, nowMs });
    await batonText('status');
    expect(text).toContain('baton breaker');
    expect(text.split('\n')[0]).toMatchSnapshot();
    await batonText('breaker');
    expect(text).toMatchSnapshot();
    expect(text).toContain('baton breaker --lift-fleet');
    await baton('breaker');
    expect(printedJson).toMatchObject({ fleet: { most: 1, started: 1, heldBy: 'limit' } });
    expect(await baton('breaker', '--lift-fleet')).toBe(2);
    expect(await baton('breaker', '--lift-fleet', '--trip', '--reason', reason)).toBe(2);
    expect(await baton('breaker', '--lift-fleet', '--reason', reason)).toBe(0);
    await batonText('status');
    expect(text).not.toContain('baton breaker');
  });
  test('report a corrupt count, and the limit can still be lifted', async () => {
    await enrolled();
    await put({ pk: 'breaker#starts#cometbft hub', version: 'x' });
    expect(await batonText('breaker')).toBe(0);
    expect(linesWith(text, 'breaker#starts#cometbft hub')).toMatchSnapshot();
    expect(await baton('breaker', '--lift', 'hub-1', '--reason', reason)).toBe(0);
  });
});
