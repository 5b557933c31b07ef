import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { root } from './installation.ts';

/** Starts each kind of program, and prints its network limits when it exits. */
const preload = `
  import { getDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
  import { writeSync } from 'node:fs';
  import { requestLimits } from '${pathToFileURL(join(root, 'adapters/aws/clients.ts')).href}';
  const exit = process.exit;
  const report = async () => {
    const { connectionTimeout } = await requestLimits(1).requestHandler.configProvider;
    writeSync(1, '\\n' + [getDefaultAutoSelectFamilyAttemptTimeout(), connectionTimeout]);
    exit(0);
  };
  process.exit = report;
  process.once('beforeExit', report);`;

test.each([
  ['cli/baton.ts', ['--version'], 5_000],
  ['guard/main.ts', [], 1_000],
  ['functions/failover/settle.ts', [], 1_000],
])('%s gives each address of a host a second', async (file, args, connectionMs) => {
  const { stdout } = await promisify(execFile)(process.execPath, [
    '--import',
    `data:text/javascript,${encodeURIComponent(preload)}`,
    join(root, file),
    ...args,
  ]);
  expect(stdout.split('\n').at(-1)).toBe(`1000,${connectionMs}`);
});
