import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { createRecords } from '../../../adapters/aws/stores/records.ts';
import { root as checkout } from '../../../adapters/os/installation.ts';
import { toHistory } from '../../../chains/ethereum/protocol/eip3076.ts';
import { readInterchange, writeInterchange } from '../../../chains/ethereum/keys/interchange.ts';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import { discovery, type DiscoveryQuery } from '../../../core/guard/discovery.ts';
import { validatorId } from '../../../core/safety/ids.ts';
import { amber } from '../../support/core.ts';
import { chainRoot, publicKeys, secrets } from '../../support/chains/ethereum.ts';
import { installEthereum } from '../ethereum/prysm/install.ts';
import { installCompose } from './compose.ts';
import {
  awsEnvironment,
  limitMs,
  machine,
  root,
  setUp,
  sh,
  table,
  tearDown,
  write,
} from './container-machine.ts';

/**
 * The hand-over and its way back for real Prysm and CometBFT in containers. Prysm is laid out as by
 * eth-docker. It has no beacon node, so its history is imported. Each group's tests run in order.
 */
vi.setConfig({ testTimeout: 2 * limitMs, hookTimeout: 1_800_000 });

const waiting = { timeout: 90_000, interval: 500 };
const clientUid = 10_000;
const password = 'of-a-test-chain';

beforeAll(async () => {
  await setUp();
  const programs = {
    'usr/local/lib/docker/cli-plugins/docker-compose': installCompose(),
    'image/bin/validator': (await installEthereum(() => undefined)).validator,
    'image/bin/cometbft': process.env['BATON_COMETBFT'] ?? join(checkout, '.cache/bin/cometbft'),
  };
  for (const [path, source] of Object.entries(programs)) cpSync(source, join(root, path));
  write(
    'image/bin/docker-entrypoint-vc.sh',
    '#!/bin/sh\nexec "$@" "--$NETWORK" $VC_EXTRAS\n',
    0o755,
  );
  write('image/etc/passwd', `client:x:${clientUid}:${clientUid}::/home/client:/bin/sh\n`);
  await sh(`useradd -m -G docker staker; cp /bin/busybox /image/bin/sh
    cp --parents $(ldd /image/bin/validator | grep -o '/[^ ]*') /image
    install -d -m 700 -o ${clientUid} -g ${clientUid} /image/data /image/home/client; touch /image/data/.keep
    tar -C /image -cf /image.tar .
    for runtime in docker podman; do $runtime import -c 'ENV PATH=/bin' /image.tar localhost/client; done`);
});

afterAll(tearDown);

const define = async (name: string, service: string, chain: object) => {
  const unit = `${name}.service`;
  const paths = { keyDir: `/run/baton/${name}`, stateDir: `/var/lib/baton/${name}` };
  const stack = { region: 'us-east-1', table: 'baton', keyId: 'k', build: 'rig' };
  const config = { validator: name, node: amber, unit, chain, paths, ...stack };
  write(`root/${name}.json`, JSON.stringify(config), 0o600);
  write(
    `etc/systemd/system/${unit}`,
    `[Service]\n${service}\n[Install]\nWantedBy=multi-user.target\n`,
  );
  await sh(`systemctl enable --now ${unit}`);
};
const install = (name: string) =>
  sh(
    `sh /share/guard/install.sh --validator ${name} --unit ${name}.service --config /root/${name}.json --keep-running`,
  );
const toCommand = (name: string, options: string) =>
  `${awsEnvironment} /opt/baton/${name}/current/install.sh --validator ${name} --unit ${name}.service ${options}`;
/** What `baton protect` learns of the unit. */
const discover = async (name: string, query: DiscoveryQuery) => {
  const output = await sh(`/opt/baton/${name}/current/run --discover '${JSON.stringify(query)}'`);
  return discovery.parse(JSON.parse(output)).units.find(({ unit }) => unit === `${name}.service`);
};
const readKeyFiles = (name: string) =>
  createRecords(table).readKeyFiles(validatorId.parse(name), amber);
