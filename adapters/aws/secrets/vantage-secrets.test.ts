import type { GetParameterCommand, SSMClient } from '@aws-sdk/client-ssm';
import { expect, test, vi } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { resolveFromParameters } from './vantage-secrets.ts';

const setUp = (values: Record<string, string>) => {
  const clock = new VirtualClock();
  const store = { values, reads: 0, failure: '' };
  const send = async ({ input }: GetParameterCommand): Promise<unknown> => {
    store.reads += 1;
    const Value = store.values[String(input.Name)];
    const name = store.failure || (Value === undefined ? 'ParameterNotFound' : '');
    if (name !== '') throw Object.assign(new Error('refused'), { name });
    return { Parameter: { Value } };
  };
  const connect = () => ({ client: { send } as unknown as SSMClient, path: '/baton/vantage/' });
  const resolve = resolveFromParameters({ connect, clock });
  const wait = (ms: number): Promise<void> => clock.run(clock.sleep(durationMs(ms)));
  return { store, resolve, wait, read: () => resolve({ parameter: 'a' }) };
};

test('reads a secret once for all requests, and again after ten minutes', async () => {
  const { store, read, wait } = setUp({ '/baton/vantage/a': 'old\n' });
  expect(await Promise.all([read(), read()])).toEqual(['old', 'old']);
  store.values['/baton/vantage/a'] = 'new';
  await wait(599_000);
  expect([await read(), store.reads]).toEqual(['old', 1]);
  await wait(1_000);
  expect(await read()).toBe('new');
});

test('keeps the last value while Parameter Store is down, but not after a deletion', async () => {
  const { store, read, wait } = setUp({ '/baton/vantage/a': 'key' });
  await read();
  store.failure = 'ThrottlingException';
  await wait(600_000);
  expect(await read()).toBe('key');
  Object.assign(store, { failure: '', values: {} });
  await wait(10_000);
  await expect(read()).rejects.toThrow(wording('/baton/vantage/a'));
});

test('names the cause of a failure, and tries again after ten seconds', async () => {
  const { store, read, wait } = setUp({ '/baton/vantage/a.moving': 'key' });
  store.failure = 'AccessDeniedException';
  await expect(read()).rejects.toThrow(wording('/baton/vantage/a', 'AccessDeniedException'));
  store.failure = '';
  await expect(read()).rejects.toThrow();
  await wait(10_000);
  expect(await read()).toBe('key');
});

test('never reads the environment, which holds the credentials of AWS', async () => {
  vi.stubEnv('AWS_SECRET_ACCESS_KEY', 'secret');
  await expect(setUp({}).resolve({ env: 'AWS_SECRET_ACCESS_KEY' })).rejects.toThrow(
    wording('baton watch'),
  );
  vi.unstubAllEnvs();
});
