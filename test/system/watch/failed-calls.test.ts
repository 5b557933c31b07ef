import { describe, expect, test } from 'vitest';
import type { ConditionType } from '../../../core/config/health.ts';
import { createScene, failEachCall } from './failed-calls.ts';
import { networks } from './networks.ts';

/** A sample of failed-calls.slow.test.ts. */

const kinds = ['refused', 'slow', 'malformed'] as const;

describe.each<[string, ConditionType]>([
  ['cosmos', 'Jailed'],
  ['ethereum', 'MissingDuties'],
  ['near', 'LeavingSet'],
  ['polkadot', 'NotInSet'],
  ['solana', 'LowBalance'],
])('when one call fails on %s', (name, type) => {
  const network = networks[name]?.() ?? expect.fail(`there is no network ${name}`);

  test('a healthy validator loses only the checks that need it', async () => {
    const { conditions, needs } = await failEachCall(createScene(network), kinds);
    expect(conditions).toEqual([]);
    expect(needs).toMatchSnapshot();
  });

  test(`${type} is found, or its check is unknown`, async () => {
    const fault = network.faults.find(({ expected }) => type in expected && !expected.NotSigning);
    const { conditions } = await failEachCall(createScene(network, fault), kinds);
    expect(conditions.join()).toContain(type);
  });
});