const expectInventory = (name: string, state: string) =>
  expect
    .poll(async () => (await readKeyFiles(name))?.inventory, waiting)
    .toEqual(expect.objectContaining({ state }));
const expectRefusedStart = async (name: string, keyFile: string) => {
  await expect
    .poll(() => sh(`journalctl -o cat -n 6 -u baton-start-check@${name}`), waiting)
    .toContain(keyFile);
  expect(await sh(`systemctl show -P ActiveState ${name}`)).toMatch(/^(inactive|failed)$/);
};
const findVolume = (runtime: string, name: string) =>
  sh(`${runtime} volume inspect --format '{{.Mountpoint}}' ${name}_data`);
const describeFiles = (paths: string) =>
  sh(`find ${paths} -printf '%p %U:%G %m\\n' -type f -exec sha256sum {} + | sort`);

const wallet =
  '--accept-terms-of-use --wallet-dir /data/ --wallet-password-file /data/password.txt';
const entrypoint = `docker-entrypoint-vc.sh validator --datadir /data ${wallet}`;
const signerUrl = 'http://127.0.0.1:7450';
const signerFlags = `--validators-external-signer-url=${signerUrl} --validators-external-signer-public-keys=${signerUrl}/api/v1/eth2/publicKeys`;
const composeFile = (variables: string) => `services:
  validator:
    image: localhost/client
    restart: unless-stopped
    user: client
    volumes: ['data:/data']
    networks: { default: { aliases: [vc] } }
    entrypoint: ${JSON.stringify(entrypoint.split(' '))}
    ${variables}
  validator-keys:
    profiles: [tools]
    image: localhost/client
    volumes: ['data:/data', './.eth/validator_keys:/validator_keys']
volumes:
  data:
`;
const lastDuty = { kind: 'eip3076', slot: 320, source: 10, target: 11 } as const;
const laterDuty = { kind: 'eip3076', slot: 330, source: 12, target: 13 } as const;
const toInterchange = (duty: Parameters<typeof toHistory>[0]) =>
  writeInterchange(new Map(publicKeys.map((key) => [key, toHistory(duty)])), chainRoot);

const inCompose = {
  runtime: 'docker',
  variables: "environment: ['NETWORK=${NETWORK}', 'VC_EXTRAS=${VC_EXTRAS:-}']",
  useHostNetwork: "printf '    %s\\n' 'network_mode: host' 'networks: !reset null' >>custom.yml",
};

