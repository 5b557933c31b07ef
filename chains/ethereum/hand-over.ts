import { join } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import { listFlagPaths, type HandOverRules } from '../hand-over.ts';
import { parseNode } from './config.ts';
import { checkBeaconHealth } from './health.ts';

const folderFlags = [
  ...['--datadir', '--dataDir', '--data-dir', '--data-path', '--wallet-dir'],
  ...['--validators-dir', '--validator-dir', '--keystoresDir', '--validator-keys'],
];
const defaultFolders = ['.lighthouse', '.eth2validators', '.local/share/lodestar'];
const fileFlags = ['--config-file', '--rcConfig'];

const keystore = z.object({
  crypto: z.object({}),
  version: z.literal(4),
  pubkey: z.string().optional(),
});

export const ethereumHandOver: HandOverRules = {
  readProgress: async ({ chain }, _, signal) => {
    const { synced, height } = await checkBeaconHealth(parseNode(chain).beacon, signal);
    return { synced, height };
  },
  listKeyPlaces: ({ chain }, launch) => {
    // Teku takes KEYS:PASSWORDS.
    const named = listFlagPaths(launch, folderFlags).map((path) => path.replace(/:.*/, ''));
    const { userHome } = launch;
    const defaults =
      named.length > 0 || userHome === null
        ? []
        : defaultFolders.map((folder) => join(userHome, folder));
    return [...named, ...defaults, ...(parseNode(chain).keymanager?.keystoreDirs ?? [])];
  },
  // Prysm keeps all keys in one keystore, which names none of them.
  recognize: ({ chain }, { text }) => {
    const found = tryParseJson(keystore, text);
    if (!found) return 'other';
    if (found.pubkey === undefined || found.pubkey === '') return 'possible';
    const publicKey = `0x${found.pubkey.replace(/^0x/, '').toLowerCase()}`;
    return parseNode(chain).publicKeys.includes(publicKey) ? 'key' : 'other';
  },
  listWipedFolders: ({ chain }) => parseNode(chain).keymanager?.keystoreDirs ?? [],
  listMissingSteps: ({ chain }, launch) => {
    const { mode, signerPort, keymanager } = parseNode(chain);
    if (mode === 'keymanager') {
      const token = keymanager?.tokenFile ?? null;
      return token === null || launch.read(token) !== null
        ? []
        : [`Turn on the client's keymanager API. Its token is not at ${token}.`];
    }
    const files = [
      ...listFlagPaths(launch, fileFlags),
      ...listFlagPaths(launch, folderFlags).flatMap((folder) =>
        ['', 'validators'].map((sub) => join(folder, sub, 'validator_definitions.yml')),
      ),
    ];
    const texts = [...launch.configuredArgs, ...files.map((file) => launch.read(file) ?? '')];
    return texts.some((text) => text.includes(`:${String(signerPort)}`))
      ? []
      : [
          `Point the client at the remote signer http://127.0.0.1:${String(signerPort)}, and take its local keystores out of its settings.`,
        ];
  },
};
