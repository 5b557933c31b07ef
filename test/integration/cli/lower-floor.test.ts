import { expect, test } from 'vitest';
import {
  baton,
  enrolled,
  hub,
  inputs,
  printedJson,
  typed,
  useCli,
} from '../../support/cli/cli-harness.ts';
import { robin } from '../../support/core.ts';

useCli();

test('lower-floor prompts for the validator’s id, and starts nothing until it is confirmed', async () => {
  await enrolled();
  expect(await baton('lower-floor', 'hub-1', '--no-wait')).toBe(4);
  expect(inputs).toEqual([]);
  typed.word = 'hub-1';
  expect(await baton('lower-floor', 'hub-1', '--no-wait', '--reason', 'amber burned down.')).toBe(
    0,
  );
  expect(inputs).toEqual([
    {
      validator: hub,
      kind: 'failover',
      lowerFloor: true,
      cause: { kind: 'operator', by: robin, reason: 'amber burned down.' },
    },
  ]);
  expect(printedJson).toMatchObject({
    validator: hub,
    execution: expect.stringMatching(/^hub-1\.t1\.lower-floor-[0-9a-f]{8}$/) as string,
  });
});

test('lower-floor follows the execution to its end', async () => {
  await enrolled();
  expect(await baton('lower-floor', 'hub-1', '--yes')).toBe(6);
  expect(printedJson).toMatchObject({ status: 'FAILED', error: 'Unfenceable' });
});
