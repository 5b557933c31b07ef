import { beforeEach, expect, test } from 'vitest';
import * as z from 'zod';
import { SecretParameter } from '../../../adapters/aws/secrets/parameter.ts';
import {
  baton,
  batonText,
  parameters,
  text,
  printedJson,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { ParameterStore, stackKey, stackKeyId } from '../../support/aws/parameter-store.ts';
import { VirtualClock } from '../../support/virtual-clock.ts';

useCli();

const names = ['/baton/slack', '/baton/power/amber'];
const Tags = [{ Key: 'team', Value: 'staking' }];

const fill = (store: ParameterStore) => {
  store.put({ Name: names[0], Value: '"OLD-SECRET"', Tags });
  store.put({ Name: names[0], Value: '"SECRET"', Description: 'Ours.', Overwrite: true });
  store.put({ Name: '/baton/notes', Value: 'no secret of Baton' });
  store.put({
    Name: '/baton/relay',
    Value: '"x"',
    KeyId: `arn:aws:kms:us-east-1:123456789012:key/${stackKeyId}`,
  });
  store.put({ Name: names[1], Value: '"SECRET"', Type: 'String' });
};

const readByFunctions = (store: ParameterStore) =>
  Promise.all(
    names.map((name) =>
      new SecretParameter({
        client: store.createClient('function'),
        name,
        schema: z.string(),
        clock: new VirtualClock(),
        fix: '',
      }).read(),
    ),
  );

const findExposed = (store: ParameterStore) =>
  [...store.versions.values()]
    .flat()
    .filter(({ Value, KeyId }) => Value?.includes('SECRET') && KeyId !== stackKey);

beforeEach(() => fill(parameters));

test('doctor lists the exposed secrets and names lock-secrets, which leaves no readable version', async () => {
  await batonText('doctor');
  expect(text).toMatch(/\/baton\/slack, \/baton\/power\/amber.*\n.*baton lock-secrets/);
  expect(await baton('lock-secrets', '--yes')).toBe(0);
  expect(printedJson).toEqual({ key: stackKey, locked: names, stranded: [] });
  expect(text).not.toContain('SECRET');
  expect(findExposed(parameters)).toEqual([]);
  expect([...parameters.versions.keys()]).toEqual(['/baton/notes', '/baton/relay', ...names]);
  expect(parameters.versions.get('/baton/slack')).toMatchObject([{ Tags, Description: 'Ours.' }]);
  await batonText('doctor');
  expect(text).not.toContain('lock-secrets');
  expect(await batonText('lock-secrets')).toBe(0);
  expect(text).toMatchSnapshot();
});

test('nothing changes without confirmation', async () => {
  expect(await baton('lock-secrets')).not.toBe(0);
  expect(findExposed(parameters)).toHaveLength(3);
});

test.each(Array.from({ length: 14 }, (_, index) => index))(
  'interrupted at call %i, functions can read every secret, and a second run locks the rest',
  async (cut) => {
    const store = new ParameterStore();
    fill(store);
    let calls = 0;
    store.beforeCall = async () => {
      expect(await readByFunctions(store)).toEqual(['SECRET', 'SECRET']);
      calls += 1;
      if (calls === cut + 1) throw new Error('SECRET is refused');
    };
    const failure = store.secrets().lock();
    await expect(failure).rejects.toMatchObject({
      code: 'CommandFailed',
      message: expect.not.stringContaining('SECRET') as string,
    });
    await store.secrets().lock();
    expect(findExposed(store)).toEqual([]);
    expect(await readByFunctions(store)).toEqual(['SECRET', 'SECRET']);
    expect(store.versions.size).toBe(4);
  },
);
