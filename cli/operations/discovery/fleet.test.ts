import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { readFleet } from './fleet.ts';

test.each([
  ['# To be filled in.\n', /^nothing to watch: .*fleet\.yaml is empty$/],
  ['version: 2\n', /fleet\.yaml:1:1: version is 2/],
])('the error for %j names the file', async (text, message) => {
  const file = join(tempDirForTest('fleet-'), 'fleet.yaml');
  writeFileSync(file, text);
  await expect(readFleet(file)).rejects.toThrow(message);
});
