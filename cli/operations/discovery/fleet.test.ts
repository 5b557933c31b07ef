import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { tempDirForTest } from '../../../test/support/temp-dir.ts';
import { readFleet } from './fleet.ts';
import { linesWith } from '../../../test/support/cli/messages.ts';

test.each(['# To be filled in.\n', 'version: 2\n'])(
  'the error for %j names the file',
  async (text) => {
    const file = join(tempDirForTest('fleet-'), 'fleet.yaml');
    writeFileSync(file, text);
    const error = await readFleet(file).then(() => '', String);
    expect(linesWith(error, file)).toMatchSnapshot();
  },
);
