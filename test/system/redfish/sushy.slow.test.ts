import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { PowerSightings } from '../../../adapters/aws/stores/power-sightings.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { redfishSecret } from '../../../adapters/power/redfish-session.ts';
import { Redfish } from '../../../adapters/power/redfish.ts';
import type { RedfishPower } from '../../../core/config/power.ts';
import { provePoweredOff } from '../../../core/safety/power-proof.ts';
import { createSelfSigned } from '../../support/certificate.ts';
import { amber, fencing, makeReport, t, v } from '../../support/core.ts';
import { never } from '../../support/deps.ts';
import { MemoryTable } from '../../support/memory-table.ts';

/** The Redfish adapter against OpenStack's emulator, whose orders take 1 to 11 s. */

const venv = join(import.meta.dirname, '../../../.cache/sushy');
const uuid = '38947555-7742-3448-3784-823347823834';
const certificate = createSelfSigned();
const folder = mkdtempSync(join(tmpdir(), 'baton-sushy-'));
const patience = { timeout: 60_000, interval: 1_000 };
let emulator: ChildProcess | undefined;
let url = '';

const python = (...args: string[]): string =>
  execFileSync(join(venv, 'bin/python'), args, { encoding: 'utf8' }).trim();

const write = (name: string, text: string): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};

/** The emulator has no sessions. */
const connect = (password = 'right'): Redfish =>
  new Redfish({
    clock: systemClock,
    loopback: true,
    sightings: new PowerSightings(new MemoryTable().connect()),
    secret: async () => redfishSecret.parse({ user: 'baton', password, auth: 'basic' }),
  });

const buildRequest = (change: Partial<RedfishPower> = {}) => {
  const { fingerprint } = certificate;
  const power: RedfishPower = {
    kind: 'redfish',
    url,
    system: uuid,
    uuid,
    parameter: 'amber',
    fingerprint,
    ...change,
  };
  return { validator: v, node: amber, term: t(2), power };
};

beforeAll(async () => {
  execFileSync('python3', ['-m', 'venv', venv]);
  python('-m', 'pip', 'install', '--quiet', '-r', join(import.meta.dirname, 'requirements.txt'));
  const hash = python(
    '-c',
    "import bcrypt; print(bcrypt.hashpw(b'right', bcrypt.gensalt(4)).decode())",
  );
  const settings = {
    STATE_DIR: folder,
    AUTH_FILE: write('users', `baton:${hash}\n`),
    SSL_CERT: write('cert.pem', certificate.cert),
    SSL_KEY: write('key.pem', certificate.key),
    LISTEN_IP: '127.0.0.1',
    LISTEN_PORT: 0,
    FAKE_SYSTEMS: [{ uuid, name: 'amber', power_state: 'On', nics: [] }],
  };
  const lines = Object.entries(settings).map(
    ([name, value]) => `SUSHY_EMULATOR_${name} = ${JSON.stringify(value)}\n`,
  );
  const args = ['--fake', '--config', write('conf.py', lines.join(''))];
  emulator = spawn(join(venv, 'bin/sushy-emulator'), args, { stdio: ['ignore', 'ignore', 'pipe'] });
  url = await new Promise((resolve, reject) => {
    let log = '';
    emulator?.once('error', reject).once('exit', () => reject(new Error(log)));
    emulator?.stderr?.on('data', (chunk: Buffer) => {
      log += chunk.toString();
      const address = /https:\/\/127\.0\.0\.1:\d+/.exec(log);
      if (address) resolve(address[0]);
    });
  });
});

afterAll(() => {
  emulator?.kill();
  rmSync(folder, { recursive: true, force: true });
});

test.each([
  ['works', 'right', {}],
  ['PowerNotAllowed', 'wrong', {}],
  ['PowerOtherMachine', 'right', { uuid: uuid.replace('3', '4') }],
  ['PowerUnreachable', 'right', { fingerprint: '0'.repeat(64) }],
])('the fence test gives %s', async (code, password, change) => {
  expect(await connect(password).test(buildRequest(change), never)).toMatchObject({ code });
});

test('a cut is proof only for who saw the power on, and the system starts again', async () => {
  const request = buildRequest();
  const fence = async (client: Redfish): Promise<string> => {
    const ordered = await client.off(request, never);
    const reading = await client.state(request, never);
    return provePoweredOff(fencing(), { request, ordered, reading, report: makeReport(), atMs: 0 })
      .outcome;
  };
  const redfish = connect();
  await expect.poll(() => fence(redfish), patience).toBe('proof');
  expect(await fence(connect())).toBe('none');
  expect(await redfish.on(request, never)).toBe('started');
  await expect.poll(() => redfish.state(request, never), patience).toMatchObject({ state: 'On' });
  expect(await redfish.on(request, never)).toBe('running');
});
