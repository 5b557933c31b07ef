import assert from 'node:assert/strict';
import { join } from 'node:path';
import { Guide } from '../../../../support/guide.ts';
import { randomPair } from '../../../chains/fakes/solana/pair.ts';
import { SolanaCluster } from '../../../chains/fakes/solana/server.ts';
import { stakedPair } from '../../hand-over/clients/agave.ts';
import { writeTimeline } from '../../hand-over/site.ts';
import { machineIds, type Machine } from '../machine.ts';
import type { SetUp, SetUpOptions } from '../set-up.ts';
import { FakeNetwork, getFakeClient } from './fake-network.ts';

/** The guide's section on Solana, with a fake agave. */

const names = { validator: 'sol-1', unit: 'sol.service', program: '/home/sol/bin/agave-validator' };
const unitFile = `/etc/systemd/system/${names.unit}`;
const keyFile = 'validator-keypair.json';
const spareFile = 'spare-identity.json';

export const startSolana = async ({
  dir,
  installation,
  operator,
}: SetUpOptions): Promise<SetUp> => {
  const cluster = new SolanaCluster(stakedPair);
  const addNode = (name: string) => cluster.node({ name, ledger: join(dir, name) });
  const [first, second] = [addNode('first'), addNode('second')];
  await Promise.all([first.start(), second.start()]);
  const network = new FakeNetwork(cluster.slot, 400, (signers) => {
    for (const node of signers) cluster.take({ slot: cluster.slot + 1, node });
    cluster.tick();
  });
  const spares = { amber: randomPair(), birch: randomPair() };
  const guide = Guide.read('docs/guides/other-chains.md');
  guide.substitute({
    '4uhcVJyU9pJkvQyS88uRDiswHXSCkY3zQawwpjk2NsNY': cluster.genesisHash,
    '3ZT31jkAGhUaw8jsy4bTknwBMP8i4Eueh52By4zXcsVw': cluster.voteAccount,
    'https://rpc.first.example.com': first.url,
    'https://rpc.second.example.net': second.url,
    'i-0a1b2c3d4e5f60718': machineIds.amber,
    'i-0b2c3d4e5f6071829': machineIds.birch,
  });
  const configure = async (machine: Machine, key?: string): Promise<void> => {
    machine.write(unitFile, guide.file(unitFile).replace(spareFile, key ? keyFile : spareFile));
    if (key) machine.write(`/home/sol/${keyFile}`, key, 0o600);
    await machine.type('chown sol: /home/sol /home/sol/*; systemctl daemon-reload');
  };
  return {
    ...names,
    ...network.witness,
    binds: [[getFakeClient(installation), names.program]],
    sealFlags: `--key-file ${keyFile}`,
    writeFiles: () => {
      operator.write('validators.yaml', guide.file('validators.yaml'));
      for (const [name, { address }] of Object.entries(spares)) {
        guide.substitute({ '9hSR6S7WPtxmTojgo6GG3k4yDPecgJY292j7xrsUGWBu': address });
        operator.write(`guards/${name}/sol-1.json`, guide.file('guards/amber/sol-1.json'));
      }
      operator.write(keyFile, stakedPair.text);
    },
    installClient: async (machine) => {
      writeTimeline(machine, network.timeline);
      machine.write(`/home/sol/${spareFile}`, spares[machine.name].text, 0o600);
      await machine.type('useradd sol; install -d -o sol /mnt/ledger /mnt/accounts');
      await configure(machine, machine.name === 'amber' ? stakedPair.text : undefined);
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
