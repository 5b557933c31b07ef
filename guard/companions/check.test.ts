import { expect, test } from 'vitest';
import { FakeSystemd } from '../../test/support/guard/fake-companions.ts';
import { makeGuardConfig } from '../../test/support/guard/guard-harness.ts';
import { SkippingClock } from '../../test/support/skipping-clock.ts';
import { validateGuardConfig } from '../config.ts';
import { checkCompanionUnits } from './check.ts';
import { CompanionUnits } from './units.ts';

test.each([
  [['x.service'], "companions names x.service, which is the validator's own unit"],
  [['baton-guard@hub-2.service'], "which is one of Baton's units"],
  [['baton-companions@hub-1.service'], "which is one of Baton's units"],
  [['a.service', 'a.service'], 'companions names a.service twice'],
  [['feeder'], 'expected NAME.service'],
  [['feeder@.service'], 'expected NAME.service'],
  [['--all.service'], 'expected NAME.service'],
  [['a b.service'], 'expected NAME.service'],
  ['feeder.service', 'companions is "feeder.service"'],
])("the guard's file cannot name %j", (companions, message) => {
  expect(() => validateGuardConfig({ ...makeGuardConfig(), companions }, 'f')).toThrow(message);
});

const check = (properties: Record<string, string>): Promise<string[]> => {
  const config = makeGuardConfig({ companions: ['feeder@hub-1.service'] });
  const systemd = new FakeSystemd(new SkippingClock());
  systemd.unit('feeder@hub-1.service').properties = { DropInPaths: '', ...properties };
  return checkCompanionUnits(config, new CompanionUnits(config, systemd.systemctl));
};

test('a unit that cannot start yet is only a warning', async () => {
  expect(await check({})).toEqual([]);
  expect(await check({ LoadState: 'masked' })).toEqual([
    'Companion service feeder@hub-1.service is masked.',
  ]);
});

test.each([
  [{ Id: 'x.service' }, "another unit's alias"],
  [{ After: 'x.service' }, 'could delay a fence'],
  [{ WantedBy: 'multi-user.target x.service' }, 'could delay a fence'],
])('a unit with %j is refused', async (properties, message) => {
  await expect(check(properties)).rejects.toMatchObject({
    code: 'ConfigInvalid',
    message: expect.stringContaining(message) as string,
  });
});
