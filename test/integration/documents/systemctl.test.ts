import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { createHangUp } from '../../../chains/near/node/driver.ts';
import { durationMs } from '../../../core/safety/time.ts';
import { runCommand, Systemctl } from '../../../adapters/os/commands.ts';
import { FakeNode, systemdVersions } from './fake-node.ts';
import { hangMs } from '../../support/wait.ts';

/** The guard's systemctl commands, against each systemd version. */

describe.each(systemdVersions)('systemd %i', (version) => {
  let node: FakeNode;
  const { PATH: path = '', BATON_ROOT: root } = process.env;
  beforeEach(() => {
    node = new FakeNode(version);
    Object.assign(process.env, {
      PATH: [join(node.root, 'bin'), path].join(delimiter),
      BATON_ROOT: node.root,
    });
  });
  afterEach(() => {
    process.env['PATH'] = path;
    if (root === undefined) delete process.env['BATON_ROOT'];
    else process.env['BATON_ROOT'] = root;
    node.remove();
  });

  const timeoutMs = hangMs;
  const log = (): string => readFileSync(join(node.root, 'state/log'), 'utf8');
  test('kills a unit that does not stop', async () => {
    node.state('x.service.stubborn');
    const systemctl = new Systemctl({ timeoutMs, cgroupsEmpty: () => true });
    await systemctl.stop('x.service');
    expect(await systemctl.isDown('x.service')).toBe(false);
    await systemctl.kill('x.service');
    expect(await systemctl.isDown('x.service')).toBe(true);
  });
  test('signals neard to reload its key', async () => {
    expect(
      await createHangUp({ unit: 'x.service', run: runCommand, stopMs: durationMs(timeoutMs) })(),
    ).toBe(true);
    expect(log()).toBe('kill x.service\n');
  });
});
