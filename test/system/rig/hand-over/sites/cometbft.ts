import { cpSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock as clock } from '../../../../../adapters/os/clock.ts';
import { cometbftBinary } from '../../../../../local/testnet/binary.ts';
import { active, editToml, standby, Testnet } from '../../../../../local/testnet/testnet.ts';
import { chainAddress, nodeAddress } from '../../net.ts';
import {
  formatUnit,
  listLoggedDuties,
  readFile,
  unitFile,
  type Site,
  type SiteOptions,
} from '../site.ts';

/** Real CometBFT, as one of four validators. No node has a default port. */

const program = '/usr/local/bin/cometbft';
const defaultHome = '/home/gaia/.cometbft';
const indices = { amber: active, birch: standby };
const hosts: Readonly<Record<number, string>> = {
  [active]: nodeAddress.amber,
  [standby]: nodeAddress.birch,
};
const socket = '/run/gaiad/privval.sock';

const layouts = {
  plain: {
    home: '/srv/gaia',
    service: [`ExecStart=${program} start --home /srv/gaia`],
    script: '',
  },
  cosmovisor: {
    home: '/mnt/data/gaia',
    service: [
      'ExecStart=/usr/local/bin/cosmovisor run start',
      `Environment="DAEMON_NAME=cometbft" "DAEMON_HOME=${defaultHome}"`,
    ],
    script: `ln -s $PWD ${defaultHome}
      mkdir -p cosmovisor/genesis/bin
      ln -s ${program} cosmovisor/genesis/bin/
      ln -s genesis cosmovisor/current`,
  },
};

export const createCometbftSite = async (
  { dir, fakeClient }: SiteOptions,
  layout: keyof typeof layouts,
): Promise<Site> => {
  const { home, service, script } = layouts[layout];
  const binary = await cometbftBinary(() => undefined);
  const places = { host: (index: number) => hosts[index] ?? chainAddress, socket: () => socket };
  mkdirSync(join(dir, 'chain'));
  const net = new Testnet({ dir: join(dir, 'chain'), binary, clock, places });
  await net.prepare({ guarded: false });
  net.startPeers();
  const keyFile = `${home}/config/priv_validator_key.json`;
  const { priv_key: keyPair } = JSON.parse(net.key) as { priv_key: { value: string } };
  return {
    programs: [
      [binary, program],
      [fakeClient, '/usr/local/bin/cosmovisor'],
    ],
    settings: { [unitFile]: formatUnit('User=gaia', ...service) },
    edits: {},
    keyFiles: [keyFile],
    key: Buffer.from(keyPair.value, 'base64').subarray(0, 32),
    signState: /priv_validator_state\.json$/,
    scratch: /\.(db|wal)\/|addrbook|write-file-atomic/,
    setUp: async (node) => {
      cpSync(net.homes[indices[node.name]]?.dir ?? '', join(node.root, home), { recursive: true });
      // Only the node's log tells which machine cast a vote.
      const config = `${home}/config/config.toml`;
      node.write(
        config,
        editToml(readFile(node, config), [['', 'log_level', '"consensus:debug,*:error"']]),
      );
      if (node.name === 'birch') await node.must(`rm ${keyFile}`);
      else await node.must(`chmod 400 ${keyFile}`);
      await node.must(`set -e; useradd -m gaia; cd ${home}
        ${script}
        chown -Rh gaia: . /home/gaia`);
    },
    getGuardChain: (name) => ({
      kind: 'cometbft',
      chainId: net.chainId,
      publicKey: net.publicKey,
      socket: `unix://${socket}`,
      rpc: net.getRpcUrl(indices[name]),
    }),
    readHead: () => net.head(),
    countEvidence: async () => net.evidence(1, await net.head()),
    listDuties: (node) => listLoggedDuties(node, /igned and pushed vote.*?Vote\{\S+ (\S+) /g),
    readSignState: (node) =>
      Number(/\d+/.exec(readFile(node, `${home}/data/priv_validator_state.json`))),
  };
};
