import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { systemClock } from '../../../adapters/os/clock.ts';
import { formatFenceCommand } from '../../../core/approvals/attestation.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { getScript } from '../../../local/aws/ssm.ts';
import {
  loadSsmDocument,
  makeEnvironment,
  toScriptResult,
} from '../../integration/documents/document.ts';
import { releasedTree } from '../../released/tree.ts';
import { chainRoot, publicKeys } from '../../support/chains/ethereum.ts';
import { amber, birch, t, v } from '../../support/core.ts';
import { RigMachine } from './machine.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

/**
 * What an operator can do on a node without AWS, on a real systemd: repair an installation, and
 * fence the node. The tests run in order on one machine, which has no network.
 */

const limitMs = 180_000;
vi.setConfig({ testTimeout: limitMs });
let machine: RigMachine;
let dir = '';

const home = '/opt/baton/hub-1';
const guard = 'baton-guard@hub-1.service';
const options = '--validator hub-1 --unit hub-1.service';
const install = `/releases/new/install.sh ${options} --config /releases/hub-1.json`;
const installed = `${home}/current/install.sh ${options}`;
const startClient = 'umask 077 && printf secret >/run/baton/hub-1/key && systemctl start hub-1';
const fence = formatFenceCommand({ validator: v, node: amber, term: t(2) }).replace('sudo ', '');

const withoutAws = { AWS_EC2_METADATA_DISABLED: 'true', AWS_ENDPOINT_URL: 'http://127.0.0.1:9' };

const sh = async (script: string, exitCode = 0): Promise<string> => {
  const result = await machine.run(script, withoutAws, limitMs);
  expect(result.exitCode, `${script}\n${result.stdout}${result.stderr}`).toBe(exitCode);
  return result.stdout.trim();
};
const readPids = (): Promise<string> => sh(`systemctl show -p MainPID ${guard} hub-1`);
const runDocument = async (name: string, variables = {}): Promise<Record<string, unknown>> => {
  const script = getScript(loadSsmDocument(name));
  const { exitCode, stdout } = await machine.run(script, makeEnvironment(v, variables), limitMs);
  return toScriptResult(exitCode, stdout).last;
};
/** What `baton upgrade` and `baton node add` compare with their own release. */
const readRelease = async (): Promise<unknown> =>
  (await runDocument('install', { SSM_Job: btoa('act=look\n') }))['release'];
let release = '';

const writeConfig = (validator: string, chain: object): void => {
  const paths = { keyDir: `/run/baton/${validator}`, stateDir: `/var/lib/baton/${validator}` };
  const stack = { region: 'eu-central-1', table: 'baton', keyId: 'k', build: 'b' };
  const config = { validator, node: amber, unit: `${validator}.service`, ...stack, paths, chain };
  writeFileSync(join(dir, `${validator}.json`), JSON.stringify(config));
};

beforeAll(async () => {
  const missing = findMissingRequirement();
  if (missing !== null) throw new Error(`The rig cannot run here: ${missing}`);
  dir = mkdtempSync(join(tmpdir(), 'repair-'));
  const old = (await import(join(releasedTree('d2b13393'), 'infra/build/bundle-guard.ts'))) as {
    bundleGuard: typeof bundleGuard;
  };
  await old.bundleGuard({ outdir: join(dir, 'old') });
  release = await bundleGuard({ outdir: join(dir, 'new') });
  writeConfig('hub-1', {
    kind: 'systemd',
    healthCommand: ['true'],
    readinessCommand: ['true'],
    watermarkCommand: null,
    stateCheckCommand: null,
  });
  writeConfig('pool-1', {
    kind: 'ethereum',
    mode: 'signer',
    publicKeys,
    genesisValidatorsRoot: chainRoot,
    slotsPerEpoch: 32,
    beacon: 'http://127.0.0.1:5052',
    signerPort: 7_450,
  });
  const binds = [`${dir}:/releases`, `${process.execPath}:/node`];
  machine = await RigMachine.boot({
    rootfs: rootfs(),
    name: 'baton-repair',
    clock: systemClock,
    binds,
  });
  await sh(`install /node /usr/bin/node
    systemctl import-environment ${Object.keys(withoutAws).join(' ')}
    for name in hub-1 pool-1; do
      install /bin/sleep /usr/local/bin/$name
      printf '[Service]\\nExecStart=/usr/local/bin/%s 30000\\n' $name >/etc/systemd/system/$name.service
    done
    systemctl daemon-reload`);
}, 700_000);
afterAll(async () => {
  await machine.powerOff();
  rmSync(dir, { recursive: true, force: true });
});

