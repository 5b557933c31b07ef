import { mkdirSync, readFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { durationMs } from '../../../core/safety/time.ts';
import { Link } from '../../../local/node/link.ts';
import { NodeSandbox } from '../../../local/node/sandbox.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { parseProperties, Systemctl } from '../../../adapters/os/commands.ts';
import { renderSandboxUnits } from '../../../local/node/units.ts';
import { hangMs, waitUntil } from '../../support/wait.ts';

/**
 * The sandbox node must behave like systemd on a real machine, or a drill on it would prove
 * nothing.
 */

let root = '';
let node: NodeSandbox;
/** A zombie process counts as dead. */
const isAlive = (pid: number): boolean => {
  try {
    return !/^State:\s+Z/m.test(readFileSync(`/proc/${pid}/status`, 'utf8'));
  } catch {
    return false;
  }
};
const pids = (): number[] =>
  JSON.parse(readFileSync(join(root, 'run', 'pids.json'), 'utf8')) as number[];

beforeEach(async () => {
  root = tempDirForTest('nd-');
  node = new NodeSandbox({ root, clock: systemClock, endpoints: {}, env: {} });
  await node.prepare();
  node.unit('a.service', { argv: ['sleep', '1000'], restart: 'always', stopMs: 300 });
  await node.powerOn();
});
afterEach(async () => {
  await node.close();
});

test.each(['SIGINT', 'SIGHUP', 'SIGTERM'])('%s to the supervisor ends its units', async (name) => {
  await node.systemctl('start', 'a.service');
  const [unit = 0] = pids();
  const supervisor = /^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${unit}/status`, 'utf8'))?.[1];
  process.kill(Number(supervisor), name);
  await waitUntil(() => !isAlive(Number(supervisor)));
  expect(isAlive(unit)).toBe(false);
});

test('every poll of a known unit is answered without the supervisor', async () => {
  node.unit('b.service', { argv: ['sh', '-c', `sleep 1000 # it's "$HOME", *`] });
  await node.systemctl('start', 'b.service');
  const show = async (options: string): Promise<string> =>
    (await node.run(`systemctl show ${options} b.service`, {}, hangMs)).stdout;
  const all = await show('');
  expect(all).toContain(`it's "$HOME", *`);
  node.freeze();
  expect(await show(`-p ${[...parseProperties(all).keys()].join(',')},Unknown`)).toBe(all);
  expect(await show('-p ActiveState --value')).toBe('active\n');
  const systemctl = new Systemctl({
    timeoutMs: hangMs,
    run: (argv, { timeoutMs }) => node.run(argv.join(' '), {}, timeoutMs),
  });
  expect(await systemctl.commandLines('b.service')).toEqual([expect.stringContaining('sleep')]);
});

test("a drill's validator is not restarted by systemd, and stops when its guard dies", async () => {
  const guard = 'baton-guard@hub-1.service';
  const units = renderSandboxUnits(root, {
    validator: 'hub-1',
    unit: 'a.service',
    kind: 'systemd',
  });
  mkdirSync(join(root, 'var/lib/baton/hub-1'));
  node.unit(guard, { base: units.guard, argv: ['sleep', '1000'] });
  node.dropIn(guard, units.guardDropIn);
  node.dropIn('a.service', units.validatorDropIn);
  const is = async (state: string): Promise<boolean> =>
    (await node.run('systemctl show -p SubState a.service', {}, hangMs)).stdout.includes(state);
  for (const [killed, state] of [
    ['a.service', 'failed'],
    [guard, 'dead'],
  ] as const) {
    await node.systemctl('start', 'a.service');
    expect(await is('running')).toBe(true);
    await node.killUnit(killed);
    await waitUntil(() => is(state));
  }
});

describe('the machine', () => {
  test('power off kills everything immediately', async () => {
    await node.systemctl('start', 'a.service');
    const [pid = 0] = pids();
    await node.powerOff();
    expect([node.state(), node.reachable()]).toEqual(['stopped', false]);
    await waitUntil(() => !isAlive(pid));
  });
  test('a frozen machine is unreachable, and resumes where it was', async () => {
    await node.systemctl('start', 'a.service');
    const [pid = 0] = pids();
    node.freeze();
    expect(node.reachable()).toBe(false);
    const readProcessState = (): string =>
      /^State:\s+(\S)/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? '';
    await waitUntil(() => readProcessState() === 'T');
    node.thaw();
    await waitUntil(() => readProcessState() === 'S');
    expect(node.reachable()).toBe(true);
  });
  test('a script that hangs is killed', async () => {
    expect(await node.run('sleep 100', {}, 100)).toMatchObject({ exitCode: 137 });
  });
});

describe('the link', () => {
  let server: Server;
  let link: Link;
  let served = 0;
  beforeEach(async () => {
    served = 0;
    server = createServer((_, response) => {
      served += 1;
      response.end('ok');
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
    link = new Link(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
    await link.start();
  });
  afterEach(async () => {
    await link.close();
    server.closeAllConnections();
    server.close();
  });
  test('passes traffic, drops it silently when cut, and delivers in-flight data late', async () => {
    expect(await (await fetch(link.url)).text()).toBe('ok');
    link.cut();
    const waiting = fetch(link.url);
    expect(
      await Promise.race([
        waiting.then(() => 'answered'),
        systemClock.sleep(durationMs(200)).then(() => 'silent'),
      ]),
    ).toBe('silent');
    expect(served).toBe(1);
    link.heal();
    expect(await (await waiting).text()).toBe('ok');
    expect(served).toBe(2);
  });
});