describe.each([
  {
    ...inCompose,
    name: 'eth-docker',
    service: 'User=staker\nExecStart=/usr/bin/docker compose -p eth-docker up',
    isRunning: true,
    edited: '.env',
  },
  {
    ...inCompose,
    name: 'env-file',
    service: `Type=oneshot\nRemainAfterExit=yes
ExecStart=/usr/bin/docker compose -p env-file up -d\nExecStop=/usr/bin/docker compose -p env-file down`,
    isRunning: false,
    edited: 'client.env',
    variables: 'env_file: client.env',
  },
  {
    name: 'on-podman',
    runtime: 'podman',
    service: `ExecStart=/usr/bin/podman run --replace --name on-podman --network none -u client \\
      -v on-podman_data:/data --env-file client.env localhost/client ${entrypoint}`,
    isRunning: true,
    edited: 'client.env',
    variables: '',
    useHostNetwork:
      "sed -i 's/--network none/--network host/' /etc/systemd/system/on-podman.service",
  },
])('Prysm, $name', ({ name, runtime, service, isRunning, edited, variables, useHostNetwork }) => {
  const folder = `/home/staker/${name}`;
  let volume: string;
  let original: string;
  const describeSetup = () =>
    describeFiles(
      `${folder} ${volume}/direct ${volume}/password.txt /etc/systemd/system/${name}.service*`,
    );
  const inContainer = (script: string) =>
    sh(
      `${runtime} run --rm --network none -u client -v ${name}_data:/data -v ${folder}:/project localhost/client sh -ec '${script}'`,
    );
  const readClient = () => sh(`pgrep -a -u ${clientUid} -x validator || true`);
  const history = (action: string) =>
    `validator slashing-protection-history ${action} --accept-terms-of-use --datadir /data`;

  beforeAll(async () => {
    write(
      `${folder}/.env`,
      'COMPOSE_FILE=prysm-vc-only.yml:custom.yml\nNETWORK=hoodi\nVC_EXTRAS=\n',
    );
    write(`${folder}/client.env`, 'NETWORK=hoodi\nVC_EXTRAS=\n');
    write(`${folder}/prysm-vc-only.yml`, composeFile(variables));
    write(`${folder}/custom.yml`, "services:\n  validator:\n    restart: 'no'\n");
    write(`${folder}/history.json`, toInterchange(lastDuty));
    write(`${folder}/state.json`, toInterchange(laterDuty));
    for (const [index, publicKey] of publicKeys.entries()) {
      const secret = Buffer.from(secrets[index] ?? '', 'hex');
      const { keystore } = await sealKeystore({ publicKey, secret, password });
      write(`${folder}/.eth/validator_keys/keystore-${index}.json`, keystore);
    }
    await sh(`chown -R staker: ${folder}`);
    await inContainer(`umask 077; echo ${password} >/data/password.txt; : >/data/validator.db
      validator accounts import ${wallet} --keys-dir /project/.eth/validator_keys --account-password-file /data/password.txt
      ${history('import')} --slashing-protection-json-file /project/history.json`);
    // Only a Compose project leads Baton to this folder.
    if (runtime === 'podman') await sh(`rm -r ${folder}/.eth`);
    volume = await findVolume(runtime, name);
    await sh(`tar -C ${volume} -czf /root/${name}.tgz direct password.txt`);
    await define(name, `WorkingDirectory=${folder}\n${service}`, {
      ...{ kind: 'ethereum', mode: 'signer', publicKeys, genesisValidatorsRoot: chainRoot },
      ...{ beacon: 'http://127.0.0.1:5052', signerPort: 7_450, clientUid },
    });
    original = await describeSetup();
  });

  afterAll(async () => {
    await sh(
      `systemctl stop baton-guard@${name} ${name}; ${runtime} ps -aq | xargs -r ${runtime} rm -f`,
    );
  });

  test(`the guard finds the wallet of a ${isRunning ? 'running' : 'stopped'} client`, async () => {
    await expect.poll(readClient, waiting).not.toBe('');
    if (!isRunning) await sh(`systemctl stop ${name}`);
    const client = await readClient();
    await install(name);
    await expectInventory(name, 'own');
    expect((await readKeyFiles(name))?.files).toContainEqual({
      path: `${volume}/direct/accounts/all-accounts.keystore.json`,
      role: 'loaded',
    });
    expect([await readClient(), await describeSetup()]).toEqual([client, original]);
  });

  test('protect finds the client and its volume', async () => {
    expect(await discover(name, { kind: 'ethereum', mode: 'signer' })).toMatchObject({
      name: 'Prysm',
      home: volume,
      isRunning,
      isInContainer: true,
    });
  });

  test('a container that cannot reach the guard is refused, and nothing changes', async () => {
    await sh(`sed -i 's|^VC_EXTRAS=|&${signerFlags}|' ${folder}/${edited}`);
    const before = [await readClient(), await describeSetup()];
    const refusal = await machine.run(toCommand(name, '--hand-over 2>&1'), {}, limitMs);
    expect(refusal.stdout).toContain('network_mode');
    expect(refusal.exitCode).toBe(4);
    expect([await readClient(), await describeSetup()]).toEqual(before);
  });

  // A skipped test would count as a failed one.
  if (name === 'eth-docker') {
    test('a unit with another name for the project is refused', async () => {
      const unitFile = `/etc/systemd/system/${name}.service`;
      const client = await readClient();
      await sh(`docker volume create eth_data; sed -i 's/-p ${name} up/-p eth up/' ${unitFile}`);
      const refusal = await machine.run(toCommand(name, '--hand-over 2>&1'), {}, limitMs);
      await sh(`sed -i 's/-p eth up/-p ${name} up/' ${unitFile}; systemctl daemon-reload`);
      expect(refusal.stdout).toContain(`${volume}/validator.db`);
      expect([refusal.exitCode, await readClient()]).toEqual([4, client]);
    });
  }

  test('a copy in another volume is named, and a container that runs on it is refused', async () => {
    await sh(`${runtime} volume create old_data`);
    const old = await findVolume(runtime, 'old');
    await sh(`cp -a ${volume}/. ${old}`);
    await expect
      .poll(async () => (await readKeyFiles(name))?.files, waiting)
      .toContainEqual({ path: `${old}/direct/accounts/all-accounts.keystore.json`, role: 'copy' });
    expect((await readKeyFiles(name))?.failure).toBeUndefined();
    await sh(
      `${runtime} run -d --name old --network none -u client -e NETWORK=hoodi -v old_data:/data localhost/client ${entrypoint}`,
    );
    const pid = await sh(`${runtime} inspect --format '{{.State.Pid}}' old`);
    const refusal = await machine.run(toCommand(name, '--hand-over 2>&1'), {}, limitMs);
    await sh(`${runtime} rm -f old; ${runtime} volume rm old_data`);
    expect(refusal.stdout).toContain(`/proc/${pid}/root/data/direct`);
    expect(refusal.exitCode).toBe(4);
  });

  test('the hand-over moves every keystore, and carries the slashing protection', async () => {
    await sh(`cd ${folder}; ${useHostNetwork}`);
    await sh(toCommand(name, '--hand-over'));
    await expect.poll(readClient, waiting).toContain(signerFlags);
    await expectInventory(name, 'none');
    await expect
      .poll(() => readKeyFiles(name), waiting)
      .toMatchObject({ handOver: 'reversible', lastDuty });
    expect(await sh(`grep -rl '"crypto"' ${folder} ${volume} || true`)).toBe('');
  });

  test('a client whose wallet has come back does not start until the next hand-over', async () => {
    await sh(`systemctl restart ${name}`);
    await expect.poll(readClient, waiting).toContain(signerFlags);
    await sh(`systemctl stop ${name}; ${runtime} ps -q | xargs -r ${runtime} stop`);
    // A guard that saw the files first would block the start itself.
    await sh(`systemctl kill --kill-who=main --signal=SIGSTOP baton-guard@${name}
      tar -C ${volume} -xzf /root/${name}.tgz
      sed -i 's|^VC_EXTRAS=.*|VC_EXTRAS=|' ${folder}/${edited}
      systemctl start ${name} || true
      systemctl kill --kill-who=main --signal=SIGCONT baton-guard@${name} || true`);
    await expectRefusedStart(name, `${volume}/direct/accounts/all-accounts.keystore.json`);
    expect(await readClient()).toBe('');
    await sh(`sed -i 's|^VC_EXTRAS=|&${signerFlags}|' ${folder}/${edited}`);
    await sh(toCommand(name, '--hand-over'));
    await expect.poll(readClient, waiting).toContain(signerFlags);
  });

  test('the way back restores every file, and raises the slashing protection', async () => {
    await sh(toCommand(name, `--hand-back --state ${folder}/state.json`));
    expect(await describeSetup()).toBe(original);
    await expectInventory(name, 'own');
    await expect.poll(readClient, waiting).toMatch(isRunning ? /--hoodi$/ : /^$/);
    await sh(`systemctl stop ${name}; ${runtime} ps -q | xargs -r ${runtime} stop`);
    await inContainer(`${history('export')} --slashing-protection-export-dir /data/export`);
    const exported = readInterchange(await sh(`cat ${volume}/export/*.json`), chainRoot);
    expect(publicKeys.map((key) => exported.get(key)?.vote?.target)).toEqual([13, 13]);
  });
});

