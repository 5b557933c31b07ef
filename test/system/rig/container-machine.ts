import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect } from 'vitest';
import type { Table } from '../../../adapters/aws/stores/items.ts';
import { systemClock } from '../../../adapters/os/clock.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { createTestClient } from '../../integration/dynamodb/harness.ts';
import { RigMachine } from './machine.ts';
import { removeGroup } from './node.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

/** A test file's one machine, with docker, podman, a table, and the guard in /share/guard. */

const packages = `systemd systemd-sysv dbus procps podman containernetworking-plugins netavark runc
  busybox-static docker.io docker-compose podman-compose uidmap`.split(/\s+/);
export const limitMs = 180_000;

const group = `baton-containers-${process.pid}`;
const dir = mkdtempSync(join(tmpdir(), 'containers-'));
export const root = join(dir, 'root');
export let machine: RigMachine;
let dynamo: LocalDynamo;
export let table: Table;
let relay: Server;

export const write = (path: string, text: string, mode = 0o644) => {
  mkdirSync(dirname(join(root, path)), { recursive: true });
  writeFileSync(join(root, path), text, { mode });
};
export const sh = async (script: string) => {
  const { exitCode, stdout, stderr } = await machine.run(`set -e; ${script}`, {}, limitMs);
  expect(exitCode, `${script}\n${stdout}${stderr}`).toBe(0);
  return stdout.trim();
};
export const boot = async () => {
  machine = await RigMachine.boot({
    rootfs: root,
    name: group,
    clock: systemClock,
    binds: [`${join(dir, 'share')}:/share`, `${process.execPath}:/usr/bin/node`],
    containersIn: group,
  });
};

/** The machine has no network, so its guards reach the table through a unix socket. */
const serveTable = async () => {
  dynamo = await startDynamo('baton');
  table = { client: createTestClient(dynamo.endpoint), table: 'baton' };
  relay = createServer((inner) => {
    const outer = connect(Number(new URL(dynamo.endpoint).port), '127.0.0.1');
    inner.on('error', () => outer.destroy()).pipe(outer);
    outer.on('error', () => inner.destroy()).pipe(inner);
  }).listen(join(dir, 'share/table.sock'));
  await once(relay, 'listening');
  write('etc/systemd/system/table.socket', '[Socket]\nListenStream=127.0.0.1:8000\n');
  write(
    'etc/systemd/system/table.service',
    '[Service]\nExecStart=/lib/systemd/systemd-socket-proxyd /share/table.sock\n',
  );
  write(
    'etc/systemd/system/baton-guard@.service.d/aws.conf',
    `[Service]\nEnvironment=AWS_ENDPOINT_URL=http://127.0.0.1:8000 AWS_EC2_METADATA_DISABLED=true
Environment=AWS_ACCESS_KEY_ID=none AWS_SECRET_ACCESS_KEY=none\n`,
  );
};

export const setUp = async () => {
  const missing = findMissingRequirement();
  if (missing !== null) throw new Error(`The rig cannot run here: ${missing}`);
  const base = rootfs(packages);
  for (const name of ['root', 'disk', 'share']) mkdirSync(join(dir, name));
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', join(dir, 'disk')]);
  for (const name of ['upper', 'work']) mkdirSync(join(dir, 'disk', name));
  const layers = `lowerdir=${base},upperdir=${dir}/disk/upper,workdir=${dir}/disk/work`;
  execFileSync('mount', ['-t', 'overlay', 'overlay', '-o', layers, root]);
  await bundleGuard({ outdir: join(dir, 'share/guard') });
  await serveTable();
  const storage = '[storage]\ndriver="vfs"\n';
  write(
    'etc/containers/storage.conf',
    `${storage}runroot="/run/containers/storage"\ngraphroot="/var/lib/containers/storage"\n`,
  );
  write('etc/skel/.config/containers/storage.conf', storage);
  write(
    'etc/containers/containers.conf',
    '[containers]\npids_limit=0\ndefault_sysctls=[]\ndefault_ulimits=[]\n[engine]\nruntime="runc"\n',
  );
  await boot();
  await sh('systemctl start table.socket');
};

export const tearDown = async () => {
  await machine.powerOff();
  relay.close();
  await dynamo.close();
  execFileSync('umount', [root, join(dir, 'disk')]);
  rmSync(dir, { recursive: true, force: true });
  removeGroup(group);
};
