import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { DeleteItemCommand, DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { itemKeys, putItem, type Table } from '../../../adapters/aws/stores/items.ts';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { systemClock as clock } from '../../../adapters/os/clock.ts';
import { validatorId, type ValidatorId } from '../../../core/safety/ids.ts';
import { endClaim, type Lease } from '../../../core/safety/lease.ts';
import { bundleGuard } from '../../../infra/build/bundle-guard.ts';
import { localCredentials, startDynamo, type LocalDynamo } from '../../../local/dynamo.ts';
import { amber, birch, fencing, makeLease, proof } from '../../support/core.ts';
import { startRefusingKms, type RefusingKms } from './kms.ts';
import { RigMachine } from './machine.ts';
import { removeGroup } from './node.ts';
import { findMissingRequirement, rootfs } from './rootfs.ts';

/**
 * The node's side of Prepare, Protect and the way back, on real systemd: a real CometBFT validator
 * and a daemon, each with its own key. The test writes the leases. The tests run in order.
 */

const root = join(import.meta.dirname, '..', '..', '..');
const limitMs = 120_000;
const soon = { timeout: 40_000, interval: 500 };
vi.setConfig({ testTimeout: 2 * limitMs });
const dir = mkdtempSync(join(tmpdir(), 'hand-over-'));
let machine: RigMachine;
let dynamo: LocalDynamo;
let kms: RefusingKms;
let table: Table;

const sh = async (script: string): Promise<string> =>
  (await machine.run(script, {}, limitMs)).stdout.trim();

const writeConfig = (validator: string, unit: string, chain: object): void => {
  const paths = { keyDir: `/run/baton/${validator}`, stateDir: `/var/lib/baton/${validator}` };
  const stack = { node: amber, region: 'us-east-1', table: 'baton', keyId: 'k', build: 'b' };
  const companions = [`feeder@${validator}.service`];
  const config = { validator, unit, chain, paths, companions, ...stack };
  writeFileSync(join(dir, `${validator}.json`), JSON.stringify(config));
};

/** The commands and readings of one validator. */
const onNode = (validator: ValidatorId, unit: string) => ({
  install: (options: string): Promise<string> =>
    sh(
      `sh /files/guard/install.sh --validator ${validator} --unit ${unit} ${options} 2>&1; echo "exit $?"`,
    ),
  readPid: (): Promise<string> => sh(`systemctl show -p MainPID --value ${unit}`),
  readFeederPid: (): Promise<string> => sh(`systemctl show -p MainPID --value feeder@${validator}`),
  restartGuard: (): Promise<string> => sh(`systemctl restart baton-guard@${validator}`),
  readReport: () => createRecords(table).readReport(validator, amber),
  readKeyFiles: () => createRecords(table).readKeyFiles(validator, amber),
  writeLease: (lease: Lease) =>
    putItem(table, itemKeys.lease(validator), { ...lease, validator }, null),
});

const ownKey = { distress: expect.stringMatching(/^OwnKey/) as string };
const ended = (holder = amber): Lease =>
  fencing({ holder, phase: 'FENCED', claim: endClaim, evidence: proof({ node: holder }) });

beforeAll(async () => {
  const missing = findMissingRequirement();
  if (missing !== null) throw new Error(`The rig cannot run here: ${missing}`);
  await bundleGuard({ outdir: join(dir, 'guard') });
  dynamo = await startDynamo();
  kms = await startRefusingKms();
  const client = new DynamoDBClient({ ...localCredentials, endpoint: dynamo.endpoint });
  table = { client, table: 'baton' };
  const cometbft = process.env['BATON_COMETBFT'] ?? join(root, '.cache', 'bin', 'cometbft');
  machine = await RigMachine.boot({
    rootfs: rootfs(),
    name: 'hand-over',
    clock,
    binds: [`${dir}:/files`, `${process.execPath}:/usr/bin/node`, `${cometbft}:/usr/bin/cometbft`],
    sharedIn: basename(dir),
  });
  await sh(`useradd -m gaia; systemctl set-environment AWS_ENDPOINT_URL=${dynamo.endpoint} AWS_ENDPOINT_URL_KMS=${kms.endpoint} \
    AWS_ACCESS_KEY_ID=${kms.accessKeyId} AWS_SECRET_ACCESS_KEY=local AWS_EC2_METADATA_DISABLED=true
    printf '[Service]\\nExecStart=/bin/sleep 8888\\n' >/etc/systemd/system/feeder@.service
    systemctl start feeder@hub-1 feeder@hub-2`);
}, 700_000);

afterAll(async () => {
  await machine.powerOff();
  await dynamo.close();
  await kms.close();
  removeGroup(basename(dir));
  rmSync(dir, { recursive: true, force: true });
}, 60_000);

describe('a CometBFT validator whose unit names no home', () => {
  const node = onNode(validatorId.parse('hub-1'), 'gaiad.service');
  const home = '/home/gaia/.cometbft';
  const keyFile = `${home}/config/priv_validator_key.json`;
  // An address of its own, because the machine shares the host's loopback.
  const host = `127.38.${process.pid % 250}.1`;
  const readSignedHeight = async (): Promise<number> =>
    Number(/\d+/.exec(await sh(`cat ${home}/data/priv_validator_state.json`))?.[0]);
  const expectSigning = async (): Promise<void> => {
    const height = await readSignedHeight();
    await expect.poll(readSignedHeight, soon).toBeGreaterThan(height + 1);
  };
  const readFiles = (): Promise<string> =>
    sh(
      `cd ${home}/config; sha256sum config.toml ${keyFile}; stat -c '%U %a' config.toml ${keyFile}`,
    );
  const waitForRpc = async (): Promise<void> => {
    await expect
      .poll(
        () =>
          sh(
            `node -e 'fetch("http://${host}:26657/status").then(({ status }) => console.log(status))'`,
          ),
        soon,
      )
      .toBe('200');
  };
  let original = '';

  test('keeps signing through the installation and a restart of the guard', async () => {
    await sh(`runuser -u gaia -- sh -c 'cometbft init; mkdir ~/old; cp ${keyFile} ~/old/key.bak'
      printf '[Service]\\nUser=gaia\\nExecStart=/usr/bin/cometbft start --proxy_app kvstore --rpc.laddr tcp://${host}:26657 --p2p.laddr tcp://${host}:26656\\n' >/etc/systemd/system/gaiad.service
      systemctl daemon-reload; systemctl start gaiad`);
    const { pub_key: key } = JSON.parse(await sh(`cat ${keyFile}`)) as {
      pub_key: { value: string };
    };
    const genesis = JSON.parse(await sh(`cat ${home}/config/genesis.json`)) as { chain_id: string };
    writeConfig('hub-1', 'gaiad.service', {
      ...{ kind: 'cometbft', chainId: genesis.chain_id, publicKey: key.value },
      ...{ socket: 'unix:///run/gaiad/privval.sock', rpc: `http://${host}:26657` },
    });
    await expectSigning();
    original = await readFiles();
    const pid = await node.readPid();
    expect(await node.install('--config /files/hub-1.json')).toMatch(/only reports.*\nexit 0$/);
    await node.restartGuard();
    await expect.poll(node.readReport, soon).toMatchObject({ ...ownKey, synced: true });
    expect(await node.readPid()).toBe(pid);
  });

  test('reports its key file and the backup in its home', async () => {
    await expect.poll(node.readKeyFiles, soon).toMatchObject({
      handOver: 'pending',
      files: [
        { path: '/home/gaia/old/key.bak', role: 'copy' },
        { path: keyFile, role: 'loaded' },
      ],
    });
  });

  test('hands over once, with its last vote in the watermark and its key kept', async () => {
    const height = await readSignedHeight();
    expect(await node.install('--hand-over')).toMatch(/Handed over.*exit 0$/s);
    await expect.poll(node.readReport, soon).toMatchObject({ distress: null, synced: true });
    const kept = JSON.parse(
      await sh('cat /var/lib/baton/hub-1/hand-over/priv_validator_state.json'),
    ) as { height: string; step: number };
    expect(Number(kept.height)).toBeGreaterThanOrEqual(height);
    expect(JSON.parse(await sh('head -n 1 /var/lib/baton/hub-1/watermark.json'))).toMatchObject({
      height: Number(kept.height),
      step: kept.step,
    });
    expect(
      await sh(`cmp /home/gaia/old/key.bak /var/lib/baton/hub-1/hand-over/0-* && echo kept
        cmp -s /home/gaia/old/key.bak ${keyFile} || echo gone`),
    ).toBe('kept\ngone');
    const pid = await node.readPid();
    expect(await node.install('--hand-over')).toMatch(/exit 0$/);
    expect(await node.readPid()).toBe(pid);
    await expect.poll(node.readKeyFiles, soon).toMatchObject({ handOver: 'reversible' });
  });

  test('takes its key back without a lease, and then has its files as they were', async () => {
    expect(await node.install('--hand-back')).toMatch(/Handed back.*exit 0$/s);
    await expectSigning();
    expect(await readFiles()).toBe(original);
    expect(await node.install('--hand-back')).toContain('nothing to hand back');
  });

  test('neither declares nor relinquishes a term that it is given meanwhile', async () => {
    for (const lease of [makeLease(), fencing()]) {
      await node.writeLease(lease);
      const sequence = (await node.readReport())?.sequence ?? 0;
      await expect
        .poll(async () => (await node.readReport())?.sequence, soon)
        .toBeGreaterThan(sequence + 1);
    }
    expect(await node.readReport()).toMatchObject({ ...ownKey, signing: false });
    expect(Object.keys((await node.readReport()) ?? {}).join()).not.toMatch(
      /armedTerm|relinquished/,
    );
  });

  test('after a lease, only its last holder takes the key back, above the exported state', async () => {
    expect(await node.install('--hand-over')).toMatch(/exit 0$/);
    expect(await node.install('--hand-back')).toMatch(/retire hub-1 --stop\nexit 4$/);
    await node.writeLease(ended(birch));
    expect(await node.install('--hand-back')).toMatch(/held the key last.*exit 4$/s);
    await node.writeLease(ended());
    await sh('rm /var/lib/baton/hub-1/hand-over/0-*');
    expect(await node.install('--hand-back')).toMatch(/--state is missing.*exit 4$/s);
    writeFileSync(join(dir, 'state.json'), '{"height":"9000","round":0,"step":3}');
    const withState = '--hand-back --state /files/state.json';
    expect(await node.install(withState)).toMatch(/no copy of the key.*exit 4$/s);
    expect(await node.install(`${withState} --key-file ${keyFile}`)).toMatch(
      /is not the.*exit 4$/s,
    );
    expect(await node.install(`${withState} --key-file /home/gaia/old/key.bak`)).toMatch(/exit 0$/);
    expect(await readFiles()).toBe(original);
    expect(await readSignedHeight()).toBe(9_000);
  });

  test('keeps running when its guard is removed', async () => {
    const pids = [await node.readPid(), await node.readFeederPid()];
    // The hand-back has started the feeder, which the guard stopped when the lease named another node.
    expect(pids).not.toContain('0');
    expect(await node.install('--uninstall')).toMatch(/keeps its own key.*\nexit 0$/);
    expect([await node.readPid(), await node.readFeederPid()]).toEqual(pids);
    expect(
      await sh(
        'ls -d /etc/systemd/system/feeder@hub-1* /etc/systemd/system/gaiad* /etc/baton/hub-1* /opt/baton/hub-1',
      ),
    ).toBe('/etc/systemd/system/gaiad.service');
  });

  test('as a standby, it is pointed at its guard by the installation', async () => {
    await sh(`systemctl stop gaiad; rm ${keyFile}; systemctl start gaiad`);
    await waitForRpc();
    expect(await node.install('--config /files/hub-1.json')).toMatch(/holds no key.*exit 0$/s);
    await expect.poll(node.readReport, soon).toMatchObject({ distress: null, synced: true });
    expect(await sh('ls /run/gaiad')).toBe('privval.sock');
  });

  test('as a standby that never had the key, it runs as before once its guard is removed', async () => {
    // The key leaves the machine, because the search for copies covers other users' homes too.
    writeFileSync(join(dir, 'key.json'), await sh('cd /home/gaia/old; cat key.bak; rm key.bak'));
    await table.client.send(
      new DeleteItemCommand({ TableName: 'baton', Key: { pk: { S: itemKeys.lease('hub-1') } } }),
    );
    expect(await node.install('--uninstall')).toMatch(/its own settings again.\nexit 0$/);
    await waitForRpc();
    expect((await readFiles()).split('\n')[0]).toBe(original.split('\n')[0]);
    expect(
      await sh('ls -d /etc/systemd/system/gaiad* /var/lib/baton/hub-1/hand-over /run/gaiad'),
    ).toBe('/etc/systemd/system/gaiad.service');
  });

  test('it can be added again, and is masked on removal if a copy of the key is there', async () => {
    expect(await node.install('--config /files/hub-1.json')).toMatch(/holds no key.*exit 0$/s);
    await sh('cp /files/key.json /home/gaia/old/');
    expect(await node.install('--uninstall')).toMatch(/is stopped and masked.*exit 0$/s);
  });
});

describe('a daemon of kind systemd', () => {
  const node = onNode(validatorId.parse('hub-2'), 'daemon.service');
  const readUnit = (): Promise<string> =>
    sh(
      "for name in ActiveState UnitFileState Wants; do systemctl show -p $name --value daemon; done | xargs -n 1 | grep -v start-check | tr '\\n' ' '",
    );
  const handOver = '--hand-over --key-file /srv/daemon/key';

  test('keeps running, unbound, through an installation, a crash of the guard and an upgrade', async () => {
    const chain = {
      ...{ kind: 'systemd', readinessCommand: ['true'] },
      ...{ watermarkCommand: null, stateCheckCommand: null },
    };
    const withHeight = (height: number): object => ({
      ...chain,
      healthCommand: ['echo', JSON.stringify({ synced: true, height })],
    });
    writeConfig('hub-2', 'daemon.service', withHeight(7));
    await sh(`mkdir /srv/daemon; echo secret >/srv/daemon/key; cp /srv/daemon/key /srv/daemon/spare
      printf '[Service]\\nExecStart=/bin/sleep 9999\\n[Install]\\nWantedBy=multi-user.target\\n' >/etc/systemd/system/daemon.service
      systemctl daemon-reload; systemctl enable --now daemon`);
    const pid = await node.readPid();
    const feederPid = await node.readFeederPid();
    expect(await node.install('--config /files/hub-2.json --keep-running')).toMatch(
      /only reports.*\nexit 0$/,
    );
    await sh('systemctl kill --signal=SIGKILL baton-guard@hub-2; sleep 3');
    writeConfig('hub-2', 'daemon.service', withHeight(8));
    expect(await node.install('--config /files/hub-2.json')).toMatch(/only reports.*\nexit 0$/);
    await expect.poll(node.readReport, soon).toMatchObject({ ...ownKey, height: 8 });
    expect([await node.readPid(), await readUnit()]).toEqual([pid, 'active enabled']);
    expect(await node.readFeederPid()).toBe(feederPid);
    await sh('systemctl restart feeder@hub-2');
    expect(await node.readFeederPid()).not.toBe('0');
  });

  test('is refused before it stops, unless its key file is named', async () => {
    expect(await node.install('--hand-over')).toMatch(/add --key-file PATH.*exit 4$/s);
    expect(await node.install('--hand-over --key-file /srv/typo')).toMatch(/not exist.*exit 4$/s);
    expect(await readUnit()).toBe('active enabled');
  });

  test('stays unable to open a gate after a hand-over that fails halfway, which then continues', async () => {
    const override = '/etc/systemd/system/daemon.service.d/zz.conf';
    await sh(
      `mkdir -p $(dirname ${override}); printf '[Service]\\nRestart=always\\n' >${override}`,
    );
    expect(await node.install(handOver)).toMatch(/zz.conf sets Restart=always.*exit 4$/s);
    expect(await readUnit()).toBe('active enabled');
    // A folder in the place of Baton's drop-in fails the step that writes it.
    const blocker = '/etc/systemd/system/daemon.service.d/baton.conf.new';
    await sh(`rm ${override}; mkdir ${blocker}`);
    expect(await node.install(handOver)).toMatch(/exit 3$/);
    expect(await node.install('--uninstall')).toMatch(/was interrupted.*exit 4$/s);
    expect(await sh(`rmdir ${blocker}; cat /var/lib/baton/hub-2/own-key`)).toBe('found');
    expect(await node.install(handOver)).toMatch(/Handed over.*exit 0$/s);
    expect(await readUnit()).toBe('inactive disabled baton-guard@hub-2.service');
    expect(await sh('readlink /srv/daemon/key')).toBe('/run/baton/hub-2/key');
    await expect.poll(node.readKeyFiles, soon).toMatchObject({
      files: [{ path: '/srv/daemon/spare', role: 'copy' }, { role: 'kept' }],
    });
  });

  test('runs as before after the hand-back', async () => {
    expect(await node.install('--hand-back')).toMatch(/Handed back.*exit 0$/s);
    await expect.poll(readUnit, soon).toBe('active enabled');
    expect(await sh('cat /srv/daemon/key; ls /var/lib/baton/hub-2/hand-over')).toBe('secret');
  });

  test('is stopped and bound by --stop, and cannot start while it has its own key', async () => {
    expect(await node.install('--config /files/hub-2.json --stop')).toMatch(/exit 0$/);
    expect(await readUnit()).toBe('inactive disabled baton-guard@hub-2.service');
    await expect.poll(node.readReport, soon).toMatchObject(ownKey);
    expect(await sh('systemctl start daemon; systemctl is-active daemon')).toBe('inactive');
    await sh('mv /srv/daemon/key /root/key');
    await expect.poll(node.readReport, soon).toMatchObject({ distress: null });
  });
});

test('an installation by hand stops and binds a running daemon, unless it is told not to', async () => {
  writeConfig('hub-3', 'other.service', {
    ...{ kind: 'systemd', readinessCommand: ['true'], healthCommand: ['true'] },
    ...{ watermarkCommand: null, stateCheckCommand: null },
  });
  await sh(`printf '[Service]\\nExecStart=/bin/sleep 9999\\n' >/etc/systemd/system/other.service
    systemctl daemon-reload; systemctl start other`);
  const node = onNode(validatorId.parse('hub-3'), 'other.service');
  expect(await node.install('--config /files/hub-3.json')).toMatch(/holds no key.*exit 0$/s);
  expect(
    await sh(
      'systemctl is-active other; systemctl show -p Wants --value other | grep -o "baton-guard[^ ]*"',
    ),
  ).toBe('inactive\nbaton-guard@hub-3.service');
});

test('a stopped daemon is left alone until the operator has named its key', async () => {
  writeConfig('hub-4', 'idle.service', {
    ...{ kind: 'systemd', readinessCommand: ['true'], healthCommand: ['true'] },
    ...{ watermarkCommand: null, stateCheckCommand: null },
  });
  await sh(`printf '[Service]\\nExecStart=/bin/sleep 9999\\n' >/etc/systemd/system/idle.service
    echo secret >/srv/idle.key; systemctl daemon-reload`);
  const node = onNode(validatorId.parse('hub-4'), 'idle.service');
  expect(await node.install('--config /files/hub-4.json --keep-running')).toMatch(
    /only reports.*\nexit 0$/,
  );
  await expect.poll(node.readKeyFiles, soon).toMatchObject({ inventory: { state: 'unknown' } });
  expect(await node.install('--key-file /srv/typo')).toMatch(/not exist.*exit 4$/s);
  expect(await node.install('--key-file /srv/idle.key')).toMatch(/exit 0$/);
  await expect.poll(node.readKeyFiles, soon).toMatchObject({ inventory: { state: 'own' } });
  await expect.poll(node.readReport, soon).toMatchObject(ownKey);
});