describe('CometBFT, with its home in a volume', () => {
  const name = 'comet';
  const run = `/usr/bin/docker run --rm --network host -u client -v ${name}_data:/data`;
  const rpc = 'http://127.0.0.1:26657';
  let chainId: string;
  let volume: string;
  let original: string;
  const describeSetup = () =>
    describeFiles(`${volume}/config/config.toml ${volume}/config/priv_validator_key.json`);
  const readHeight = async () =>
    Number(await sh(`grep height ${volume}/data/priv_validator_state.json | tr -cd 0-9`));
  const expectRunning = async () =>
    expect
      .poll(() => sh(`busybox wget -qO- ${rpc}/status || true`), waiting)
      .toContain('validator_info');
  const expectSigning = async () =>
    expect.poll(readHeight, waiting).toBeGreaterThan(await readHeight());

  beforeAll(async () => {
    await sh(`${run} localhost/client cometbft init --home /data`);
    volume = await findVolume('docker', name);
    await sh(`tar -C ${volume} -czf /root/${name}.tgz config`);
    const genesis = JSON.parse(await sh(`cat ${volume}/config/genesis.json`)) as {
      chain_id: string;
      validators: [{ pub_key: { value: string } }];
    };
    chainId = genesis.chain_id;
    await define(
      name,
      `ExecStart=${run} --name ${name} -v /run/comet:/run/comet localhost/client cometbft start --home /data --proxy_app kvstore`,
      {
        kind: 'cometbft',
        chainId,
        publicKey: genesis.validators[0].pub_key.value,
        socket: 'unix:///run/comet/signer.sock',
        rpc,
      },
    );
    original = await describeSetup();
  });

  test('a socket folder that docker has created for root is refused', async () => {
    await expectSigning();
    await install(name);
    await expectInventory(name, 'own');
    const refusal = await machine.run(toCommand(name, '--hand-over 2>&1'), {}, limitMs);
    expect(refusal.stdout).toContain('/run/comet');
    expect(refusal.exitCode).toBe(4);
    expect(await describeSetup()).toBe(original);
    await expectSigning();
  });

  test('protect finds the node, its volume and its RPC', async () => {
    expect(await discover(name, { kind: 'cometbft', chainId })).toMatchObject({
      home: volume,
      guard: { rpc },
      isRunning: true,
      isInContainer: true,
    });
  });

  test('the hand-over connects the node to its guard', async () => {
    await sh(`install -d -m 0750 -o ${clientUid} /run/comet`);
    await sh(toCommand(name, `--hand-over --home ${volume}`));
    await expectInventory(name, 'none');
    await expectRunning();
  });

  test('a node whose key has come back does not start, even without its guard', async () => {
    const release = `/opt/baton/${name}`;
    const height = await readHeight();
    await sh(`systemctl mask --now baton-guard@${name}; tar -C ${volume} -xzf /root/${name}.tgz`);
    for (const damage of ['true', `mv ${release} /root/release`]) {
      await sh(`${damage}; ! systemctl restart ${name}`);
      await expectRefusedStart(name, `${volume}/config/priv_validator_key.json`);
      expect([await sh('docker ps -q'), await readHeight()]).toEqual(['', height]);
    }
    await sh(`mv /root/release ${release}; systemctl unmask baton-guard@${name}`);
    await sh(toCommand(name, '--hand-over'));
    await expectRunning();
  });

  test('after the way back, the node signs with its key file', async () => {
    await sh(toCommand(name, '--hand-back'));
    expect(await describeSetup()).toBe(original);
    await expectSigning();
  });
});
