import { PutItemCommand, DeleteItemCommand } from '@aws-sdk/client-dynamodb';
import { afterEach, expect, test, vi } from 'vitest';
import {
  baton,
  client,
  batonText,
  set,
  text,
  printedJson,
  useCli,
  expectError,
} from '../../support/cli/cli-harness.ts';
import { makeLargeFleet } from '../../support/cli/large-fleet.ts';

useCli();
afterEach(() => vi.unstubAllEnvs());

const put = (Item: NonNullable<PutItemCommand['input']['Item']>) =>
  client.send(new PutItemCommand({ TableName: 'baton', Item }));
const fill = () => Promise.all([...makeLargeFleet(30, 1_700_000_000_000).values()].map(put));

test('a large fleet shows a count and the validators that are down, and the rest on request', async () => {
  await fill();
  await batonText('status');
  expect(text).toContain('hub-19, hub-20, ');
  expect(text.split('\n').slice(0, 3).join('\n')).toMatchSnapshot();
  expect(text.split('\n').length).toBeLessThan(16);
  await batonText('status', '--all');
  const ids: string[] = text.match(/^hub-\d+/gm) ?? [];
  expect(ids).toHaveLength(30);
  expect(ids.indexOf('hub-30')).toBeLessThan(ids.indexOf('hub-1'));
  expect(await baton('status')).toBe(0);
  expect((printedJson['validators'] as unknown[])[29]).toMatchObject({
    validator: 'hub-30',
    health: 'failing',
    missed: 43,
  });
});

test('a role that may not read in batches gets the same result', async () => {
  await fill();
  await batonText('status');
  const before = text;
  const denied = Object.assign(new Error('no'), { name: 'AccessDeniedException' });
  client.middlewareStack.add(
    (next, { commandName }) =>
      (args) =>
        commandName === 'BatchGetItemCommand' ? Promise.reject(denied) : next(args),
  );
  await batonText('status');
  expect(text).toBe(before);
});

test('one broken item hides no other validator, and is still an error', async () => {
  await fill();
  await put({ pk: { S: 'lease#hub-2' } });
  expect(await batonText('status')).not.toBe(0);
  expect(text).toMatch(/hub-19, hub-20.*lease#hub-2/s);
  await baton('status');
  expectError({ code: 'LeaseInvalid' });
});

test('a terminal shows local time beside UTC', async () => {
  await fill();
  vi.stubEnv('TZ', 'Europe/Berlin');
  set({ terminal: true });
  await batonText('status', 'hub-30');
  expect(text).toContain('2023-11-14 22:11:20 UTC (23:11 CET)');
});

test('a validator whose configuration is gone is an error', async () => {
  await fill();
  await client.send(
    new DeleteItemCommand({ TableName: 'baton', Key: { pk: { S: 'config#hub-2' } } }),
  );
  expect(await baton('status')).toBe(2);
  expectError({ code: 'ValidatorUnknown' });
});
