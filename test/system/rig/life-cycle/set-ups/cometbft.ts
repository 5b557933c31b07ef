import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseDocument } from 'yaml';
import { systemClock as clock } from '../../../../../adapters/os/clock.ts';
import { homeSite } from '../../../../../local/aws/sites.ts';
import { cometbftBinary } from '../../../../../local/testnet/binary.ts';
import { active, editToml, standby, Testnet } from '../../../../../local/testnet/testnet.ts';
import { Guide } from '../../../../support/guide.ts';
import type { DutyMeter } from '../../../../support/life-cycle/budgets.ts';
import type { Arrangement } from '../../../../support/life-cycle/rows.ts';
import { chainAddress, nodeAddress } from '../../net.ts';
import { machineIds, type Machine } from '../machine.ts';
import type { Operator } from '../operator.ts';
import { rigPace, type SetUp, type SetUpOptions, type Witness } from '../set-up.ts';
import type { TerminalScript } from '../terminal.ts';
import { cosmovisor, listCometbftChanges, upgradeUnderCosmovisor } from './cometbft-changes.ts';
import { getFakeClient } from './fake-network.ts';

/** docs/guides/cosmos.md, with real CometBFT as one of four validators. */

const names = { validator: 'hub-1', unit: 'gaiad.service', program: '/usr/local/bin/gaiad' };
const home = '/var/lib/gaia/.gaia';
const configFile = `${home}/config/config.toml`;
const unitFile = `/etc/systemd/system/${names.unit}`;
const keyFile = 'priv_validator_key.json';
const commitMs = 3_000;
/** The testnet's node that runs on each machine. */
const nodeIndexes = { amber: active, birch: standby, cedar: standby + 1 };
const hosts: Readonly<Record<number, string>> = {
  [nodeIndexes.amber]: nodeAddress.amber,
  [nodeIndexes.birch]: nodeAddress.birch,
  [nodeIndexes.cedar]: nodeAddress.cedar,
};

/** Only a node's own log tells that a vote on the chain is its own. */
const hasVoted = async (machine: Machine, height: number): Promise<boolean> => {
  const { stdout } = await machine.sh(`journalctl -u ${names.unit} -o cat -n 1500`);
  return new RegExp(`igned and pushed vote.*Vote\\{\\S+ ${height}/`).test(stdout);
};

const createMeter = (net: Testnet): DutyMeter => {
  let next = 1;
  let missed = 0;
  let hasSigned = false;
  return {
    pace: { ...rigPace, chain: { kind: 'cometbft' }, dutyMs: commitMs },
    countMissedMs: async () => {
      // The head's commit is not final yet, and a new chain id leaves the earlier blocks behind.
      const head = await net.head();
      for (next = Math.max(next, net.initialHeight); next < head; next += 1) {
        if (await net.signedAt(next)) hasSigned = true;
        else if (hasSigned) missed += 1;
      }
      return missed * commitMs;
    },
  };
};

const createWitness = (net: Testnet): Witness => ({
  meter: createMeter(net),
  findSigners: async (machines) => {
    const height = (await net.head()) + 2;
    await net.waitHeight(height + 1);
    if (!(await net.signedAt(height))) return [];
    const voted = await Promise.all(machines.map((machine) => hasVoted(machine, height)));
    return machines.filter((_, index) => voted[index]).map(({ name }) => name);
  },
  countConflicts: async () => net.evidence(net.initialHeight, await net.head()),
});

/** A further node with the key. It has transactions of its own, so it proposes other blocks. */
const signTwice = async (net: Testnet): Promise<void> => {
  const getFile = (node: number, name: string): string =>
    join(net.homes[node]?.dir ?? '', 'config', name);
  cpSync(getFile(1, 'genesis.json'), getFile(standby, 'genesis.json'));
  rmSync(getFile(standby, 'node_key.json'));
  const config = editToml(readFileSync(getFile(standby, 'config.toml'), 'utf8'), [
    ['p2p', 'laddr', `"tcp://${chainAddress}:26656"`],
    ['mempool', 'broadcast', 'false'],
  ]);
  writeFileSync(getFile(standby, 'config.toml'), config);
  net.startPeers([standby]);
  setInterval(() => {
    const url = `${net.getRpcUrl(standby)}/broadcast_tx_async?tx="k=${Date.now()}"`;
    fetch(url).catch(() => undefined);
  }, commitMs);
};

