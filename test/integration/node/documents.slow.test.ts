import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { fenceOutput } from '../../../core/safety/proofs.ts';
import { getScript } from '../../../local/aws/ssm.ts';
import { formatFacts } from '../../../core/guard/installed-facts.ts';
import { NodeSandbox } from '../../../local/node/sandbox.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import {
  loadSsmDocument,
  makeEnvironment,
  toScriptResult,
  type ScriptResult,
} from '../documents/document.ts';
import { hangMs } from '../../support/wait.ts';

/**
 * The SSM documents on a drill's node, whose systemctl is as strict as the oldest version that
 * Baton supports.
 */

let root = '';
let node: NodeSandbox;
const guard = 'baton-guard@hub-1.service';
const run = async (document: string): Promise<ScriptResult> => {
  const { exitCode, stdout } = await node.run(
    getScript(loadSsmDocument(document)),
    makeEnvironment('hub-1'),
    hangMs,
  );
  return toScriptResult(exitCode, stdout);
};

beforeEach(async () => {
  root = tempDirForTest('nd-');
  node = new NodeSandbox({ root, clock: systemClock, endpoints: {}, env: {} });
  await node.prepare();
  // Both units ignore SIGTERM.
  const argv = ['sh', '-c', 'trap "" TERM; while :; do sleep 1; done'];
  node.unit('x.service', { argv, restart: 'always', stopMs: 300 });
  node.unit(guard, { argv, restart: 'always', stopMs: 300 });
  node.write(
    'etc/baton/hub-1.env',
    formatFacts({ validator: 'hub-1', unit: 'x.service', standbyRuns: false }),
  );
  mkdirSync(join(root, 'run/baton/hub-1'), { recursive: true });
  writeFileSync(join(root, 'run/baton/hub-1/key'), 'secret');
  await node.powerOn();
  for (const unit of [guard, 'x.service']) await node.systemctl('start', unit);
});
afterEach(async () => {
  await node.close();
});

test('a fence proves its stop, twice, and the node rejoins', async () => {
  expect(await run('inspect')).toMatchObject({
    code: 0,
    last: { unitActive: 'active', obstacle: null },
  });
  for (const _ of [1, 2]) {
    const { code, last } = await run('fence');
    expect([code, last['reason']]).toEqual([0, undefined]);
    expect(fenceOutput.safeParse(last).success).toBe(true);
  }
  expect(readdirSync(join(root, 'run/baton/hub-1'))).toEqual([]);
  expect(await run('rejoin')).toMatchObject({ code: 0, last: { guardActive: 'active' } });
});
test('an option from a later systemctl is refused', async () => {
  expect((await node.run('systemctl kill --kill-whom=all x.service', {}, hangMs)).exitCode).toBe(1);
});
