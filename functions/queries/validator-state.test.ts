import { expect, test } from 'vitest';
import { systemClock } from '../../adapters/os/clock.ts';
import { amber, birch, makeConfig } from '../../test/support/core.ts';
import type { Sources } from './sources.ts';
import { readValidatorState, requireValidatorState } from './validator-state.ts';

const config = makeConfig();
const { signal } = new AbortController();
const error = new Error('throttled');
const fail = () => Promise.reject(error);
const hang = () => new Promise(() => undefined);
const records = { readPause: fail, readQuarantine: fail, readHistory: hang };
const sources = { clock: systemClock, records } as unknown as Sources;

test('lists each fact that it could not read, and then counts no node as readmitted', async () => {
  expect(
    await readValidatorState(sources, { config, only: ['paused', 'quarantined'] }, signal),
  ).toMatchObject({
    unknown: { paused: error, quarantined: error },
    quarantined: [amber, birch],
  });
});

test('does not wait for a hanging read once a required one has failed', async () => {
  await expect(
    requireValidatorState(sources, { config, only: ['history', 'paused'] }, signal),
  ).rejects.toBe(error);
});
