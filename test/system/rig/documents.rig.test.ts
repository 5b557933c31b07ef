import { afterAll, beforeAll, expect, test } from 'vitest';
import { fenceOutput } from '../../../core/safety/proofs.ts';
import { getScript } from '../../../local/aws/ssm.ts';
import { formatFacts } from '../../../core/guard/installed-facts.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { parseCommandLines } from '../../../adapters/os/commands.ts';
import {
  loadSsmDocument,
  makeEnvironment,
  toScriptResult,
  type ScriptResult,
} from '../../integration/documents/document.ts';
import { RigMachine } from './machine.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

/**
 * The SSM documents on a machine with a real systemd, so that units, cgroups and masks behave as in
 * production.
 */

const limitMs = 70_000;
let machine: RigMachine;

beforeAll(async () => {
  const missing = findMissingRequirement();
  if (missing !== null) throw new Error(`The rig cannot run here: ${missing}`);
  machine = await RigMachine.boot({ rootfs: rootfs(), name: 'baton-rig', clock: systemClock });
}, 700_000);
afterAll(() => machine.powerOff());

const sh = async (script: string): Promise<string> =>
  (await machine.run(script, {}, limitMs)).stdout.trim();
const run = async (document: string, validator: string): Promise<ScriptResult> => {
  const { exitCode, stdout } = await machine.run(
    getScript(loadSsmDocument(document)),
    makeEnvironment(validator),
    limitMs,
  );
  return toScriptResult(exitCode, stdout);
};

/**
 * Starts a validator's unit and its guard's, with a key. The guard is an idle process, because the
 * documents never query it.
 */
const install = async (
  validator: string,
  options: { unitDir?: string; service: string },
): Promise<void> => {
  const file = `${options.unitDir ?? '/etc/systemd/system'}/${validator}.service`;
  const facts = formatFacts({ validator, unit: `${validator}.service`, standbyRuns: false });
  await sh(`set -e
    mkdir -p /etc/baton /run/baton/${validator} /var/lib/baton/${validator}
    printf '%s' '${facts}' >/etc/baton/${validator}.env
    printf secret >/run/baton/${validator}/key
    printf '[Service]\\n%b\\n' '${options.service}' >${file}
    printf '[Service]\\nExecStart=/bin/sleep 100000\\nRestart=always\\n' >/etc/systemd/system/baton-guard@.service
    systemctl daemon-reload
    systemctl start ${validator}.service baton-guard@${validator}.service`);
  expect(
    await sh(`systemctl is-active ${validator}.service baton-guard@${validator}.service`),
  ).toBe('active\nactive');
};
const countProcesses = (marker: string): Promise<string> =>
  sh(`pgrep -f 'sleep ${marker}$' | wc -l`);

/** What must hold after a proof, checked independently of the document. */
const expectFenced = async (validator: string): Promise<void> => {
  expect(
    await sh(`systemctl is-active ${validator}.service baton-guard@${validator}.service`),
  ).toMatch(/^(inactive|failed)\n(inactive|failed)$/);
  expect(
    (await machine.run(`systemctl start ${validator}.service`, {}, limitMs)).exitCode,
  ).not.toBe(0);
  expect(
    (await machine.run(`systemctl start baton-guard@${validator}.service`, {}, limitMs)).exitCode,
  ).not.toBe(0);
  expect(await sh(`find /run/baton/${validator} -type f`)).toBe('');
};

test.each<[string, string, Parameters<typeof install>[1]]>([
  [
    'a unit whose file stands in /etc, where a mask finds its place taken',
    'in-etc',
    { service: 'ExecStart=/bin/sleep 20001' },
  ],
  [
    'a unit of a package',
    'in-lib',
    { unitDir: '/usr/lib/systemd/system', service: 'ExecStart=/bin/sleep 20001' },
  ],
  [
    'a unit that systemd starts again and again',
    'restarts',
    { service: 'ExecStart=/bin/sh -c "sleep 0.2; exit 1"\\nRestart=always\\nRestartSec=1' },
  ],
  [
    'a unit that leaves processes behind',
    'leaves',
    { service: 'ExecStart=/bin/sh -c "sleep 20001 & exec sleep 20001"\\nKillMode=process' },
  ],
  [
    'a validator that ignores SIGTERM',
    'stubborn',
    {
      service:
        'ExecStart=/bin/sh -c "trap : TERM; while :; do sleep 20001; done"\\nTimeoutStopSec=300',
    },
  ],
])(
  '%s is fenced',
  async (_, validator, options) => {
    await install(validator, options);
    const { code, last } = await run('fence', validator);
    expect({ code, reason: last['reason'] }).toEqual({ code: 0, reason: undefined });
    expect(fenceOutput.parse(last)).toMatchObject({
      validator,
      term: 2,
      nonce: 'a'.repeat(32),
      unitMasked: true,
      tasks: 0,
      keyFiles: 0,
    });
    expect(await countProcesses('20001')).toBe('0');
    await expectFenced(validator);
    expect(await run('fence', validator)).toMatchObject({ code: 0, last: { ok: true } });
  },
  120_000,
);

