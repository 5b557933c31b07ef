import { expect, test } from 'vitest';
import type { ValidatorConfig } from '../../../core/config/config.ts';
import {
  baton,
  enrolled,
  hub,
  records,
  useCli,
  expectError,
  errorText,
} from '../../support/cli/cli-harness.ts';

/** An older command line, used on what a newer version has stored. */

useCli();

test('apply does not drop fields that this version does not know', async () => {
  const path = await enrolled();
  const stored = await records().readConfig(hub);
  const newer = {
    ...stored?.config,
    policy: { ...stored?.config.policy, regions: 2 },
  } as unknown as ValidatorConfig;
  await records().writeConfig(newer);
  const before = await records().readConfig(hub);
  for (const command of [
    ['plan', path],
    ['apply', path, '--yes'],
  ]) {
    expect(await baton(...command)).toBe(4);
    expectError({ code: 'LeaseInvalid' });
    expect(errorText()).toMatchSnapshot();
  }
  expect(await records().readConfig(hub)).toEqual(before);
  expect(await baton('status', 'hub-1')).toBe(0);
});
