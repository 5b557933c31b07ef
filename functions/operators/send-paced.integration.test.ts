import { expect, test, vi } from 'vitest';
import { toAlert, type Alert } from '../../adapters/alerts/alert.ts';
import { Outbox } from '../../adapters/aws/stores/outbox.ts';
import { durationMs } from '../../core/safety/time.ts';
import { RateLimits } from '../../test/support/alerts/chat-services.ts';
import { makeSnsMessage } from '../../test/support/aws/sns.ts';
import { MemoryTable } from '../../test/support/memory-table.ts';
import { VirtualClock } from '../../test/support/virtual-clock.ts';
import { sendPaced, type Delivery } from './send-paced.ts';

/** Concurrent invocations share the real outbox on the simulated table. */

const { signal } = new AbortController();

const setUp = () => {
  const clock = new VirtualClock();
  const deps = { clock, outbox: new Outbox(new MemoryTable().connect()) };
  const limits = new RateLimits();
  limits.nowMs = () => clock.epochMs();
  const chat = { isUp: true, messages: [] as string[] };
  const send = async ({ text }: Alert): Promise<Delivery> => {
    await clock.sleep(durationMs(200));
    const taken = chat.isUp && limits.admit('telegram') === undefined;
    if (taken) chat.messages.push(text);
    return { taken, how: 'refused' };
  };
  const invoke = (index: number, severity = 'warning', length = 200): Promise<Delivery> => {
    const message = `<${index}> ${'x'.repeat(length)}`;
    const sns = makeSnsMessage({ id: `m-${index}`, message }, { kind: 'trouble', severity });
    const untilMs = clock.monotonicMs() + 120_000;
    const remainingMs = (): number => untilMs - clock.monotonicMs();
    const paced = { name: 'relay#chat', intervalMs: 3_100, send, remainingMs };
    return sendPaced(deps, { chat: paced, alert: toAlert(sns, 'baton') }, signal);
  };
  const wait = (ms: number): Promise<void> => clock.run(clock.sleep(durationMs(ms)));
  const listSent = (): number[] =>
    [...chat.messages.join().matchAll(/<(\d+)>/g)].map(([, index]) => Number(index));
  return { ...deps, chat, limits, invoke, wait, listSent };
};
const indexes = Array.from({ length: 100 }, (_, index) => index);

test('a burst of 100 arrives once and within the rate limit, critical ones first', async () => {
  const { clock, chat, limits, invoke, listSent } = setUp();
  const results = await clock.run(
    Promise.all(indexes.map((index) => invoke(index, index === 99 ? 'critical' : 'warning'))),
  );
  expect(results.filter(({ how }) => how === 'queued')).toHaveLength(99);
  expect(results.every(({ taken }) => taken)).toBe(true);
  expect(listSent().sort((a, b) => a - b)).toEqual(indexes);
  // The first message may leave before the others have arrived.
  expect(chat.messages.slice(0, 2).join()).toContain('<99>');
  expect(limits.refused).toBe(0);
});

test("a sender that runs out of time fails, and Lambda's retry sends the rest", async () => {
  const { clock, invoke, listSent } = setUp();
  const burst = indexes.slice(0, 50);
  const results = await clock.run(Promise.all(burst.map((index) => invoke(index, 'info', 2_500))));
  const failed = burst.filter((index) => !results[index]?.taken);
  expect(failed).toHaveLength(1);
  expect(await clock.run(invoke(failed[0] ?? 0, 'info', 2_500))).toMatchObject({ taken: true });
  expect(listSent().sort((a, b) => a - b)).toEqual(burst);
});

test('alerts that wait in the outbox arrive although the table fails meanwhile', async () => {
  const { clock, outbox, limits, invoke, wait, listSent } = setUp();
  const burst = indexes.slice(0, 10);
  const results = Promise.all(burst.map((index) => invoke(index, 'critical', 2_500)));
  await wait(5_000);
  for (const call of ['read', 'remove', 'unlock'] as const) {
    vi.spyOn(outbox, call).mockRejectedValue(new Error('down'));
  }
  await clock.run(results);
  expect([listSent().sort((a, b) => a - b), limits.refused]).toEqual([burst, 0]);
});

test('alerts wait for a chat that is down, for an hour', async () => {
  const { clock, chat, invoke, wait, listSent } = setUp();
  chat.isUp = false;
  expect(await clock.run(invoke(1))).toMatchObject({ taken: false });
  await wait(1_800_000);
  await clock.run(invoke(2));
  await wait(1_800_000);
  chat.isUp = true;
  await clock.run(invoke(3));
  await clock.run(invoke(3));
  expect(listSent().sort((a, b) => a - b)).toEqual([2, 3]);
});
