import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createHttp2Server } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text as readText } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { root } from '../../../adapters/os/installation.ts';
import { watchJson } from '../../../cli/commands/watch/json.ts';
import { hashJson } from '../../../core/canonical.ts';
import { closeServer, freePort, listen } from '../../../local/loopback.ts';
import { PlainCometbft } from '../../support/chains/plain-cometbft.ts';
import { tempDirForTest } from '../../support/temp-dir.ts';
import { toStableText } from '../../support/wording.ts';

/** `baton watch` as a real process, against servers on loopback. */

const baton = [process.execPath, join(root, 'cli', 'baton.ts'), 'watch'];
const webhookSecret = `whsec_${Buffer.alloc(32, 7).toString('base64')}`;
const outagePage = hashJson(JSON.stringify(['NotSigning', 'hub-0'])).slice(0, 32);

interface OutageAlert {
  readonly subject: string;
  readonly severity: string;
  readonly over: boolean;
}

const serve = (handler: RequestListener): Promise<string> => {
  const server = createServer(handler);
  onTestFinished(() => closeServer(server));
  return listen(server);
};

const setUp = async () => {
  const cwd = tempDirForTest('watch-');
  const chain = new PlainCometbft(systemClock, { blockMs: 100 });
  const rpc = await serve(chain.handle);
  const writeFleet = (members: number[], url = rpc): void => {
    const timing = { probeMs: 200 };
    const validators = members.map((member) => ({ ...chain.getEntry(member, url), timing }));
    writeFileSync(join(cwd, 'validators.yaml'), JSON.stringify({ version: 1, validators }));
  };
  const start = ([program = '', ...args]: string[], variables: Record<string, string> = {}) => {
    const env = { PATH: process.env['PATH'], HOME: cwd, TERM: 'xterm', ...variables };
    const child = spawn(program, args, { cwd, env });
    onTestFinished(() => void child.kill('SIGKILL'));
    const output = { out: '', err: '' };
    child.stdout.setEncoding('utf8').on('data', (piece: string) => (output.out += piece));
    child.stderr.setEncoding('utf8').on('data', (piece: string) => (output.err += piece));
    const ended = once(child, 'close').then(([code]) => ({ code: code as number, ...output }));
    const waitFor = (expected: string | RegExp): Promise<void> =>
      expect.poll(() => output.out + output.err).toMatch(expected);
    return { child, output, ended, waitFor };
  };
  const run = (...args: string[]) => start([...baton, ...args]).ended;
  return { cwd, chain, rpc, writeFleet, start, run };
};

const setUpAlerts = async (cwd: string) => {
  const received: string[] = [];
  const url = await serve((request, response) => {
    void readText(request).then((body) => {
      received.push(`${request.url} ${body}`);
      response.writeHead(request.url === '/broken' ? 403 : 200).end();
    });
  });
  const writeAlerts = (names: string[]): void => {
    const destinations = names.map((name) => ({
      name,
      kind: 'webhook',
      url: `${url}/${name}`,
      secrets: [{ env: 'SECRET' }],
    }));
    const heartbeat = { url: `${url}/heartbeat` };
    writeFileSync(join(cwd, 'alerts.yaml'), JSON.stringify({ destinations, heartbeat }));
  };
  const count = (pattern: RegExp): number => received.filter((line) => pattern.test(line)).length;
  /** The alerts that say that hub-0 does not sign. Its incident may open earlier, with a warning. */
  const listOutages = () =>
    received
      .filter((line) => line.includes(outagePage))
      .map((line) => (JSON.parse(line.slice(line.indexOf(' '))) as { data: OutageAlert }).data)
      .filter(({ severity }) => severity === 'critical');
  return { writeAlerts, count, listOutages, env: { SECRET: webhookSecret } };
};

test('one line finds the validator, saves it and logs it, without the AWS SDK', async () => {
  const { cwd, chain, rpc, start } = await setUp();
  const address = chain.members[0]?.address ?? '';
  const args = ['--rpc', rpc, '--validator', address, '--save', '--listen', '0'];
  const watch = start([...baton, ...args], { NODE_DEBUG: 'esm' });
  await watch.waitFor(/UTC cometbft-\w{8}: healthy/);
  const [url = ''] = /http:\/\/127\.0\.0\.1:\d+\/$/m.exec(watch.output.out) ?? [];
  expect((await fetch(`${url}healthz`)).status).toBe(200);
  expect(await (await fetch(`${url}metrics`)).text()).toContain('validator="cometbft-');
  watch.child.kill('SIGTERM');
  const { code, out, err } = await watch.ended;
  expect(code).toBe(0);
  expect(out.split('UTC ').at(-1)).toMatchSnapshot();
  expect(out).not.toContain('\u001B');
  expect(err).toContain('node_modules/zod');
  expect(err.match(/node_modules\/@(aws-sdk|smithy)\/[\w-]+/)).toBeNull();
  expect(readFileSync(join(cwd, 'validators.yaml'), 'utf8')).toContain(chain.members[0]?.publicKey);
});

