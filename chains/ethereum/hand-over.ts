import { join } from 'node:path';
import * as z from 'zod';
import { tryParseJson } from '../../core/parse.ts';
import { listFlagPaths, type HandOverRules, type UnitLaunch } from '../hand-over.ts';
import { parseNode } from './config.ts';
import { checkBeaconHealth } from './health.ts';

const folderFlags = [
  ...['--datadir', '--dataDir', '--data-dir', '--data-path', '--wallet-dir'],
  ...['--validators-dir', '--validator-dir', '--keystoresDir', '--validator-keys'],
];
const defaultFolders = ['.lighthouse', '.eth2validators', '.local/share/lodestar'];
const fileFlags = ['--config-file', '--rcConfig'];

const composeFlags = ['-f', '--file', '--env-file'];
/** What Compose reads from the working directory if no flag names a file. */
const composeFiles = [
  'compose.yaml',
  'compose.yml',
  'docker-compose.yaml',
  'docker-compose.yml',
  '.env',
];

/** The arguments, variables and files that may point the client at a remote signer. */
const readSettings = (launch: UnitLaunch): string[] => {
  const isCompose = launch.configuredArgs.some((arg) => arg.endsWith('compose'));
  const files = [
    ...listFlagPaths(launch, isCompose ? composeFlags : fileFlags),
    ...(isCompose ? composeFiles.map((name) => join(launch.workingDirectory, name)) : []),
    ...listFlagPaths(launch, folderFlags).flatMap((folder) =>
      ['', 'validators'].map((sub) => join(folder, sub, 'validator_definitions.yml')),
    ),
  ];
  return [
    ...launch.configuredArgs,
    ...Object.values(launch.environment),
    ...files.map((file) => launch.read(file) ?? ''),
  ];
};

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
        : [
            `Turn on the client's keymanager API in its unit, and write the API's bearer token to ${token}, which the guard cannot read.`,
          ];
    }
    return readSettings(launch).some((text) => text.includes(`:${String(signerPort)}`))
      ? []
      : [
          `Point the client at the remote signer http://127.0.0.1:${String(signerPort)}, and remove its local keystores from its settings.`,
        ];
  },
};
