import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { systemClock } from '../../../../adapters/os/clock.ts';
import { BulkQueue } from './bulk-queue.ts';

const create = () => {
  const queue = new BulkQueue(systemClock);
  const signed: string[] = [];
  const request = (type: string, count = 1) =>
    Promise.all(
      Array.from({ length: count }, () => queue.wait({ type }).then(() => signed.push(type))),
    );
  return { queue, signed, request };
};

test.each(['ATTESTATION', 'BLOCK_V2', 'RANDAO_REVEAL', 'SYNC_COMMITTEE_MESSAGE'])(
  '%s does not wait for a burst, in which proofs go before registrations',
  async (type) => {
    const { signed, request } = create();
    const bursts = [request('VALIDATOR_REGISTRATION', 100), request('AGGREGATION_SLOT', 100)];
    await setImmediate();
    await Promise.all([request(type), ...bursts]);
    expect(signed.indexOf(type)).toBeLessThan(2);
    expect(signed.indexOf('VALIDATOR_REGISTRATION')).toBe(101);
  },
);

test('a new connection pauses a burst, but not for good', async () => {
  const { queue, signed, request } = create();
  void queue.pauseFor(new Promise(() => undefined));
  const burst = request('AGGREGATION_SLOT', 3);
  for (let turn = 0; turn < 10; turn += 1) await setImmediate();
  expect(signed).toEqual([]);
  await burst;
});