test('--listen shows why a vantage fails, but neither its address nor its secrets', async () => {
  const { cwd, start } = await setUp();
  const echo = await serve(({ url, headers }, response) => {
    const message = `refused ${url} ${String(headers['x-api-key'])}`;
    response.end(
      JSON.stringify({ jsonrpc: '2.0', id: 'baton', error: { code: -32_000, message } }),
    );
  });
  const closed = `http://127.0.0.1:${await freePort()}`;
  const auth = { headers: { 'x-api-key': { env: 'KEY' } } };
  const vantages = [
    { name: 'echo', url: `${echo}/hunter2-in-the-path?key=hunter2-in-the-query`, auth },
    { name: 'closed', url: closed.replace('//', '//user:hunter2-password@') },
  ];
  const chain = { kind: 'near', chainId: 'testnet', accountId: 'pool.near' };
  const validators = [{ id: 'pool', chain, vantages, timing: { probeMs: 200 } }];
  writeFileSync(join(cwd, 'validators.yaml'), JSON.stringify({ version: 1, validators }));
  const watch = start([...baton, '--listen', '0'], { KEY: 'hunter2-in-a-header' });
  await watch.waitFor('unobservable');
  const [url = ''] = /http:\/\/127\.0\.0\.1:\d+\/$/m.exec(watch.output.out) ?? [];
  const read = async (path: string): Promise<string> => (await fetch(url + path)).text();
  const served = (await Promise.all(['', 'validator/pool', 'metrics'].map(read))).join('');
  expect(served).toContain('refused');
  expect(served.match(/.*(?:hunter2|127\.0\.0\.1).*/g)).toBeNull();
});

test('--once exits with 0, 7 or 5, and keeps no state', async () => {
  const { cwd, chain, writeFleet, run } = await setUp();
  const runOnce = async (): Promise<unknown[]> => {
    const { code, out } = await run('--once', '--json');
    return [code, (watchJson.parse(JSON.parse(out)) as { result: string }).result];
  };
  writeFleet([0, 1]);
  expect(await runOnce()).toEqual([0, 'healthy']);
  chain.stop(1);
  expect(await runOnce()).toEqual([7, 'problem']);
  writeFleet([0], await serve((_, response) => response.writeHead(503).end()));
  expect(await runOnce()).toEqual([5, 'unknown']);
  expect(existsSync(join(cwd, '.local'))).toBe(false);
});

test('an alert survives SIGKILL, and a second watcher is refused', async () => {
  const { cwd, chain, writeFleet, start, run } = await setUp();
  const { writeAlerts, count, listOutages, env } = await setUpAlerts(cwd);
  const command = [...baton, '--alerts', 'alerts.yaml', '--json'];
  writeAlerts(['pager']);
  writeFleet([0, 1]);
  chain.stop(0);
  const first = start(command, env);
  await expect.poll(listOutages).toHaveLength(1);
  // It logs the subject once it has saved the delivery.
  await first.waitFor(String(listOutages()[0]?.subject));
  expect(await run()).toMatchObject({
    code: 4,
    err: expect.stringContaining('StillInUse') as string,
  });
  first.child.kill('SIGKILL');
  await first.ended;

  const second = start(command, env);
  await second.waitFor('"event":"firing"');
  second.child.kill('SIGTERM');
  const { code, out } = await second.ended;
  const events = out
    .trimEnd()
    .split('\n')
    .map((line) => watchJson.parse(JSON.parse(line)));
  expect([code, events[0], events.at(-1)]).toMatchObject([
    0,
    { event: 'started' },
    { event: 'stopped' },
  ]);
  expect(listOutages()).toHaveLength(1);
  expect(count(/^\/heartbeat/)).toBeGreaterThan(0);

  writeFleet([1]);
  const third = start(command, env);
  await expect.poll(listOutages).toMatchObject([{ over: false }, { over: true }]);
  await third.waitFor(String(listOutages()[1]?.subject));
});

