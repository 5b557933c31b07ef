import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { RigMachine } from './machine.ts';
import { findMissingRequirement, rigPackages, rootfs } from './rootfs.ts';

/**
 * What the installer does for a client's admin command and about needrestart, under real systemd.
 * The commands are scripts that need from the sandbox what the real programs need.
 */

const timeoutMs = 120_000;
vi.setConfig({ testTimeout: 3 * timeoutMs, hookTimeout: 700_000 });

const guard = 'baton-guard@sol.service';
const dropIns = `/etc/systemd/system/${guard}.d`;

const formatConfig = (chain: object): string =>
  JSON.stringify({
    ...{ validator: 'sol', node: 'i-0a1b2c3d4e5f60718', unit: 'sol.service', build: 'b' },
    ...{ region: 'eu-central-1', table: 'baton', keyId: 'k' },
    paths: { keyDir: '/run/baton/sol', stateDir: '/var/lib/baton/sol' },
    chain: {
      ...{ kind: 'solana', ledger: '/mnt/ledger', rpc: 'http://127.0.0.1:8899' },
      ...{ identity: '1'.repeat(32), spareIdentity: '2'.repeat(32) },
      spareKeypair: '/home/sol/spare-identity.json',
      ...chain,
    },
  });

const agave = { client: 'agave', command: ['/release/agave-validator'] };
const files = {
  'agave.json': formatConfig(agave),
  'wrong.json': formatConfig({ ...agave, ledger: '/srv' }),
  'fd.json': formatConfig({
    client: 'firedancer',
    command: ['/release/fdctl'],
    configFile: '/release/fd.toml',
  }),
  'fd.toml': 'user = "sol"\n[log]\npath = "/home/{user}/fd.log"\n',
  // setpriv calls capset.
  'agave-validator': `#!/bin/sh -e
setpriv --inh-caps=-all true
ls "$2/admin.rpc"
echo "$(id -un) $(id -Gn) $3" >>/mnt/ledger/calls
`,
  fdctl: `#!/bin/sh -e
perl -MSocket -e 'socket(my $netlink, 16, SOCK_DGRAM, 0) or die "netlink: $!"'
echo "$(id -un) $1" >>/home/sol/fd.log
`,
  'rpc.mjs': `import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
const results = { getHealth: 'ok', getSlot: 1, getIdentity: { identity: '2'.repeat(32) } };
createServer(async (request, response) => {
  const { id, method } = await json(request);
  response.end(JSON.stringify({ jsonrpc: '2.0', id, result: results[method] }));
}).listen(8899, '127.0.0.1');
`,
};

const dir = mkdtempSync(join(tmpdir(), 'sandbox-'));
let machine: RigMachine;

const sh = async (script: string): Promise<string> => {
  const result = await machine.run(`set -e; ${script}`, {}, timeoutMs);
  expect(result.exitCode, result.stdout + result.stderr).toBe(0);
  return result.stdout.trim();
};
const installer = '/release/guard/install.sh --validator sol --unit sol.service';
const install = (name: string): string =>
  `${installer} --keep-running --config /release/${name}.json`;
const waitForRpc = 'until curl -s -d {} 127.0.0.1:8899; do sleep 0.2; done';
const startClient = (settings: string): Promise<string> =>
  sh(`printf '[Service]\\n${settings}\\nExecStart=/usr/bin/node /release/rpc.mjs\\n' >/etc/systemd/system/sol.service
    systemctl daemon-reload; systemctl start sol.service; ${waitForRpc}`);
const readPids = (): Promise<string> => sh(`systemctl show -p MainPID sol.service ${guard}`);

