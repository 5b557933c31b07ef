import { expect, test } from 'vitest';
import { formatInstallerCommand } from './key-files.ts';

test("the installer's command names the validator's own copy and its unit", () => {
  expect(formatInstallerCommand({ validator: 'hub-1', unit: 'gaiad.service' }, '--hand-back')).toBe(
    'sudo /opt/baton/hub-1/current/install.sh --validator hub-1 --unit gaiad.service --hand-back',
  );
});