test('a second process started by hand prevents a proof, and another validator’s process of the same program is left alone', async () => {
  const service = 'ExecStart=/usr/local/bin/signer 20004';
  await sh('cp /bin/sleep /usr/local/bin/signer');
  await install('neighbour', { service });
  await install('by-hand', { service });
  await sh('setsid /usr/local/bin/signer 20004 >/dev/null 2>&1 &');
  const { code, last } = await run('fence', 'by-hand');
  expect({ code, reason: last['reason'] }).toEqual({
    code: 1,
    reason: expect.stringMatching(
      /^process \d+ \(signer\) runs the program of the validator outside its unit: kill \d+$/,
    ) as string,
  });
  await sh(`kill -9 ${/\d+/.exec(String(last['reason']))?.[0] ?? ''}`);
  expect(await run('fence', 'by-hand')).toMatchObject({ code: 0, last: { ok: true } });
  expect(await sh('systemctl is-active neighbour.service')).toBe('active');
}, 120_000);

test("a container that has the key's folder mounted prevents a proof", async () => {
  await install('in-a-box', { service: 'ExecStart=/bin/sleep 20001' });
  await sh(
    `setsid unshare -m sh -c 'mount --bind /run/baton/in-a-box /mnt && exec sleep 20005' >/dev/null 2>&1 &`,
  );
  await sh('while ! pgrep -f "sleep 20005$"; do sleep 0.1; done');
  const { code, last } = await run('fence', 'in-a-box');
  expect({ code, reason: last['reason'] }).toEqual({
    code: 1,
    reason: expect.stringMatching(
      /^process \d+ \(sleep\) has the folder of the key mounted: kill \d+$/,
    ) as string,
  });
  await sh('pkill -f "sleep 20005$"');
  expect(await run('fence', 'in-a-box')).toMatchObject({ code: 0, last: { ok: true } });
}, 120_000);

test('a hung guard is killed', async () => {
  await install('hung', { service: 'ExecStart=/bin/sleep 20001' });
  await sh('systemctl kill --signal=SIGSTOP baton-guard@hung.service');
  expect(await run('fence', 'hung')).toMatchObject({ code: 0, last: { ok: true } });
  await expectFenced('hung');
}, 120_000);

test("rejoin restores a fenced node's units, and starts only the guard", async () => {
  await install('rejoins', { service: 'ExecStart=/bin/sleep 20002' });
  await run('fence', 'rejoins');
  expect(await run('rejoin', 'rejoins')).toMatchObject({
    code: 0,
    last: { baton: 'rejoin', guardActive: 'active', ok: true },
  });
  expect(await countProcesses('20002')).toBe('0');
  await sh('systemctl start rejoins.service');
  expect(await countProcesses('20002')).toBe('1');
}, 120_000);

test('inspect reports what is running, and changes nothing', async () => {
  await install('looked-at', { service: 'ExecStart=/bin/sleep 20003' });
  expect(await run('inspect', 'looked-at')).toMatchObject({
    code: 0,
    last: {
      unitActive: 'active',
      unitLoad: 'loaded',
      bootId: expect.stringMatching(/^[0-9a-f-]{36}$/) as string,
      guardActive: 'active',
      keyFiles: 1,
      ok: true,
    },
  });
  expect(await countProcesses('20003')).toBe('1');
}, 120_000);

test.each(['C', 'C.UTF-8'])(
  'systemd reveals the options that a script hides, in locale %s',
  async (locale) => {
    const validator = `scripted-${locale.length}`;
    await install(validator, { service: 'ExecStart=/bin/sh -c "sleep 2000$((2+3)); true"' });
    const status = await sh(
      `LC_ALL=${locale} systemctl status --full --no-pager --lines=0 ${validator}`,
    );
    expect(parseCommandLines(status)).toContain('sleep 20005');
  },
);
