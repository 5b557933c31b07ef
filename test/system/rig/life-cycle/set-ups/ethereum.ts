import assert from 'node:assert/strict';
import type { Guide } from '../../../../support/guide.ts';
import { importWallet } from '../../ethereum-files.ts';
import type { Machine } from '../machine.ts';
import type { SetUp, SetUpOptions } from '../set-up.ts';
import { feeRecipients, listEthereumChanges } from './ethereum-changes.ts';
import { startEthereumNetwork, unpackKeystores } from './ethereum-network.ts';

/** docs/guides/ethereum.md, with Prysm's validator client under its own unit. */

const unitFile = '/etc/systemd/system/prysm-validator.service';
const headings = {
  plain: 'Set up the machines',
  signer: "Set up the standby's client",
  keymanager: 'Mode keymanager',
  wayBack: 'Back to a wallet',
};

const readFiles = (guide: Guide, mode: 'signer' | 'keymanager') => {
  const validators = guide.file('validators.yaml');
  const guard = guide.file('guards/pool-1.json');
  if (mode === 'signer') return { validators, guard };
  const file = JSON.parse(guard) as { chain: object };
  const replaced = ['signerPort', 'feeRecipients', 'declareSource'];
  const kept = Object.entries(file.chain).filter(([field]) => !replaced.includes(field));
  const keymanager: unknown = JSON.parse(guide.file('keymanager'));
  const timing = guide.file('timing');
  return {
    validators: `${validators.replace('mode: signer', `mode: ${mode}`)}    timing: ${timing}`,
    guard: JSON.stringify({
      ...file,
      chain: { ...Object.fromEntries(kept), keymanager },
    }),
  };
};

export const startEthereum = async (
  { dir, operator }: SetUpOptions,
  mode: 'signer' | 'keymanager',
): Promise<SetUp> => {
  const network = await startEthereumNetwork(dir, mode === 'signer' ? 1 : 0);
  const { guide, shared, recorders, beaconUrls } = network;
  const installUnit = (machine: Machine, heading: string): void =>
    machine.write(unitFile, guide.file(unitFile, heading));
  return {
    ...shared,
    program: '/usr/local/bin/validator',
    ownSteps: mode === 'signer' ? listEthereumChanges({ ...network, operator }) : [],
    writeFiles: () => {
      const { validators, guard } = readFiles(guide, mode);
      operator.write('validators.yaml', validators);
      operator.write('guards/pool-1.json', guard);
    },
    installClient: async (machine) => {
      machine.forward(beaconUrls[machine.name], '3500');
      if (machine.name === 'amber') {
        installUnit(machine, mode === 'signer' ? headings.plain : headings.keymanager);
        await machine.type(`${importWallet}\nsystemctl enable --now ${shared.unit}`);
        return;
      }
      installUnit(machine, headings[mode]);
      await operator.follow(guide.step(headings.signer), machine);
      if (mode === 'keymanager') await operator.follow(guide.step(headings.keymanager), machine);
    },
    beforeHandOver: async (amber) => installUnit(amber, headings[mode]),
    goBack: async (holder, recovered) => {
      assert.deepEqual(
        [...recorders.birch.registered],
        feeRecipients.slice(0, mode === 'signer' ? 2 : 1),
      );
      await operator.follow(guide.step(headings.wayBack));
      unpackKeystores(holder, '/var/lib/prysm/restore', recovered);
      holder.write('/var/lib/prysm/restore/state.json', operator.read('state.json'));
      if (mode === 'signer') holder.write('/var/lib/prysm/wallet-password.txt', 'of-a-new-wallet');
      installUnit(holder, headings.plain);
      await operator.follow(guide.step(headings.wayBack, 1), holder);
      await operator.follow(guide.step(headings.wayBack, 2), holder);
    },
  };
};
