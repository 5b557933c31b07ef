import { installCompose } from '../../compose.ts';
import { toMachineUrl } from '../../hand-over/site.ts';
import type { Machine } from '../machine.ts';
import type { SetUp, SetUpOptions } from '../set-up.ts';
import { startEthereumNetwork, unpackKeystores } from './ethereum-network.ts';

/** Prysm under real Docker and Compose, laid out as eth-docker and Rocket Pool lay it out. */

const clientUid = 10_000;
const signerUrl = 'http://127.0.0.1:7450';
const signerFlags = `--validators-external-signer-url=${signerUrl} --validators-external-signer-public-keys=${signerUrl}/api/v1/eth2/publicKeys`;
const clientFlags =
  '--chain-config-file=/config.yml --suggested-fee-recipient=0x00000000000000000000000000000000000000a1 --enable-beacon-rest-api';

const toWalletFlags = (folder: string): string =>
  `--accept-terms-of-use --wallet-dir ${folder} --wallet-password-file ${folder}/password.txt`;

/** @param source has `validator_keys` and `password.txt`. */
const formatImport = (source: string, wallet: string): string =>
  `umask 077; read -r password <${source}/password.txt || :; echo $password >${wallet}/password.txt
  validator accounts import ${toWalletFlags(wallet)} --keys-dir ${source}/validator_keys --account-password-file ${source}/password.txt`;

const startInDocker = async ({ dir, operator }: SetUpOptions, service: string) => {
  const { guide, shared, beaconUrls } = await startEthereumNetwork(dir, 'signer');
  guide.substitute({ '"signerPort": 7450': `"signerPort": 7450, "clientUid": ${clientUid}` });
  const plugin = [installCompose(), '/usr/local/lib/docker/cli-plugins/docker-compose'] as const;
  return {
    guide,
    getBeaconUrl: ({ name }: Machine) => toMachineUrl(beaconUrls[name]),
    installImage: async (machine: Machine): Promise<void> => {
      machine.forward(beaconUrls[machine.name], '3500');
      machine.write(
        '/image/bin/docker-entrypoint-vc.sh',
        '#!/bin/sh\nexec "$@" $VC_EXTRAS\n',
        0o755,
      );
      machine.write(
        '/image/etc/passwd',
        `client:x:${clientUid}:${clientUid}::/home/client:/bin/sh\n`,
      );
      machine.write(
        `/etc/systemd/system/${shared.unit}`,
        `[Unit]\nAfter=docker.service\n[Service]\nUser=staker\n${service}\n[Install]\nWantedBy=multi-user.target\n`,
      );
      await machine.type(`useradd -m -G docker staker; cd /image
        cp /bin/busybox bin/sh; cp /usr/local/bin/validator bin; cp /opt/site/config.yml .
        cp --parents $(ldd bin/validator | grep -o '/[^ ]*') .
        install -d -m 700 -o ${clientUid} -g ${clientUid} data home/client; touch data/.keep
        tar -c . | docker import -c 'ENV PATH=/bin' - localhost/client; rm -r /image`);
    },
    shared: {
      ...shared,
      program: 'validator',
      binds: [...shared.binds, plugin],
      writeFiles: () => {
        operator.write('validators.yaml', guide.file('validators.yaml'));
        operator.write('guards/pool-1.json', guide.file('guards/pool-1.json'));
      },
    },
  };
};

const entrypoint = `docker-entrypoint-vc.sh validator --datadir /data ${toWalletFlags('/data')} ${clientFlags} --beacon-rest-api-provider \${CL_NODE}`;
const ethDockerFile = `services:
  validator:
    image: localhost/client
    restart: unless-stopped
    user: client
    volumes: ['data:/data']
    networks: { default: { aliases: [vc] } }
    environment: ['VC_EXTRAS=\${VC_EXTRAS:-}']
    entrypoint: ${JSON.stringify(entrypoint.split(' '))}
volumes:
  data:
`;