test('the fence command outlasts a rollback, and the rejoin document undoes it', async () => {
  await sh(`${install.replace('new', 'old')} && ${install} && ${installed} --rollback`);
  await sh(startClient);
  const pids = await readPids();
  await sh(`runuser -u nobody -- ${fence}`, 2);
  await sh(fence.replace(amber, birch), 4);
  expect(await readPids()).toBe(pids);

  await sh(fence);
  // `masked-runtime` would end with a reboot.
  expect(await sh(`systemctl is-enabled ${guard} hub-1`, 1)).toBe('masked\nmasked');
  await sh('systemctl start hub-1 || pgrep -x hub-1 || test -e /run/baton/hub-1/key', 1);
  expect(await runDocument('rejoin')).toMatchObject({ ok: true, guardActive: 'active' });
  expect(await sh(`systemctl is-enabled ${guard}`)).toBe('enabled');
  await sh(fence, 4);
});

test('installing repairs what the rollback of an older installer left', async () => {
  await sh(`${installed} --rollback; systemctl start ${guard}`);
  await sh(install);
  await sh(startClient);
});

test('a complete installation is left alone', async () => {
  const pids = await readPids();
  await sh(install);
  expect([await readPids(), await readRelease()]).toEqual([pids, release]);
});

test.each([
  ["the guard's drop-in is missing", `rm /usr/local/lib/systemd/system/${guard}.d/*`],
  ["the client's drop-in is missing", 'rm /etc/systemd/system/hub-1.service.d/baton.conf'],
  ["the fence's facts are missing", 'rm /etc/baton/hub-1.env'],
  ['the fence command is missing', 'rm /opt/baton/fence.sh'],
  ["the guard's Node is missing", `rm ${home}/current/node`],
  ['a library is damaged', `: >${home}/current/blst.node`],
  ['the guard would not start at boot', `systemctl disable ${guard}`],
])('installing repairs a node on which %s', async (_, damage) => {
  const listFiles = `find -L /etc/baton /etc/systemd/system /usr/local/lib/systemd /opt/baton -type f -exec cksum {} + | sort`;
  const files = await sh(listFiles);
  await sh(damage);
  expect(await readRelease()).not.toBe(release);
  await sh(install);
  expect([await sh(listFiles), await readRelease()]).toEqual([files, release]);
});

test('an upgrade that was killed before its restart is finished, and can be rolled back', async () => {
  const before = await sh(`readlink ${home}/current`);
  const pids = await readPids();
  const upgrade = install.replace('/releases/hub-1.json', '/root/hub-1.json');
  await sh(`sed 's/"build":"b"/"build":"c"/' /releases/hub-1.json >/root/hub-1.json
    printf '#!/bin/sh\\nif [ $1 = restart ]; then kill -9 $PPID; else exec /bin/systemctl "$@"; fi\\n' | install -D /dev/stdin /root/bin/systemctl`);
  await sh(`PATH=/root/bin:$PATH ${upgrade}; exit $?`, 137);
  expect(await readPids()).toBe(pids);
  await sh(upgrade);
  expect(await readPids()).not.toBe(pids);
  await sh(`${installed} --rollback`);
  expect(await sh(`readlink ${home}/current`)).toBe(before);
});

test("an operator's override is reported, and stops nothing", async () => {
  const folder = `/etc/systemd/system/${guard}.d`;
  await sh(
    `mkdir -p ${folder}; printf '[Service]\\nEnvironment=NODE_OPTIONS=\\n' >${folder}/own.conf; ${startClient}`,
  );
  const pids = await readPids();
  await sh(install, 3);
  expect(await readPids()).toBe(pids);
  await sh(`rm -r ${folder}; systemctl daemon-reload`);
});

test('the fence command works after an uninstall', async () => {
  await sh(`${installed} --uninstall`);
  await sh(fence.replace('--term 2', '--term 3'));
});

test('a guard that cannot sign is not installed, and begins no hand-over', async () => {
  const pool = '--validator pool-1 --unit pool-1.service';
  const installPool = `install.sh ${pool} --config /releases/pool-1.json --keep-running`;
  const swapLibraries =
    'mv blst.node other && mv blst-arm64.node blst.node && mv other blst-arm64.node';
  await sh(`systemctl start pool-1 && cp -r /releases/new /root/foreign && cd /root/foreign && ${swapLibraries} &&
    cut -c 67- /releases/new/SHA256SUMS | xargs sha256sum >SHA256SUMS`);
  expect(await sh(`/root/foreign/${installPool} 2>&1`, 2)).toContain('CannotSign');
  await sh('test -e /opt/baton/pool-1', 1);

  await sh(`/releases/new/${installPool}`);
  const findFault = 'journalctl -u baton-guard@pool-1 | grep CannotSign';
  await sh(findFault, 1);
  await sh(
    `cd /opt/baton/pool-1/current && ${swapLibraries} && systemctl restart baton-guard@pool-1`,
  );
  expect(await sh(`/opt/baton/pool-1/current/install.sh ${pool} --hand-over 2>&1`, 4)).toContain(
    'CannotSign',
  );
  await sh(`${findFault} && systemctl is-active pool-1`);
});
