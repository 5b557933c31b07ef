import { expect, test } from 'vitest';
import { validatorId } from '../../../core/safety/ids.ts';
import {
  applyAttested,
  batonText,
  file,
  records,
  text,
  useCli,
  writeValidators,
} from '../../support/cli/cli-harness.ts';
import { toStableText } from '../../support/wording.ts';

/** No real key or validator may get an id of the self-test, whose role could decrypt the key. */

useCli();

const reserved = validatorId.parse('baton-self-test-1');
const exported = {
  format: 1,
  validator: reserved,
  keyArn: 'arn:aws:kms:us-east-1:123456789012:key/0a1b2c3d-0000-4000-8000-000000000001',
  vault: { box: 'AA==', dataKey: 'AA==' },
};

test.each([
  ['seal', () => batonText('seal', reserved, '--key-file', file('key', 'secret'))],
  ['import-key', () => batonText('import-key', file('key.json', JSON.stringify(exported)))],
  ['apply', () => applyAttested(writeValidators({ id: reserved }))],
  ['failover', () => batonText('failover', reserved, '--reason', 'A test.')],
])('%s refuses a reserved id', async (_, run) => {
  expect(await run(), text).toBe(2);
  expect(toStableText(text)).toMatchSnapshot();
  expect(await records().readVault(reserved)).toBe(undefined);
  expect(await records().readFleet()).toEqual([]);
});
