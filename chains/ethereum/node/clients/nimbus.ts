import { join } from 'node:path';
import type { ClientRules, ClientView } from './client.ts';
import { listFiles, readRemoteKeys } from './key-files.ts';

const findFolder = ({ settings, dataFolder }: ClientView): string =>
  settings.get('validators-dir') ?? join(dataFolder, 'validators');

export const nimbus: ClientRules = {
  name: 'Nimbus',
  programName: /nimbus(?!.*(execution|eth1))/,
  subcommands: [],
  uniqueOptions: ['web3-signer-url', 'doppelganger-detection', 'payload-builder'],
  dataOptions: ['data-dir', 'd'],
  doppelgangerOptions: ['doppelganger-detection'],
  detectsDoppelgangersByDefault: true,
  apiOptions: ['keymanager'],
  signsInBeaconNode: true,
  file: { options: ['config-file'], format: 'TOML' },
  variablePrefix: /^NIMBUS_(VALIDATOR_CLIENT|BEACON_NODE)_/,
  defaultDataFolder: ({ userHome }) => join(userHome, '.cache', 'nimbus', 'BeaconNode'),
  findSlashingProtection: (view) => join(findFolder(view), 'slashing_protection.sqlite3'),
  findKeys: (view) => {
    const { settings, dataFolder } = view;
    const folder = findFolder(view);
    const urls = settings.list('web3-signer-url', 'verifying-web3-signer-url');
    const remote = listFiles(view, folder).filter((file) => file.endsWith('/remote_keystore.json'));
    return {
      loaded: [folder],
      unused: [],
      importFolder: folder,
      passwordFolders: [
        { keys: folder, passwords: settings.get('secrets-dir') ?? join(dataFolder, 'secrets') },
      ],
      signers: [...urls.map((url) => ({ url, publicKeys: null })), ...readRemoteKeys(view, remote)],
    };
  },
  explainSigner: (url) => `Set --web3-signer-url=${url}.`,
};
