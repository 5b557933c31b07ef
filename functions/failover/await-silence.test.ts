import { expect, test } from 'vitest';
import { amber, makeReport } from '../../test/support/core.ts';
import { FakeWorld, verdictRequest as request } from '../../test/support/deps.ts';
import { call } from '../../test/support/failover.ts';
import { assess } from './assess.ts';

test.each([
  ['Watch finds the guard silent', { decision: 'proceed' }],
  ['the guard responds', { code: 'Cancelled' }],
  ['Watch dies', { code: 'Cancelled' }],
])('an execution that Watch started early, when %s', async (event, result) => {
  const world = new FakeWorld();
  world.observe = () => 'failing';
  const suspect = { validator: request.validator, node: amber, sequence: 7 };
  world.reports.set(amber, makeReport({ sequence: event === 'the guard responds' ? 8 : 7 }));
  if (event.includes('silent')) await world.records.journal.recordSilence(suspect, 'home');
  expect(await call(world, assess, { ...request, suspect })).toMatchObject(result);
});
