import { expect, test } from 'vitest';
import { makeConfig } from '../../test/support/core.ts';
import { timing } from '../safety/timing.ts';
import { policy } from './config.ts';
import { listDurationWarnings } from './duration-units.ts';

const defaults = { timing: timing.parse({}), policy: policy.parse({}) };

test('every default that is written in seconds gets a warning that names its field', () => {
  for (const [section, fields] of Object.entries(defaults)) {
    for (const [field, value] of Object.entries(fields).filter(([name]) => name.endsWith('Ms'))) {
      const config = { [section]: { [field]: Math.ceil(Number(value) / 1_000) } };
      expect(listDurationWarnings(config)).toEqual([
        expect.stringContaining(`${section}.${field}`),
      ]);
    }
  }
});

test.each([
  [{ ...makeConfig(), ...defaults }, 0],
  [{ timing: { leaseMs: 11_300, stopMs: 300, movingPollMs: 50, coolDownMs: 1_000 } }, 0],
  [{ timing: { quietWaitMs: 0 }, chain: { restMs: 0 } }, 0],
  [{ timing: { coolDownMs: 86_400 }, policy: { approvalMs: 3_600 } }, 2],
  [{ chain: { restMs: 60 } }, 1],
])('case %# tells tuning from a wrong unit', (config, count) => {
  expect(listDurationWarnings(config)).toHaveLength(count);
});

test('the warning gives the value to write', () => {
  expect(listDurationWarnings({ timing: { probeMs: 30 } })).toMatchSnapshot();
});