export const startEthDocker = async (options: SetUpOptions): Promise<SetUp> => {
  const { operator } = options;
  const folder = '/home/staker/eth-docker';
  const { guide, shared, installImage, getBeaconUrl } = await startInDocker(
    options,
    `WorkingDirectory=${folder}\nExecStart=/usr/bin/docker compose -p eth-docker up`,
  );
  const configure = async (machine: Machine, isGuarded: boolean): Promise<void> => {
    const network = isGuarded ? ['network_mode: host', 'networks: !reset null'] : [];
    const overrides = ['services:\n  validator:', "restart: 'no'", ...network];
    machine.write(`${folder}/prysm-vc-only.yml`, ethDockerFile);
    machine.write(`${folder}/custom.yml`, `${overrides.join('\n    ')}\n`);
    machine.write(
      `${folder}/.env`,
      `COMPOSE_FILE=prysm-vc-only.yml:custom.yml\nCL_NODE=${getBeaconUrl(machine)}\nVC_EXTRAS=${isGuarded ? signerFlags : ''}\n`,
    );
    await machine.type(`chown -R staker: ${folder}`);
  };
  const startWithKeys = (machine: Machine): Promise<string> =>
    machine.type(`cd ${folder}
      docker compose run --rm -T -v ${folder}/.eth:/keys --entrypoint sh validator -ec '${formatImport('/keys', '/data')}' </dev/null
      systemctl enable --now ${shared.unit}`);
  return {
    ...shared,
    vitalFile: '/var/lib/docker/volumes/eth-docker_data/_data/validator.db',
    installClient: async (machine) => {
      await installImage(machine);
      await configure(machine, machine.name === 'birch');
      if (machine.name === 'birch') return;
      await machine.type(`sudo -u staker cp -r /opt/site ${folder}/.eth`);
      await startWithKeys(machine);
    },
    beforeHandOver: (amber) => configure(amber, true),
    goBack: async (holder, recovered) => {
      await operator.follow(guide.step('Back to a wallet'));
      holder.write('/root/state.json', operator.read('state.json'));
      await configure(holder, false);
      await holder.runInstaller(shared, '--hand-back --state state.json');
      unpackKeystores(holder, `${folder}/.eth`, recovered);
      await startWithKeys(holder);
    },
  };
};

export const startRocketPool = async (options: SetUpOptions): Promise<SetUp> => {
  const folder = '/home/staker/.rocketpool';
  const wallet = '/validators/prysm-non-hd';
  const { shared, installImage, getBeaconUrl } = await startInDocker(
    options,
    `ExecStart=/usr/bin/docker compose -p rocketpool --project-directory ${folder} -f ${folder}/runtime/validator.yml up validator`,
  );
  const service = {
    image: 'localhost/client',
    container_name: 'rocketpool_validator',
    environment: ['CC_CLIENT=prysm', 'VC_ADDITIONAL_FLAGS='],
    volumes: [`${folder}/data/validators:/validators`, `${folder}/scripts:/setup:ro`],
    entrypoint: 'sh',
    command: '/setup/start-vc.sh',
  };
  return {
    ...shared,
    installClient: async (machine) => {
      await installImage(machine);
      const command = `validator ${toWalletFlags(wallet)} ${clientFlags} --beacon-rest-api-provider ${getBeaconUrl(machine)}`;
      machine.write(`${folder}/scripts/start-vc.sh`, `LINE="${command}"\nexec \${LINE}\n`);
      machine.write(
        `${folder}/runtime/validator.yml`,
        JSON.stringify({ services: { validator: service } }),
      );
      for (const file of ['wallet', 'password']) machine.write(`${folder}/data/${file}`, '{}');
      await machine.type(`cd ${folder}/data; install -d -m 700 .${wallet} validators/teku
        cp -r /opt/site/validator_keys validators/teku/keys
        ${formatImport('/opt/site', `${folder}/data${wallet}`)}
        systemctl enable --now ${shared.unit}`);
    },
    goBack: () => Promise.reject(new Error('Rocket Pool is never handed over')),
  };
};