test('SIGHUP and --save reload a running watch, unless a file is invalid', async () => {
  const { cwd, chain, rpc, writeFleet, start } = await setUp();
  const { writeAlerts, count, env } = await setUpAlerts(cwd);
  const service = { STATE_DIRECTORY: cwd };
  writeAlerts(['pager']);
  writeFleet([0]);
  const watch = start([...baton, '--alerts', 'alerts.yaml', '--json'], { ...env, ...service });
  await watch.waitFor('"event":"verdict"');
  writeFleet([0, 1]);
  writeFileSync(join(cwd, 'alerts.yaml'), 'destinations: [');
  watch.child.kill('SIGHUP');
  await watch.waitFor(/"reload-failed".*alerts\.yaml/);

  writeAlerts(['chat']);
  watch.child.kill('SIGHUP');
  await watch.waitFor('"added":["hub-1"]');
  chain.stop(1);
  await expect.poll(() => count(/^\/chat .*hub-1/)).toBeGreaterThan(0);
  expect(count(/^\/pager/)).toBe(0);

  const args = ['--rpc', rpc, '--validator', chain.members[2]?.address ?? '', '--save'];
  expect(await start([...baton, ...args], service).ended).toMatchObject({ code: 0 });
  await watch.waitFor('"added":["cometbft-');
});

test('at a terminal SIGHUP reloads, and the watch stops when the terminal closes', async () => {
  const { cwd, writeFleet, start } = await setUp();
  writeFleet([0]);
  const line = `echo $$ > pid; exec ${baton.map((word) => `'${word}'`).join(' ')} --state state.json --listen 0`;
  const terminal = start(['script', '-qfec', line, '/dev/null']);
  await terminal.waitFor('healthy');
  writeFleet([0, 1]);
  process.kill(Number(readFileSync(join(cwd, 'pid'), 'utf8')), 'SIGHUP');
  await terminal.waitFor(/hub-1 [^\n]*healthy/);
  terminal.child.kill('SIGKILL');
  // Only an orderly stop removes the socket.
  await expect.poll(() => existsSync(join(cwd, 'state.json.lock'))).toBe(false);
});

test('--test-alert reports each destination', async () => {
  const { cwd, start } = await setUp();
  const { writeAlerts, count, env } = await setUpAlerts(cwd);
  writeAlerts(['pager', 'broken']);
  const { code, out } = await start([...baton, '--alerts', 'alerts.yaml', '--test-alert'], env)
    .ended;
  expect(out).toMatch(/broken: .*403/);
  expect(toStableText(out)).toMatchSnapshot();
  expect([code, count(/^\/pager .*test/)]).toEqual([5, 1]);
});

test('a terminal gets the table at once, follows a resize, and is restored by Ctrl-C', async () => {
  const { cwd, chain, writeFleet, start } = await setUp();
  writeFleet([0, 1, 2, 3]);
  writeFileSync(join(cwd, 'state.json'), 'damaged');
  const line = `stty cols 120 rows 30; tty > tty; exec ${baton.map((word) => `'${word}'`).join(' ')} --state state.json`;
  const terminal = start(['script', '-qfec', line, '/dev/null'], { LANG: 'C.UTF-8' });
  await terminal.waitFor(/RECENT DUTIES.*probing.*HEAD.*healthy.*▇/s);
  chain.stop(1);
  await terminal.waitFor(/hub-1 [^\n]*critical.*hub-1: .*state\.json/s);
  await start(['stty', '-F', readFileSync(join(cwd, 'tty'), 'utf8').trim(), 'cols', '50']).ended;
  await terminal.waitFor(/VERDICT +RECENT DUTIES/);
  terminal.child.stdin.write('\u0003');
  const { code, out } = await terminal.ended;
  const [, afterwards] = out.split('\u001B[?7h\u001B[?25h\u001B[?1049l');
  expect(afterwards).toMatch(/hub-1 .*critical.*hub-0 .*ok/s);
  expect(code).toBe(0);
});

test('a real gRPC port is named as one', async () => {
  const { run } = await setUp();
  const server = createHttp2Server().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const { code, err } = await run('--rpc', url, '--validator', 'x');
  expect([code, err]).toEqual([2, expect.stringContaining('gRPC')]);
});

test('without a file it shows the one-line form', async () => {
  const { run } = await setUp();
  const { code, err } = await run();
  expect([code, err]).toEqual([2, expect.stringContaining('next: baton watch --rpc URL')]);
});