beforeAll(async () => {
  expect(findMissingRequirement()).toBeNull();
  await bundleGuard({ outdir: join(dir, 'release/guard') });
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(dir, 'release', name), text, { mode: 0o755 });
  }
});
beforeEach(async () => {
  machine = await RigMachine.boot({
    rootfs: rootfs([...rigPackages, 'perl', 'needrestart']),
    name: 'baton-sandbox',
    clock,
    binds: [`${dir}/release:/release`, `${process.execPath}:/usr/bin/node`],
  });
  await sh(`useradd -m sol; install -d -o sol -m 0700 /mnt/ledger; touch /mnt/ledger/admin.rpc; mkdir ${dropIns}
    printf '[Service]\\nEnvironment=AWS_EC2_METADATA_DISABLED=true AWS_ENDPOINT_URL=http://127.0.0.1:1\\n' >${dropIns}/offline.conf`);
});
afterEach(() => machine.powerOff());
afterAll(() => rmSync(dir, { recursive: true, force: true }));

test("root's agave runs as the unit's user, and a failed rehearsal changes nothing", async () => {
  await startClient('User=sol\\nSupplementaryGroups=disk');
  expect(await sh(install('agave'))).not.toContain('chain.command');
  expect(await sh('cat /mnt/ledger/calls')).toBe('sol sol disk contact-info');

  await sh('umask 077; touch /run/baton/sol/key');
  const before = await readPids();
  expect(await machine.run(install('wrong'), {}, timeoutMs)).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('/srv/admin.rpc') as string,
  });
  await sh(`printf '[Service]\\nSystemCallFilter=~capset\\n' >${dropIns}/strict.conf`);
  expect(await machine.run(`${installer} --hand-over`, {}, timeoutMs)).toMatchObject({
    exitCode: 4,
    stderr: expect.stringContaining('setpriv') as string,
  });
  expect(await readPids()).toBe(before);
  await sh(`rm /run/baton/sol/key ${dropIns}/strict.conf; systemctl stop sol.service`);
  expect(await sh(install('wrong'))).toMatch(/^Warning: chain.command .*\/srv\/admin.rpc/m);
});

test('fdctl runs as its own user, and reaches its log, netlink and shared memory', async () => {
  const mount = (name: string) =>
    sh(`mkdir -p /mnt/.fd/${name}; mount -t tmpfs none /mnt/.fd/${name}`);
  await startClient('');
  await mount('.huge');
  expect(await sh(install('fd'))).not.toContain('chain.command');
  expect(await sh('cat /home/sol/fd.log')).toBe('sol get-identity');
  // At boot, Firedancer mounts its memory after the guard has started.
  await mount('.gigantic');
  const inSandbox = `nsenter -m -t $(systemctl show -p MainPID --value ${guard})`;
  await sh(`${inSandbox} touch /mnt/.fd/.huge/a /mnt/.fd/.gigantic/a; ls /mnt/.fd/.gigantic/a`);
  expect(await sh(`${inSandbox} touch /mnt/a || echo refused`)).toBe('refused');
});

test('needrestart spares the guard, and the client while it is bound', async () => {
  const listRestarted = async (): Promise<string[]> => {
    const plan = await sh(`library=$(realpath /usr/lib/*/libstdc++.so.6)
      cp $library $library.new; mv $library.new $library; needrestart -l -r a 2>&1`);
    const [restarted = ''] = plan.split('being deferred');
    expect(plan).toContain(guard);
    expect(plan).toContain(' sol.service');
    return [guard, 'sol.service'].filter((unit) => restarted.includes(` ${unit}`));
  };
  const listFiles = (): Promise<string> => sh('find /etc/needrestart | sort');
  const original = await listFiles();
  await startClient('User=sol');
  await sh(install('agave'));
  expect(await listRestarted()).toEqual(['sol.service']);

  await sh(
    `${install('agave')} --stop --key-file /home/sol/staked.json; systemctl start sol.service; ${waitForRpc}`,
  );
  const before = await readPids();
  expect(await listRestarted()).toEqual([]);
  expect(await readPids()).toBe(before);

  await sh(`${installer} --uninstall`);
  expect(await listFiles()).toBe(original);
});
