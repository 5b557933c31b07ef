import { mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { stringify } from 'yaml';
import type { ClientName } from '../../../chains/ethereum/node/clients/client.ts';
import { sealKeystore } from '../../../chains/ethereum/keys/keystore.ts';
import { publicKeys, secrets } from './ethereum.ts';

/**
 * Writes each client's folders as a running client has them after months of use. The key files are
 * real, and the databases and logs are placeholders.
 */

export const clientNames = ['Lighthouse', 'Prysm', 'Teku', 'Nimbus', 'Lodestar'] as const;
export const password = 'correct horse battery';

export interface TestKey {
  readonly publicKey: string;
  /** In hex. */
  readonly secret: string;
}
export const testKeys = [
  { publicKey: publicKeys[0], secret: secrets[0] },
  { publicKey: publicKeys[1], secret: secrets[1] },
] as const;

export interface ClientFolders {
  /** The command with which the client signs from these folders. */
  readonly args: string[];
  readonly keyFiles: string[];
  /** The passwords, locks and caches that leave with the keys. */
  readonly accessories: string[];
  /** The slashing protection first, then tokens, logs and the like. None may move. */
  readonly keptFiles: string[];
  readonly keystoreDirs: string[];
  readonly tokenFile: string;
}

export const writeFile = (file: string, text: string): string => {
  mkdirSync(dirname(file), { recursive: true, mode: 0o700 });
  writeFileSync(file, text, { mode: 0o600 });
  return file;
};

export const makeKeystore = async ({ publicKey, secret }: TestKey): Promise<string> =>
  (await sealKeystore({ publicKey, secret: Buffer.from(secret, 'hex'), password })).keystore;

const parseKeystore = (text: string) => JSON.parse(text) as { crypto: unknown; uuid: string };

export const makePrysmWallet = async (keys: readonly TestKey[]): Promise<string> => {
  const encode = (field: keyof TestKey): string[] | null =>
    keys.length === 0
      ? null
      : keys.map((key) => Buffer.from(key[field].replace('0x', ''), 'hex').toString('base64'));
  const store = JSON.stringify({
    private_keys: encode('secret'),
    public_keys: encode('publicKey'),
  });
  const secret = Buffer.from(store).toString('hex');
  const { crypto, uuid } = parseKeystore(await makeKeystore({ publicKey: '', secret }));
  return JSON.stringify({ crypto, uuid, version: 4, name: 'keystore' }, null, '\t');
};

const makeCache = (keys: readonly TestKey[]): Promise<string> =>
  makeKeystore({
    publicKey: keys.map(({ publicKey }) => publicKey.slice(2)).join(''),
    secret: keys.map(({ secret }) => secret).join(''),
  });

interface Site {
  readonly folder: string;
  readonly keys: readonly (TestKey & { keystore: string; depositName: string })[];
  readonly write: (path: string, text?: string) => string;
}

const writers: Record<ClientName, (site: Site) => Promise<ClientFolders>> = {
  Lighthouse: async ({ folder, keys, write }) => {
    const keyFiles = keys.map((key) =>
      write(`validators/${key.publicKey}/${key.depositName}.json`, key.keystore),
    );
    const passwords = keys.map((key) => write(`secrets/${key.publicKey}`, password));
    const definitions = keys.map((key, index) => ({
      enabled: true,
      voting_public_key: key.publicKey,
      description: '',
      type: 'local_keystore',
      voting_keystore_path: keyFiles[index],
      voting_keystore_password_path: passwords[index],
    }));
    const cache = {
      crypto: parseKeystore(await makeCache(keys)).crypto,
      uuids: keys.map((key) => parseKeystore(key.keystore).uuid),
    };
    return {
      args: ['/usr/local/bin/lighthouse', 'vc', '--network', 'mainnet', '--datadir', folder],
      keyFiles,
      accessories: [
        ...passwords,
        ...keyFiles.map((file) => writeFile(`${file}.lock`, '')),
        write('validators/validator_key_cache.json', JSON.stringify(cache)),
      ],
      keptFiles: [
        write('validators/slashing_protection.sqlite'),
        write('validators/slashing_protection.sqlite-journal'),
        write('validators/validator_definitions.yml', `---\n${stringify(definitions)}`),
        write('validators/logs/validator.log'),
      ],
      keystoreDirs: [join(folder, 'validators')],
      tokenFile: write('validators/api-token.txt'),
    };
  },
  Prysm: async ({ folder, keys, write }) => ({
    args: [
      '/usr/local/bin/validator',
      '--accept-terms-of-use',
      `--datadir=${folder}`,
      `--wallet-dir=${folder}/wallet`,
      `--wallet-password-file=${folder}/password.txt`,
    ],
    keyFiles: [
      write('wallet/direct/accounts/all-accounts.keystore.json', await makePrysmWallet(keys)),
    ],
    accessories: [],
    keptFiles: [
      write('validator.db'),
      write('tosaccepted', ''),
      write('password.txt', `${password}\n`),
    ],
    keystoreDirs: [join(folder, 'wallet/direct/accounts')],
    tokenFile: write('wallet/auth-token'),
  }),
  // The first key was there from the start, and the others came through the keymanager API.
  Teku: async ({ folder, keys, write }) => {
    const managed = 'validator/key-manager';
    const files = keys.map(({ publicKey, depositName, keystore }, index) => {
      const [keyFolder, passwordFolder, name] =
        index === 0
          ? ['keys', 'passwords', depositName]
          : [`${managed}/local`, `${managed}/local-passwords`, publicKey.slice(2)];
      return {
        key: write(`${keyFolder}/${name}.json`, keystore),
        others: [
          write(`${keyFolder}/${name}.json.lock`),
          write(`${passwordFolder}/${name}.txt`, password),
        ],
      };
    });
    return {
      args: [
        '/opt/teku/bin/teku',
        'validator-client',
        `--data-path=${folder}`,
        `--validator-keys=${folder}/keys:${folder}/passwords`,
      ],
      keyFiles: files.map(({ key }) => key),
      accessories: files.flatMap(({ others }) => others),
      keptFiles: [
        ...keys.map(({ publicKey }) =>
          write(
            `validator/slashprotection/${publicKey.slice(2)}.yml`,
            '---\nlastSignedBlockSlot: 10\nlastSignedAttestationSourceEpoch: 1\nlastSignedAttestationTargetEpoch: 2\n',
          ),
        ),
        write('logs/teku-validator.log'),
      ],
      keystoreDirs: ['local', 'local-passwords'].map((name) => join(folder, managed, name)),
      tokenFile: write(`${managed}/validator-api-bearer`),
    };
  },
  Nimbus: async ({ folder, keys, write }) => ({
    args: [
      '/usr/bin/nimbus_validator_client',
      `--data-dir=${folder}`,
      '--doppelganger-detection=off',
    ],
    keyFiles: keys.map((key) => write(`validators/${key.publicKey}/keystore.json`, key.keystore)),
    accessories: keys.map((key) => write(`secrets/${key.publicKey}`, password)),
    keptFiles: ['', '-wal', '-shm'].map((end) =>
      write(`validators/slashing_protection.sqlite3${end}`),
    ),
    keystoreDirs: [join(folder, 'validators'), join(folder, 'secrets')],
    tokenFile: write('api-token.txt'),
  }),
  Lodestar: async ({ folder, keys, write }) => {
    const keyFiles = keys.map((key) =>
      write(`keystores/${key.publicKey}/voting-keystore.json`, key.keystore),
    );
    const locks = keyFiles.map((file) => `${file}.lock`);
    for (const lock of locks) mkdirSync(lock, { recursive: true });
    return {
      args: ['/usr/local/bin/lodestar', 'validator', '--dataDir', folder],
      keyFiles,
      accessories: [
        ...locks,
        ...keys.map((key) => write(`secrets/${key.publicKey}`, password)),
        write('cache/local_keystores.cache', await makeCache(keys)),
      ],
      keptFiles: [
        write('validator-db/000005.ldb'),
        write('validator-db/LOCK', ''),
        ...keys.map((key) => write(`proposerConfigs/${key.publicKey}`, '{"graffiti":"pool"}')),
        write('validator-2026-01-01.log'),
      ],
      keystoreDirs: [join(folder, 'keystores'), join(folder, 'secrets')],
      tokenFile: write('validator-db/api-token.txt'),
    };
  },
};

/** `folder` becomes the client's data folder. */
export const writeClientFolders = async (
  name: ClientName,
  folder: string,
  keys: readonly TestKey[] = testKeys,
): Promise<ClientFolders> => {
  const written = await writers[name]({
    folder,
    keys: await Promise.all(
      keys.map(async (key, index) => ({
        ...key,
        keystore: await makeKeystore(key),
        depositName: `keystore-m_12381_3600_${index}_0_0-1700000000`,
      })),
    ),
    write: (path, text = 'placeholder') => writeFile(join(folder, path), text),
  });
  return { ...written, keptFiles: [...written.keptFiles, written.tokenFile] };
};
