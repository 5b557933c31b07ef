import assert from 'node:assert/strict';
import { Guide } from '../../../../support/guide.ts';
import { randomPair } from '../../../chains/fakes/solana/pair.ts';
import { isAgaveBuilt } from '../../../clients/solana-build.ts';
import { machineIds, type Machine } from '../machine.ts';
import type { SetUp, SetUpOptions } from '../set-up.ts';
import { startAgaveCluster, startFakeCluster } from './solana-clusters.ts';

/** The guide's section on Solana, with real agave where it is built. */

const names = { validator: 'sol-1', unit: 'sol.service' };
const unitFile = `/etc/systemd/system/${names.unit}`;
const keyFile = 'validator-keypair.json';
const spareFile = 'spare-identity.json';
const voterFile = '/home/sol/voter.json';

/** @param key as it is sealed. @returns what replaces the spare file in the client's flags. */
const writeKeypairs = (machine: Machine, key: string): string => {
  const sealed = JSON.parse(key) as { identity?: unknown; voter?: unknown };
  machine.write(`/home/sol/${keyFile}`, JSON.stringify(sealed.identity ?? sealed), 0o600);
  if (!sealed.voter) return keyFile;
  machine.write(voterFile, JSON.stringify(sealed.voter), 0o600);
  return `${keyFile} --authorized-voter ${voterFile}`;
};

export const startSolana = async (options: SetUpOptions): Promise<SetUp> => {
  const { operator } = options;
  const cluster = await (isAgaveBuilt() ? startAgaveCluster(options) : startFakeCluster(options));
  const { identity, voter, vantages } = cluster;
  const ownKey = voter ? `{"identity": ${identity.text}, "voter": ${voter.text}}` : identity.text;
  const spares = { amber: randomPair(), birch: randomPair() };
  const guide = Guide.read('docs/guides/other-chains.md');
  guide.substitute({
    '4uhcVJyU9pJkvQyS88uRDiswHXSCkY3zQawwpjk2NsNY': cluster.genesisHash,
    '3ZT31jkAGhUaw8jsy4bTknwBMP8i4Eueh52By4zXcsVw': cluster.voteAccount,
    AKnL4NNf3DGWZJS6cPknBuEGnVsV4A4m5tgebLHaRSZ9: identity.address,
    'https://rpc.first.example.com': vantages[0],
    'https://rpc.second.example.net': vantages[1],
    'i-0a1b2c3d4e5f60718': machineIds.amber,
    'i-0b2c3d4e5f6071829': machineIds.birch,
  });
  const configure = async (machine: Machine, key?: string): Promise<void> => {
    const unit = cluster.adaptUnit(guide.file(unitFile), machine);
    machine.write(unitFile, key ? unit.replace(spareFile, writeKeypairs(machine, key)) : unit);
    await machine.type('chown sol: /home/sol /home/sol/*; systemctl daemon-reload');
  };
  return {
    ...names,
    ...cluster,
    sealFlags: `--key-file ${keyFile}`,
    writeFiles: () => {
      operator.write('validators.yaml', guide.file('validators.yaml'));
      for (const [name, { address }] of Object.entries(spares)) {
        guide.substitute({ '9hSR6S7WPtxmTojgo6GG3k4yDPecgJY292j7xrsUGWBu': address });
        operator.write(`guards/${name}/sol-1.json`, guide.file('guards/amber/sol-1.json'));
      }
      operator.write(keyFile, ownKey);
    },
    installClient: async (machine) => {
      cluster.prepare(machine);
      machine.write(`/home/sol/${spareFile}`, spares[machine.name].text, 0o600);
      await machine.type('useradd sol; mkdir -p /mnt/ledger /mnt/accounts; chown -R sol: /mnt/*');
      await configure(machine, machine.name === 'amber' ? ownKey : undefined);
      await machine.type(`systemctl enable --now ${names.unit}`);
    },
    beforeHandOver: (amber) => configure(amber),
    goBack: (holder, key) =>
      operator.handBack(names, holder, (instructions) => {
        assert.doesNotMatch(instructions, /finalized slot/, 'the tower is not current');
        return configure(holder, key);
      }),
  };
};
