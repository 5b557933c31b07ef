import { SSMClient } from '@aws-sdk/client-ssm';
import { describe, expect, test } from 'vitest';
import * as z from 'zod';
import { durationMs } from '../../../core/safety/time.ts';
import { VirtualClock } from '../../../test/support/virtual-clock.ts';
import {
  Refusal,
  someSignal,
  createWire,
  type FakeResponse,
} from '../../../test/support/chains/wire.ts';
import { wording } from '../../../test/support/message-matchers.ts';
import { SecretParameter } from './parameter.ts';

const name = '/baton/relay';
const fix = wording('docs/guides/alerts.md');
const schema = z.strictObject({ all: z.array(z.strictObject({ key: z.string().length(8) })) });
const good = { all: [{ key: 'SECRET00' }] };
const holding = (value: unknown): FakeResponse => ({
  Parameter: { Name: name, Value: typeof value === 'string' ? value : JSON.stringify(value) },
});
const parameterWith = (answer: (index: number) => FakeResponse) => {
  const { sent, options } = createWire((_, index) => answer(index));
  const clock = new VirtualClock();
  return {
    sent,
    clock,
    parameter: new SecretParameter({ client: new SSMClient(options), name, schema, clock, fix }),
  };
};
const wait = (clock: VirtualClock, ms: number): Promise<void> =>
  clock.run(clock.sleep(durationMs(ms)));

describe('the parameter', () => {
  test('is read decrypted, by its name', async () => {
    const { sent, parameter } = parameterWith(() => holding(good));
    const signal = someSignal();
    expect(await parameter.read(signal)).toEqual(good);
    expect(sent).toEqual([
      { action: 'GetParameter', input: { Name: name, WithDecryption: true }, signal },
    ]);
  });
  test('is read again after a minute, so that a new secret takes effect', async () => {
    const next = { all: [] };
    const { sent, clock, parameter } = parameterWith((index) => holding(index === 0 ? good : next));
    await parameter.read();
    await wait(clock, 59_999);
    expect([await parameter.read(), sent.length]).toEqual([good, 1]);
    await wait(clock, 1);
    expect([await parameter.read(), sent.length]).toEqual([next, 2]);
  });
  test.each<[string, FakeResponse, string]>([
    ['refused', new Refusal('AccessDeniedException'), 'AccessDeniedException'],
    ['lost', new Error('socket hang up'), 'Error'],
  ])('that is %s is an error, and is not cached', async (_, answer, kind) => {
    const { sent, parameter } = parameterWith((index) => (index === 0 ? answer : holding(good)));
    await expect(parameter.read()).rejects.toMatchObject({
      code: 'WorkflowFailed',
      message: wording('/baton/relay', kind),
      field: name,
      fix,
      cause: expect.objectContaining({ name: kind }) as Error,
    });
    expect([await parameter.read(), sent.length]).toEqual([good, 2]);
  });
});

describe('an invalid value', () => {
  test.each<[string, FakeResponse, string[]]>([
    ['does not exist', new Refusal('ParameterNotFound'), ['/baton/relay']],
    ['no JSON', holding('SECRET00'), ['/baton/relay']],
    ['nothing', {}, ['/baton/relay']],
    ['a text', holding('"SECRET00"'), ['/baton/relay']],
    ['one field more', holding({ ...good, SECRET00: 1 }), ['/baton/relay']],
    [
      'a wrong field',
      holding({ all: [{ key: 'SECRET00' }, { key: 'SECRET000' }] }),
      ['/baton/relay', 'all.1.key'],
    ],
  ])('is reported by field name only: %s', async (_, answer, data) => {
    const failure: unknown = await parameterWith(() => answer)
      .parameter.read()
      .catch((error: unknown) => error);
    expect(failure).toMatchObject({
      code: 'ConfigInvalid',
      message: wording(...data),
      field: name,
      fix,
    });
    expect(failure).not.toHaveProperty('cause');
    expect(JSON.stringify(failure) + String((failure as Error).stack)).not.toContain('SECRET00');
  });
});