const toTerminalScript = (net: Testnet, arrangement: Arrangement): TerminalScript => {
  const key = JSON.parse(net.key) as { priv_key: { value: string } };
  const { value } = key.priv_key;
  return {
    usesIdentityCenter: true,
    ...(arrangement === 'active-active' && { custody: 'gate' }),
    vantages: [net.getRpcUrl(1), net.getRpcUrl(2)],
    query: net.address,
    limits: { questions: 13, lines: 150 },
    secrets: [Buffer.from(value, 'base64').subarray(0, 32)],
    plainKey: net.key,
    keySearch: `'${value.slice(0, 40)}' /var /etc /root /home /tmp /opt`,
    checkRecoveryCopy: (text) => assert.deepEqual(JSON.parse(text), key),
  };
};

const handBack = async (operator: Operator, holder: Machine, key: string): Promise<void> => {
  const [retire, restore] = Guide.read('docs/operations/keys.md').steps('Back to a plain key file');
  for (const command of retire?.commands.filter((line) => line.startsWith('baton')) ?? []) {
    await operator.type(command);
  }
  holder.write(`/root/${keyFile}`, key, 0o600);
  holder.write('/root/state.json', operator.read('state.json'));
  await holder.type(restore?.script ?? 'false');
};

export const startCometbft = async (
  { dir, operator, installation, hasThirdNode }: SetUpOptions,
  arrangement: Arrangement,
): Promise<SetUp> => {
  const binary = await cometbftBinary(() => undefined);
  const places = {
    host: (node: number) => hosts[node] ?? chainAddress,
    socket: () => '',
    rpcHost: '127.0.0.1',
  };
  const standbys = hasThirdNode ? 2 : 1;
  const net = new Testnet({ dir: join(dir, 'chain'), binary, clock, places, standbys });
  await net.prepare({ guarded: false, commitMs, gossipMs: 100 });
  net.startPeers();
  await net.waitHeight(2, 120_000);
  const guide = Guide.read('docs/guides/cosmos.md');
  guide.substitute({
    'bjmAUf0BvrKRp3EMLyFLZ5PJbkJQ1HLGJcMsQ8rGzTQ=': net.publicKey,
    'cosmoshub-4': net.chainId,
    'https://rpc.first.example.com': net.getRpcUrl(1),
    'https://rpc.second.example.net': net.getRpcUrl(2),
    'i-0a1b2c3d4e5f60718': machineIds.amber,
    'i-0b2c3d4e5f6071829': machineIds.birch,
    'eu-west-1': homeSite.region,
    'eu-north-1': homeSite.region,
  });
  const chain = { ...names, net, operator, home };
  return {
    ...names,
    ...createWitness(net),
    ...(arrangement !== 'one-node' && { terminal: toTerminalScript(net, arrangement) }),
    binds: [
      [binary, names.program],
      ...(arrangement === 'standby' ? [[getFakeClient(installation), cosmovisor] as const] : []),
    ],
    ownSteps: [
      ...(arrangement === 'standby' ? [upgradeUnderCosmovisor(chain)] : []),
      ...(arrangement === 'active-active' ? [] : listCometbftChanges(chain)),
    ],
    writeFiles: () => {
      const file = parseDocument(guide.file('validators.yaml'));
      if (arrangement === 'one-node') file.deleteIn(['validators', 0, 'nodes', 1]);
      operator.write('validators.yaml', String(file));
      operator.write('guards/hub-1.json', guide.file('guards/hub-1.json'));
    },
    installClient: async (machine) => {
      const source = net.homes[nodeIndexes[machine.name]]?.dir ?? '';
      cpSync(source, join(machine.root, home), { recursive: true });
      const config = editToml(machine.read(configFile), [
        ['', 'log_level', '"consensus:debug,*:error"'],
        ['rpc', 'laddr', '"tcp://127.0.0.1:26657"'],
      ]);
      machine.write(configFile, config);
      machine.write(unitFile, guide.file(unitFile));
      if (machine.name !== 'amber') await machine.type(`rm ${home}/config/${keyFile}`);
      await machine.type(`useradd --system --home-dir /var/lib/gaia gaia
        chown -R gaia: /var/lib/gaia
        systemctl enable --now ${names.unit}`);
    },
    signTwice: () => signTwice(net),
    goBack: (holder, key) => handBack(operator, holder, key),
  };
};
