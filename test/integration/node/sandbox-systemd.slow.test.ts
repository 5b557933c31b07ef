import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { NodeSandbox } from '../../../local/node/sandbox.ts';
import { systemdCases } from '../../support/systemd/cases.ts';
import { openShellMachine, runCase } from '../../support/systemd/run-case.ts';
import { tempDirForFile } from '../../support/temp-dir.ts';

/** The model of systemd with real processes. The cases mostly wait, so they run side by side. */

const folder = tempDirForFile('nd-');

test.concurrent.for(systemdCases)('$title', async (systemdCase, { onTestFinished }) => {
  const root = mkdtempSync(join(folder, 'n'));
  const node = new NodeSandbox({ root, clock: systemClock, endpoints: {}, env: {} });
  onTestFinished(() => node.close());
  await node.prepare();
  await node.powerOn();
  await runCase(systemdCase, openShellMachine(node, root));
});
